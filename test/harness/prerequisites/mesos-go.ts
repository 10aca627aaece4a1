/** Our own Mesos framework, `test/clients/mesos/commands.go`, compiled with Debian's Go and Debian's mesos-go library. */
import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { cached } from './cached.ts'
import { type Prerequisite, runStep } from './prerequisite.ts'

const SOURCE = fileURLToPath(new URL('../../clients/mesos/commands.go', import.meta.url))
const GO = '/usr/lib/go/bin/go'
/** Debian's libraries are in one GOPATH, without modules. */
const SETTINGS = {
  GO111MODULE: 'off',
  GOPATH: '/usr/share/gocode',
  CGO_ENABLED: '0',
  GOFLAGS: '',
  GOROOT: '',
}

export const mesosGoFramework = (): Prerequisite<string> =>
  cached({
    name: 'our framework on mesos-go',
    source: 'Debian, into the cache',
    packages: ['golang-go', 'golang-github-mesos-mesos-go-dev'],
    folder: `mesos-go-${createHash('sha256').update(readFileSync(SOURCE)).digest('hex').slice(0, 12)}`,
    path: 'commands',
    fill(cwd) {
      mkdirSync(cwd)
      runStep(GO, ['build', '-trimpath', '-ldflags', '-s -w', '-o', 'commands', SOURCE], {
        cwd,
        env: SETTINGS,
      })
    },
  })
