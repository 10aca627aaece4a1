/** What this machine lets the node do for its commands: whether it is root, and which programs of util-linux are there. */
import { execFile } from 'node:child_process'
import { accessSync, constants } from 'node:fs'
import { delimiter, join } from 'node:path'

export type HostAbilities = {
  readonly isRoot: boolean
  /** Where programs of the machine are looked for. */
  readonly toolPath: string
  /** The full path of a program, or null. */
  find(program: string): string | null
  /** Whether a command can have mounts that no other program sees. */
  canMount(): Promise<boolean>
}

export const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

const TRIAL_DEADLINE_MS = 10_000
/** `--no-canonicalize` is of util-linux; the mount of busybox lacks it. */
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
      mountTrial ??= trial([unshare, ...args], toolPath).then(error => error === null)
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

/** Runs a harmless command. Null when it succeeds, else what it printed. */
export const trial = ([program = '', ...args]: readonly string[], path: string): Promise<string | null> =>
  new Promise(done => {
    const options = { timeout: TRIAL_DEADLINE_MS, env: { PATH: path, LC_ALL: 'C' }, cwd: '/' }
    execFile(program, args, options, (error, _, stderr) =>
      done(error === null ? null : stderr.trim() || error.message),
    )
  })
