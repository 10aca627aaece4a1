/**
 * Builds frameworks of mesos-go, once for each version of their source, in the user's cache. Ours is built on Debian's package. That has no
 * examples, so the library's own come from its Go module.
 */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { programsFolder } from './go-client.ts'
import { installPackages } from './packages.ts'

const SOURCE = fileURLToPath(new URL('../../clients/mesos/commands.go', import.meta.url))
const LIBRARY = 'github.com/mesos/mesos-go'
const GO = '/usr/lib/go/bin/go'
/** Where Debian's packages put their sources. */
const GOPATH = '/usr/share/gocode'
/** The library names no versions. These are of its time. */
const MODULE = `module frameworks

go 1.17

require (
	${LIBRARY} v0.0.11
	github.com/gogo/protobuf v1.3.2
	github.com/pborman/uuid v1.2.1
	github.com/pquerna/ffjson v0.0.0-20190930134022-aa0246cd15f7
	github.com/prometheus/client_golang v0.9.4
)
`
const EXAMPLES = ['scheduler', 'executor'].map(name => `${LIBRARY}/api/v1/cmd/example-${name}`)

/** The first build takes two minutes. */
const BUILD_TIMEOUT_MS = 600_000

export type MesosGo = {
  /** Runs commands. */
  readonly commands: string
  /** The library's example, and the executor of its tasks. */
  readonly scheduler: string
  readonly executor: string
}

/** The paths of the programs. Throws when they cannot be built. */
export const buildMesosGo = (): MesosGo => {
  const version = createHash('sha256').update(GOPATH).update(MODULE).update(readFileSync(SOURCE))
  const folder = join(programsFolder(), `mesos-go-${version.digest('hex').slice(0, 12)}`)
  if (!existsSync(folder)) build(folder)
  return {
    commands: join(folder, 'commands'),
    scheduler: join(folder, 'example-scheduler'),
    executor: join(folder, 'example-executor'),
  }
}

const build = (folder: string): void => {
  installPackages([GO, join(GOPATH, 'src', LIBRARY)], ['golang-go', 'golang-github-mesos-mesos-go-dev'])
  mkdirSync(programsFolder(), { recursive: true })
  const workshop = mkdtempSync(`${folder}-`)
  try {
    goBuild(workshop, [SOURCE], { GO111MODULE: 'off', GOPATH })
    writeFileSync(join(workshop, 'go.mod'), MODULE)
    goBuild(workshop, ['-mod=mod', ...EXAMPLES], {})
    renameSync(join(workshop, 'programs'), folder)
  } finally {
    rmSync(workshop, { recursive: true, force: true })
  }
}

const goBuild = (
  cwd: string,
  sources: readonly string[],
  settings: Readonly<Record<string, string>>,
): void => {
  const args = ['build', '-trimpath', '-ldflags', '-s -w', '-o', 'programs/', ...sources]
  const env = { ...process.env, CGO_ENABLED: '0', GOFLAGS: '', GOROOT: '', ...settings }
  const done = spawnSync(GO, args, { cwd, env, encoding: 'utf8', timeout: BUILD_TIMEOUT_MS })
  if (done.status !== 0)
    throw new Error(`mesos-go cannot be built: ${done.error?.message ?? done.stderr.trim()}`)
}
