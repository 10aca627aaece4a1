/** Installs released versions of Tutti beside this one, so that tests can run them in one cluster. */
import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { GIT } from './catalog.ts'
import { cachePath, need } from './prerequisite.ts'

/** `first` speaks protocol 2, `second` protocol 3, and `last` is the most recent release. */
const COMMITS = {
  first: 'e96f0915e7dc28bef2e5ab693a8f5d870e67b74a',
  second: '339f0af0e407c8ecdcca304f5773c4a023f097ec',
  last: '1aa30738d11563b469b7970be15a149b95a2d2a4',
} as const
export type Release = keyof typeof COMMITS

const ROOT = fileURLToPath(new URL('../../..', import.meta.url))
const SOURCES = ['cli', 'gossip', 'node', 'raft', 'scheduler', 'package.json', 'package-lock.json']
const SOURCE_BYTES_MAX = 64 * 1024 * 1024
const STEP_TIMEOUT_MS = 200_000
/** Only `tutti completion` imports it, and today's version has no such package. */
const WITHOUT = '@bomb.sh/tab'

/**
 * Returns the folder of a released version, which runs from source through `cli/bin.mjs`. It is cached separately for
 * each clone, because Node's compile cache is keyed by path. Idempotent. Throws if the version cannot be installed.
 */
export const installReleased = (release: Release, repository = ROOT): string => {
  const commit = COMMITS[release]
  const clone = createHash('sha256').update(repository).digest('hex').slice(0, 8)
  const folder = cachePath(`${commit.slice(0, 7)}-${clone}`)
  if (!existsSync(folder)) extractSources(repository, folder, commit)
  addPackages(repository, folder)
  return folder
}

/** Atomic: the folder is renamed into place when it is complete. */
const extractSources = (repository: string, folder: string, commit: string): void => {
  need(GIT)
  fetchCommit(repository, commit)
  const sources = must('git', ['-C', repository, 'archive', commit, ...SOURCES])
  mkdirSync(dirname(folder), { recursive: true })
  const unfinished = mkdtempSync(`${folder}-`)
  try {
    must('tar', ['-x', '-C', unfinished], sources)
    renameSync(unfinished, folder)
  } catch (thrown) {
    rmSync(unfinished, { recursive: true, force: true })
    // Another test was faster.
    if (!existsSync(folder)) throw thrown
  }
}

/** A shallow clone, such as that of a CI service, may lack the commit. */
const fetchCommit = (repository: string, commit: string): void => {
  const { status } = spawnSync('git', ['-C', repository, 'cat-file', '-e', `${commit}^{commit}`])
  if (status !== 0) must('git', ['-C', repository, 'fetch', '-q', '--depth=1', 'origin', commit])
}

/**
 * Links this clone's packages if it has all of them in the same versions, which is instant. Otherwise npm installs
 * them.
 */
const addPackages = (repository: string, folder: string): void => {
  const packages = join(folder, 'node_modules')
  const isLinked = lstatSync(packages, { throwIfNoEntry: false })?.isSymbolicLink() === true
  if (hasPackagesFor(folder, repository)) {
    if (!existsSync(packages)) symlinkSync(join(repository, 'node_modules'), packages)
    return
  }
  if (isLinked) rmSync(packages)
  if (existsSync(join(packages, '.package-lock.json'))) return
  const flags = [
    ...(readPackage(folder).dependencies ? ['--omit=dev'] : []),
    '--omit=optional',
    '--ignore-scripts',
    '--no-save',
    '--no-audit',
    '--no-fund',
    '--prefer-offline',
  ]
  must('npm', ['install', '--prefix', folder, '--loglevel=error', ...flags])
}

const hasPackagesFor = (folder: string, repository: string): boolean => {
  const { dependencies, devDependencies } = readPackage(folder)
  const { packages } = readJson(repository, 'package-lock.json') as { packages: Record<string, Installed> }
  return Object.entries(dependencies ?? devDependencies)
    .filter(([name]) => name !== WITHOUT)
    .every(([name, version]) => packages[`node_modules/${name}`]?.version === version)
}

type Packages = Readonly<Record<string, string>>

/** Later versions bundle their packages, and so need them for development only. */
const readPackage = (
  folder: string,
): { readonly dependencies?: Packages; readonly devDependencies: Packages } =>
  readJson(folder, 'package.json') as ReturnType<typeof readPackage>

type Installed = { readonly version?: string }

const readJson = (folder: string, file: string): unknown =>
  JSON.parse(readFileSync(join(folder, file), 'utf8'))

const must = (program: string, args: readonly string[], input?: Buffer): Buffer => {
  const done = spawnSync(program, args, {
    input,
    maxBuffer: SOURCE_BYTES_MAX,
    timeout: STEP_TIMEOUT_MS,
  })
  if (done.status === 0) return done.stdout
  const why = done.error?.message ?? done.stderr.toString().trim()
  throw new Error(
    `a released version of Tutti is needed and cannot be installed: ${program} ${args.join(' ')}: ${why}`,
  )
}
