/** Spawns a command in its own session, under a supervisor: a few lines of shell that outlive the daemon. */
import { type ChildProcess, spawn } from 'node:child_process'
import { accessSync, closeSync, constants, fchownSync, openSync, statSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { Failure } from '../../diagnostics/errors.ts'
import { portVariables } from '../port-variables.ts'
import type { ContainerRun } from '../runtime.ts'
import { DEFAULT_PATH } from './host-features.ts'
import { identify, type ProcessIdentity } from './identity.ts'
import { atDefaultPriority } from './priority.ts'
import { redirections, withSockets } from './sockets/listen-fds.ts'
import type { ListeningSocket } from './sockets/sockets.ts'
import { openForCommand, releaseInput } from './stdin-pipe.ts'

/** The only environment variables that a process inherits from the daemon. */
export type HostEnvironment = {
  readonly PATH?: string | undefined
  readonly HOME?: string | undefined
  readonly LANG?: string | undefined
  readonly TZ?: string | undefined
}

/**
 * The supervisor script, whose first argument is the command's working directory. It records its identity before
 * anything runs, so that a daemon crash never leaves an untracked process. Its traps keep it alive while the process
 * group is being stopped, and the command does not inherit them.
 *
 * After the command exits, it writes the exit code and kills what remains of the group. After a stop request it kills
 * nothing: the processes get their grace period, which the daemon enforces. Its variables are prefixed, so that they
 * cannot overwrite the workload's.
 */
const supervisor = (stopSignal: number | undefined, socketCount: number): string => `
read -r tutti__line < /proc/$$/stat && printf '%s\\n' "$tutti__line" > started || exit 125
trap : HUP INT QUIT
trap 'tutti__asked=yes' TERM ${stopSignal ?? ''}
( cd "$1" 2>&3 && shift && exec "$@" 2>&3 ${redirections(socketCount)} )
tutti__code=$?
printf '%s\\n' "$tutti__code" > exit
[ "$tutti__asked" = yes ] || kill -KILL 0
`

/**
 * Merges the environment in rising precedence: the host, the user (`extra`), the ports, Tutti's own variables, and the
 * workload's.
 */
export const environmentOf = (
  run: ContainerRun,
  host: HostEnvironment,
  extra: Readonly<Record<string, string>> = {},
): Record<string, string> => {
  const inherited: Record<string, string> = { PATH: host.PATH ?? DEFAULT_PATH }
  if (host.HOME !== undefined) inherited.HOME = host.HOME
  if (host.LANG !== undefined) inherited.LANG = host.LANG
  if (host.TZ !== undefined) inherited.TZ = host.TZ
  return {
    ...inherited,
    ...extra,
    ...portVariables(run.ports, port => port.host),
    HOST: run.address,
    TUTTI_ADDRESS: run.address,
    ...run.env,
    ...run.spec.env,
    ...run.secretEnv,
  }
}

export const commandOf = ({ spec: { entrypoint = [], command } }: ContainerRun): readonly string[] => [
  ...entrypoint,
  ...command,
]

/** Returns the path of the executable. Throws E_COMMAND_INVALID, or E_IMAGE_MISSING if the container has an image. */
export const resolveCommand = (run: ContainerRun, environment: Readonly<Record<string, string>>): string => {
  const { image } = run.spec
  if (image !== null)
    throw new Failure('E_IMAGE_MISSING', {
      message: `The image ${image} cannot run here.`,
      why: 'this node runs commands on the host (process runtime), not images',
      try: 'start the node where a container engine is, or give a command: tutti run --name NAME -- CMD',
    })
  const program = commandOf(run)[0]
  if (program === undefined || program === '')
    throw new Failure('E_COMMAND_INVALID', {
      message: `The container ${run.spec.name} has no command.`,
      try: 'tutti run --name NAME -- CMD',
    })
  if (program.includes('/')) {
    const path = resolve('/', run.spec.workingDir ?? '', program)
    const isMounted = run.mounts?.some(mount => `${path}/`.startsWith(`${mount.path}/`)) === true
    return isMounted ? path : asExecutable(path, program)
  }
  const folders = (environment.PATH ?? DEFAULT_PATH).split(delimiter).filter(folder => folder !== '')
  const found = folders.map(folder => join(folder, program)).find(isExecutable)
  if (found !== undefined) return found
  throw new Failure('E_COMMAND_INVALID', {
    message: `The command ${program} is not found.`,
    why: `no executable of that name in ${folders.join(', ')}`,
    try: 'give the full path of the command',
  })
}

const asExecutable = (path: string, program: string): string => {
  if (isExecutable(path)) return path
  const exists = statSync(path, { throwIfNoEntry: false }) !== undefined
  throw new Failure('E_COMMAND_INVALID', {
    message: `The command ${program} cannot be run.`,
    why: exists ? `${path} is not an executable file` : `${path} does not exist`,
  })
}

const isExecutable = (path: string): boolean => {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}

export type Start = {
  /** The first element is the executable's full path. */
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** The command's working directory. */
  readonly workingFolder: string
  readonly stopSignal?: number | undefined
  readonly sockets: readonly ListeningSocket[]
  /** Wraps the supervisor's command line, for example to enter namespaces. */
  enclose(supervisor: readonly string[]): readonly string[]
  /** The owner of the log files, so that the command can reopen them through /dev/stdout. */
  readonly user: { readonly uid: number; readonly gid: number } | null
  /** If set, `createStdinPipe` must have been called. */
  readonly stdin: ContainerRun['spec']['stdin']
}

/**
 * Spawns the supervisor of a new run in `folder`, which must already hold the record. The child never keeps the daemon
 * alive.
 */
export const spawnSupervised = (
  folder: string,
  { command, environment, workingFolder, stopSignal, sockets, enclose, user, stdin }: Start,
): { readonly child: ChildProcess; readonly identity: ProcessIdentity } => {
  const out = openSync(join(folder, 'stdout.log'), 'a', 0o600)
  const err = openSync(join(folder, 'stderr.log'), 'a', 0o600)
  const input = stdin === undefined ? null : openForCommand(folder, stdin)
  const files = [out, err, ...(input === null ? [] : [input])]
  try {
    if (user !== null) for (const file of files) fchownSync(file, user.uid, user.gid)
    const argv = enclose([
      '/bin/sh',
      '-c',
      supervisor(stopSignal, sockets.length),
      'tutti',
      workingFolder,
      ...withSockets(sockets, command),
    ])
    const child = atDefaultPriority(() =>
      spawn(argv[0] ?? '', argv.slice(1), {
        cwd: folder,
        env: environment,
        // A separate session, so that Ctrl-C in a terminal reaches only the daemon.
        detached: true,
        stdio: [input ?? 'ignore', out, 'ignore', err, ...sockets.map(({ fd }) => fd)],
      }),
    )
    child.on('error', () => undefined)
    child.once('exit', () => releaseInput(folder))
    child.unref()
    const identity = child.pid === undefined ? null : identify(child.pid)
    if (identity === null)
      throw new Failure('E_RUNTIME_UNAVAILABLE', 'This machine cannot start a process now.')
    return { child, identity }
  } catch (thrown) {
    releaseInput(folder)
    throw thrown
  } finally {
    for (const file of files) closeSync(file)
  }
}
