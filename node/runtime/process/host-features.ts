/**
 * Detects what this machine lets the daemon do for host commands: whether it is root, and which util-linux programs are
 * installed.
 */
import { execFile } from 'node:child_process'
import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'

export type HostAbilities = {
  readonly isRoot: boolean
  /** The PATH in which system tools are searched. */
  readonly toolPath: string
  /** The full path of a program, or null. */
  find(program: string): string | null
  /** Whether a command can get a private mount namespace. */
  canMount(): Promise<boolean>
}

export const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

const TRIAL_DEADLINE_MS = 10_000
/** `--no-canonicalize` requires util-linux. Busybox's `mount` lacks it. */
const MOUNT_TRIAL = 'exec mount --no-canonicalize --bind /proc/self/cwd /'

export const hostAbilities = (hostPath: string | undefined): HostAbilities => {
  const toolPath = hostPath === undefined ? DEFAULT_PATH : `${hostPath}${delimiter}${DEFAULT_PATH}`
  const isRoot = process.getuid?.() === 0
  const find = (program: string): string | null =>
    toolPath
      .split(delimiter)
      .filter(folder => folder.startsWith('/'))
      .map(folder => join(folder, program))
      .find(isExecutable) ?? null
  let mountTrial: Promise<boolean> | null = null
  return {
    isRoot,
    toolPath,
    find,
    canMount() {
      const unshare = find('unshare')
      if (!isRoot || unshare === null || find('nsenter') === null) return Promise.resolve(false)
      const args = ['--mount', '--propagation', 'slave', '--', '/bin/sh', '-c', MOUNT_TRIAL]
      mountTrial ??= tryCommand([unshare, ...args], toolPath).then(error => error === null)
      return mountTrial
    },
  }
}

const isExecutable = (path: string): boolean => {
  try {
    accessSync(path, constants.X_OK)
    return true
  } catch {
    return false
  }
}

/** Runs a harmless command as a test. Returns null on success, otherwise its error output. */
export const tryCommand = (
  [program = '', ...args]: readonly string[],
  path: string,
): Promise<string | null> =>
  new Promise(done => {
    const options = { timeout: TRIAL_DEADLINE_MS, env: { PATH: path, LC_ALL: 'C' }, cwd: '/' }
    execFile(program, args, options, (error, _, stderr) =>
      done(error === null ? null : stderr.trim() || error.message),
    )
  })
