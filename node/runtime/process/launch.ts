/**
 * Builds the chain of wrappers that launches a command. Each wrapper changes one attribute (mounts, limits or user) and
 * execs the next, so the PID stays the same.
 */
import { constants } from 'node:os'
import { Failure } from '../../diagnostics/errors.ts'
import type { ContainerRun } from '../runtime.ts'
import { type HostAbilities, tryCommand } from './host-features.ts'
import type { ProcessIdentity } from './identity.ts'
import type { MountPoint, ProcessRecord } from './record.ts'
import { asUser, type RunUser } from './user.ts'

/**
 * A shell script that sets up the bind mounts. Its arguments are: the PATH for tools, four values per mount (source,
 * root, target, mode), `--`, the data directory and the working directory (or two empty strings), and the command.
 */
const MOUNT_ALL = `
exec 2>&3
tutti__path=$PATH
PATH=$1
shift
while [ "$1" != -- ]; do
  exec 9< "$1" || exit
  case "$(readlink /proc/self/fd/9)/" in
    "\${2%/}"/*) ;;
    *) echo "a link leads out of $2" >&2; exit 126 ;;
  esac
  if [ -d "$1" ]; then mkdir -p "$3"
  elif [ ! -e "$3" ]; then mkdir -p "\${3%/*}" && : > "$3"
  fi || exit 126
  mount --no-canonicalize --bind /proc/self/fd/9 "$3" || exit 126
  [ "$4" != ro ] || mount -o remount,bind,ro "$3" || exit 126
  shift 4
done
if [ -n "$2" ]; then
  exec 9< work || exit
  mount -t tmpfs -o mode=711,size=1m tutti "$2" && (umask 022 && mkdir -p "$3") &&
    mount --no-canonicalize --rbind /proc/self/fd/9 "$3" || exit 126
fi
shift 3
exec 9<&-
PATH=$tutti__path
exec "$@" 2>/dev/null
`

/**
 * Wraps the command in a private mount namespace. With `hidden`, the data directory is masked except for the working
 * directory. This is needed because other users cannot traverse the data directory, and many programs stat each
 * component of their path.
 */
export const withMounts = (
  mounts: readonly MountPoint[],
  command: readonly string[],
  {
    abilities,
    hidden,
  }: { readonly abilities: HostAbilities; readonly hidden: readonly [string, string] | null },
): readonly string[] => [
  abilities.find('unshare') ?? 'unshare',
  ...['--mount', '--propagation', 'slave', '--', '/bin/sh', '-c', MOUNT_ALL, 'tutti', abilities.toolPath],
  ...mounts.flatMap(({ source, root, target, readOnly = false }) => [
    source,
    root,
    target,
    readOnly ? 'ro' : 'rw',
  ]),
  '--',
  ...(hidden ?? ['', '']),
  ...command,
]

/** The resource names of setrlimit. `prlimit` has an option for each. */
const ULIMITS: ReadonlySet<string> = new Set(
  'core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime sigpending stack'.split(
    ' ',
  ),
)

/** The wrappers that directly precede the command: `prlimit` for ulimits, and `setpriv` for the user. */
export const wrappersOf = (
  { spec: { ulimits = {} } }: Pick<ContainerRun, 'spec'>,
  user: RunUser | null,
  abilities: HostAbilities,
): readonly string[] => {
  const limits = Object.entries(ulimits).map(
    ([name, pair]) => `--${name}=${pair.map(limit => (limit < 0 ? 'unlimited' : limit)).join(':')}`,
  )
  return [
    ...(limits.length === 0 ? [] : [abilities.find('prlimit') ?? 'prlimit', ...limits]),
    ...(user === null ? [] : asUser(user, abilities)),
  ]
}

/** Tests the wrappers. Throws E_COMMAND_INVALID if this machine rejects the limits or the user. */
export const checkWrappers = async (
  run: ContainerRun,
  user: RunUser | null,
  abilities: HostAbilities,
): Promise<void> => {
  const { name, ulimits = {} } = run.spec
  const reject = (why: string, hint: string): Failure =>
    new Failure('E_COMMAND_INVALID', { message: `The container ${name} cannot start here.`, why, try: hint })
  const unknown = Object.keys(ulimits).find(limit => !ULIMITS.has(limit))
  if (unknown !== undefined)
    throw reject(`there is no ulimit ${unknown}`, `one of ${[...ULIMITS].join(', ')}`)
  const wrappers = wrappersOf(run, user, abilities)
  if (wrappers.length === 0) return
  if (Object.keys(ulimits).length > 0 && abilities.find('prlimit') === null)
    throw reject('ulimits need the program prlimit', 'install util-linux on the node')
  const error = await tryCommand([...wrappers, '/bin/sh', '-c', ':'], abilities.toolPath)
  if (error !== null) throw reject(error, 'start the node as root, or remove ulimits, user and groups')
}

/** Parses `SIGTERM`, `TERM`, `15` or `SIGRTMIN+3`. Returns null for an unknown signal. */
export const findSignal = (text: string): number | null => {
  const name = text.toUpperCase().replace(/^(?!SIG)/, 'SIG')
  const known = (constants.signals as Readonly<Record<string, number>>)[name]
  const [, base, distance = '0'] = /^SIGRTM(IN|AX)(?:[+-](\d{1,2}))?$/.exec(name) ?? []
  const realTime =
    base === undefined ? Number.NaN : base === 'IN' ? 34 + Number(distance) : 64 - Number(distance)
  const number = /^\d+$/.test(text) ? Number(text) : (known ?? realTime)
  return number >= 1 && number <= 64 ? number : null
}

/** Throws E_COMMAND_INVALID. */
export const signalNumberOf = (text: string): number => {
  const number = findSignal(text)
  if (number !== null) return number
  throw new Failure('E_COMMAND_INVALID', {
    message: `${JSON.stringify(text)} is not a valid signal.`,
    try: 'a name like SIGTERM, SIGINT or SIGQUIT',
  })
}

/** Changes the directory inside the container's mount namespace, and then execs the command. */
const IN_FOLDER = 'cd "$0" && exec "$@"'

/**
 * Returns a function that wraps a command to run with a running container's namespaces and user. Returns null if no
 * wrapping is needed.
 */
export const enterRun = (
  { user, isApart, hostPorts }: Pick<ProcessRecord, 'user' | 'isApart' | 'hostPorts'>,
  { pid }: ProcessIdentity,
  abilities: HostAbilities,
): ((command: readonly string[], cwd: string) => readonly string[]) | null => {
  if (user === undefined && isApart === undefined) return null
  const namespaces = ['--mount', ...(hostPorts === undefined ? [] : ['--net'])]
  const enter =
    isApart === true ? [abilities.find('nsenter') ?? 'nsenter', `--target=${pid}`, ...namespaces, '--'] : []
  const become = user === undefined ? [] : asUser(user, abilities)
  return (command, cwd) => [...enter, '/bin/sh', '-c', IN_FOLDER, cwd, ...become, ...command]
}
