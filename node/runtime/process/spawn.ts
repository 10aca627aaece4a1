/** Starts one command in a session of its own, below a supervisor of a few shell lines that outlives the node. */
import { type ChildProcess, spawn } from 'node:child_process'
import { accessSync, closeSync, constants, fchownSync, openSync, statSync } from 'node:fs'
import { delimiter, join, resolve } from 'node:path'
import { Failure } from '../../diagnostics/errors.ts'
import { portVariables } from '../port-variables.ts'
import type { ContainerRun } from '../runtime.ts'
import { DEFAULT_PATH } from './host-features.ts'
import { identify, type ProcessIdentity } from './identity.ts'
import { redirections, withSockets } from './sockets/listen-fds.ts'
import type { ListeningSocket } from './sockets/sockets.ts'
import { openForCommand, releaseInput } from './stdin-pipe.ts'

/** The only variables of the node's own environment that a process may see. */
export type HostEnvironment = {
  readonly PATH?: string | undefined
  readonly HOME?: string | undefined
  readonly LANG?: string | undefined
  readonly TZ?: string | undefined
}

/**
 * It says who it is before anything runs, so that no crash of the node leaves a process that nobody knows. Its
 * handlers keep it alive while the group is asked to end, and are not inherited by the command. Last it writes the
 * exit code and takes along whatever the command left behind in the group; but after a request to end all of them have
 * their time, and the node looks after them. The names of its variables are not a workload's: it would change those.
 * Its first argument is the folder that the command begins in.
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

/** From the least to the most specific: the host, the user (`further`), the ports, the node's own words, the workload's. */
export const environmentOf = (
  run: ContainerRun,
  host: HostEnvironment,
  further: Readonly<Record<string, string>> = {},
): Record<string, string> => {
  const inherited: Record<string, string> = { PATH: host.PATH ?? DEFAULT_PATH }
  if (host.HOME !== undefined) inherited.HOME = host.HOME
  if (host.LANG !== undefined) inherited.LANG = host.LANG
  if (host.TZ !== undefined) inherited.TZ = host.TZ
  return {
    ...inherited,
    ...further,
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

/** The file that will be executed. Throws E_COMMAND_INVALID or, for an image, E_IMAGE_MISSING. */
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

const asExecutable = (path: string, asked: string): string => {
  if (isExecutable(path)) return path
  const isThere = statSync(path, { throwIfNoEntry: false }) !== undefined
  throw new Failure('E_COMMAND_INVALID', {
    message: `The command ${asked} cannot be run.`,
    why: isThere ? `${path} is not an executable file` : `${path} does not exist`,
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
  /** The program by its full path. */
  readonly command: readonly string[]
  readonly environment: Readonly<Record<string, string>>
  /** The command begins here. */
  readonly workingFolder: string
  readonly stopSignal?: number | undefined
  readonly sockets: readonly ListeningSocket[]
  /** Puts programs before the supervisor. */
  enclose(supervisor: readonly string[]): readonly string[]
  /** Who may open the output again, as by /dev/stdout. */
  readonly user: { readonly uid: number; readonly gid: number } | null
  /** Present: `makeInput` was called for it. */
  readonly stdin: ContainerRun['spec']['stdin']
}

/** The supervisor of a new run, in `folder`, where the record is already. It never keeps the node alive. */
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
    const whole = enclose([
      '/bin/sh',
      '-c',
      supervisor(stopSignal, sockets.length),
      'tutti',
      workingFolder,
      ...withSockets(sockets, command),
    ])
    const child = spawn(whole[0] ?? '', whole.slice(1), {
      cwd: folder,
      env: environment,
      // A session of its own: the terminal's Ctrl-C reaches the node and not this.
      detached: true,
      stdio: [input ?? 'ignore', out, 'ignore', err, ...sockets.map(({ fd }) => fd)],
    })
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
