/**
 * Generates a shell script that runs the commands of a service in the order of systemd.service(5). If nothing follows
 * the main process, the script `exec`s it. Otherwise the shell stays as a supervisor, and communicates with the pod's
 * hooks through two files in the pod's working directory: `unit.pid` has the shell's PID, and the last line of
 * `unit.state` is `started` or `stopped`. Pure.
 */
import type { ContainerSpec } from '../../../../../scheduler/index.ts'
import type { Command, Commands } from '../syntax/commands.ts'
import { LOAD_ENVIRONMENT } from './environment.ts'
import { formatExec, formatPlain, quote, shellFunction } from './shell.ts'

export type Lifecycle = {
  readonly commands: Commands
  readonly isOneshot: boolean
  /** `RemainAfterExit`: the shell keeps running until the unit is stopped. */
  readonly remains: boolean
  readonly hasEnvironmentFiles: boolean
  /**
   * Socket activation: the script starts on the first connection, or once for each connection. Null without a socket.
   */
  readonly activation: 'first' | 'each' | null
  /** Additional exit codes of the main process that count as success. */
  readonly successCodes: readonly number[]
  /** The timeout for each command that must exit before the unit counts as started. Null if there is none. */
  readonly startTimeoutMs: number | null
  readonly stopTimeoutMs: number
  /** The signal name without the `SIG` prefix. */
  readonly stopSignal: string
  /** Paths to remove when the unit exits. With `onlyAtStop`, they are removed only if the unit was stopped. */
  readonly cleanup: { readonly paths: readonly string[]; readonly onlyAtStop: boolean }
  /**
   * Set if the shell itself restarts the process after a crash. A restart policy cannot distinguish a signal from a
   * non-zero exit code.
   */
  readonly crashRestart: {
    readonly delayMs: number
    readonly attemptsMax: number | null
    readonly afterTimeout: boolean
  } | null
}

type Script = {
  /** Lines that run first, in the pod's working directory. */
  readonly head: readonly string[]
  readonly body: readonly string[]
  readonly hooks: NonNullable<ContainerSpec['hooks']>
}

const READ_STATE =
  'state() { last=; [ ! -f unit.state ] || while read -r line; do last=$line; done <unit.state; }'
/**
 * The postStart hook, which waits until the unit has started. If the script exits first, its exit code must decide the
 * outcome, and the node then ignores the hook. So the hook delays its own failure, and unsets the variable by which the
 * node finds and kills a pod's remaining processes.
 */
const AWAIT_START = [
  ...['/usr/bin/env', '-u', 'TUTTI_RUN', '/bin/sh', '-c'],
  `${READ_STATE}
count=0; until [ -s unit.pid ] || [ $((count += 1)) -gt 300 ]; do command -p sleep 0.2; done
read -r pid <unit.pid
while kill -0 "$pid" 2>/dev/null; do state; [ "$last" != started ] || exit 0; command -p sleep 0.2; done
command -p sleep 30; exit 1`,
]
const REQUEST_STOP = `${READ_STATE}
state; [ "$last" = started ] && read -r pid <unit.pid && kill -s ALRM "$pid" || exit 0
while state; [ "$last" = started ] && kill -0 "$pid" 2>/dev/null; do command -p sleep 0.1; done`

/** How long the process has to exit after `kill -SIGNAL $MAINPID` before it gets SIGTERM, in tenths of a second. */
const SIGNAL_TENTHS_MAX = 50

/**
 * A shell function that waits for the main process. It loops because a trap interrupts `wait`. Code 127 means that the
 * exit status was already collected.
 */
const WAIT = `tutti__wait() {
  wait "$tutti__pid"; tutti__status=$?
  while [ -n "$tutti__woken" ]; do
    tutti__woken=; wait "$tutti__pid"; tutti__code=$?
    [ $tutti__code = 127 ] || tutti__status=$tutti__code
  done
  tutti__pid=; unset MAINPID
}`

/** A shell function that sleeps until the time is up or the unit is stopped. */
const SLEEP = `tutti__sleep() {
  "$(command -pv sleep)" "$1" & tutti__sleeper=$!
  [ -n "$tutti__stopping" ] || wait $tutti__sleeper 2>/dev/null
  kill -s KILL $tutti__sleeper 2>/dev/null; tutti__sleeper=
}`

/**
 * Launches the main process. Restores SIGINT and SIGQUIT, which a shell ignores in background jobs, and sets LISTEN_PID
 * to the PID of the process.
 */
const LAUNCHER = `\${tutti__env:+"$tutti__env" --default-signal=INT,QUIT} /bin/sh -c '[ -z "$LISTEN_PID" ] || LISTEN_PID=$$; exec "$@"' sh`
const FIND_ENV =
  'tutti__env=$(command -pv env) && "$tutti__env" --default-signal=INT /bin/sh -c : 2>/dev/null || tutti__env='

/**
 * Sets the result variables for ExecStop and ExecStopPost. A shell cannot distinguish a signal from an exit code above
 * 128.
 */
const REPORT_RESULT = `export SERVICE_RESULT=exit-code EXIT_CODE=exited EXIT_STATUS=$tutti__status
  [ $tutti__status != 0 ] || SERVICE_RESULT=success
  if [ $tutti__status -gt 128 ] && [ $tutti__status -le 192 ]; then
    SERVICE_RESULT=signal EXIT_CODE=killed EXIT_STATUS=$(kill -l $tutti__status)
    case $EXIT_STATUS in HUP|INT|PIPE|TERM) SERVICE_RESULT=success;; esac
  fi`

const seconds = (ms: number): string => (ms / 1_000).toFixed(3).replace(/\.?0{1,3}$/, '')

/** Formats a command that runs in the foreground. */
const formatStep = (unit: Lifecycle, command: Command, launcher = ''): string => {
  if (command.mainSignal !== null) return `{ [ -z "$MAINPID" ] || kill -${command.mainSignal} "$MAINPID"; }`
  const plain = unit.hasEnvironmentFiles || launcher !== '' ? null : formatPlain(command)
  return plain ?? `(${formatLoad(unit)}${formatExec(command, launcher)})`
}

const formatLoad = (unit: Lifecycle): string => (unit.hasEnvironmentFiles ? `${LOAD_ENVIRONMENT}; ` : '')

const formatTimeout = ({ startTimeoutMs, stopTimeoutMs }: Lifecycle): string =>
  startTimeoutMs === null
    ? ''
    : `"$(command -pv timeout)" -k ${seconds(stopTimeoutMs)} ${seconds(startTimeoutMs)}`

/** `failure` is the shell code to run if a command without the `-` prefix fails. */
const formatSteps = (unit: Lifecycle, commands: readonly Command[], failure: string, launcher = '') =>
  commands.map(command => `${formatStep(unit, command, launcher)} || ${command.mayFail ? ':' : failure}`)

const formatExitCheck = ({ successCodes }: Lifecycle): readonly string[] =>
  successCodes.length === 0
    ? []
    : [`tutti__judge() { case $1 in ${successCodes.join('|')}) return 0;; esac; return "$1"; }`]

/**
 * Formats the commands that must succeed before the main process starts. For a oneshot, these include ExecStart and
 * ExecStartPost.
 */
const formatStart = (unit: Lifecycle, leave: 'exit' | 'return'): readonly string[] => {
  const { ExecCondition, ExecStartPre, ExecStart, ExecStartPost } = unit.commands
  const timeout = formatTimeout(unit)
  const onFailure = unit.successCodes.length === 0 ? leave : `tutti__judge $? || ${leave}`
  return [
    ...formatSteps(unit, ExecCondition, `{ [ $? = 255 ] && ${leave} 255; ${leave} 0; }`, timeout),
    ...formatSteps(unit, ExecStartPre, leave, timeout),
    ...formatSteps(unit, unit.isOneshot ? ExecStart : ExecStart.slice(0, -1), onFailure, timeout),
    ...formatSteps(unit, unit.isOneshot ? ExecStartPost : [], leave, timeout),
  ]
}

const needsSupervisor = (unit: Lifecycle): boolean => {
  const { ExecStart, ExecStartPost, ExecStop, ExecStopPost } = unit.commands
  if (ExecStop.length + ExecStopPost.length + unit.cleanup.paths.length > 0) return true
  if (unit.crashRestart !== null) return true
  if (unit.isOneshot) return false
  const mayFail = ExecStart.at(-1)?.mayFail === true
  return ExecStartPost.length + unit.successCodes.length > 0 || (mayFail && unit.activation !== null)
}

const formatUnsupervised = (unit: Lifecycle): readonly string[] => {
  const { ExecStart, ExecStartPost } = unit.commands
  const last = ExecStart.at(-1)
  const start = [...formatExitCheck(unit), ...formatStart(unit, 'exit')]
  if (last === undefined) return [...start, ':']
  const exec = formatLoad(unit) + formatExec(last)
  if (!unit.isOneshot) return [...start, last.mayFail ? `${formatStep(unit, last)} || :` : exec]
  const isFinal = ExecStartPost.length + unit.successCodes.length === 0 && unit.startTimeoutMs === null
  return isFinal && !last.mayFail ? [...start.slice(0, -1), exec] : start
}

/**
 * The node signals all processes of a pod. The traps forward signals that reach only the shell, such as those from
 * `docker kill`.
 */
const formatTraps = ({ stopSignal }: Lifecycle): readonly string[] =>
  [...new Set(['HUP', 'INT', 'QUIT', 'USR1', 'USR2', 'TERM', stopSignal])].map(signal => {
    const isStop = signal === 'TERM' || signal === stopSignal
    const stop = 'tutti__stopping=yes; [ -z "$tutti__sleeper" ] || kill -s KILL $tutti__sleeper 2>/dev/null; '
    const forward = `[ -z "$tutti__pid" ] || kill -${signal} $tutti__pid 2>/dev/null; `
    return `trap '${isStop ? stop : ''}${isStop && signal !== 'TERM' ? '' : forward}tutti__woken=yes' ${signal}`
  })

/** Waits until the main process has exited, for at most this many tenths of a second. */
const formatAwaitExit = (tenthsMax: number): string =>
  `tutti__count=0; while [ $((tutti__count += 1)) -le ${tenthsMax} ] && kill -0 "$MAINPID" 2>/dev/null; do command -p sleep 0.1; done`

/**
 * Stops the main process after a failed ExecStartPost. The node is not stopping the pod, so the script itself must send
 * SIGKILL after TimeoutStopSec: the process may ignore the signal, or miss it right after its fork.
 */
const formatAbort = ({ stopSignal, stopTimeoutMs }: Lifecycle): string =>
  `{ set -- $?; kill -${stopSignal} $tutti__pid; ${formatAwaitExit(Math.ceil(stopTimeoutMs / 100))}; kill -KILL $tutti__pid 2>/dev/null; tutti__wait; return "$1"; }`

const formatRun = (unit: Lifecycle, announce: readonly string[]): readonly string[] => {
  const started = ['tutti__started=yes', ...announce]
  const hold = unit.remains
    ? ['while [ -z "$tutti__stopping" ]; do tutti__sleep 86400; done', 'return 0']
    : []
  const main = unit.commands.ExecStart.at(-1)
  if (unit.isOneshot || main === undefined) return [...formatStart(unit, 'return'), ...started, ...hold]
  const result = unit.successCodes.length === 0 ? '(exit $tutti__status)' : 'tutti__judge $tutti__status'
  return [
    ...formatStart(unit, 'return'),
    '[ -z "$tutti__stopping" ] || return 0',
    `(${formatLoad(unit)}${formatExec(main, LAUNCHER)}) <&9 8>&- 9<&- & tutti__pid=$!`,
    'export MAINPID=$tutti__pid',
    ...formatSteps(unit, unit.commands.ExecStartPost, formatAbort(unit), formatTimeout(unit)),
    ...started,
    'tutti__wait',
    main.mayFail ? ':' : `${result} || return`,
    ...hold,
  ]
}

/**
 * ExecStop runs once, and only after a successful start: either before the stop signal, or after the process has exited
 * on its own.
 */
const formatStop = (unit: Lifecycle): readonly string[] => {
  const { ExecStop } = unit.commands
  return [
    '[ -n "$tutti__started" ] || return 0',
    'tutti__started=',
    ...formatSteps(unit, ExecStop, 'return 0'),
    ...(ExecStop.at(-1)?.mainSignal ? [formatAwaitExit(SIGNAL_TENTHS_MAX)] : []),
  ]
}

const formatLoop = ({ crashRestart }: Lifecycle): readonly string[] => {
  if (crashRestart === null) return ['tutti__cycle']
  const { delayMs, attemptsMax, afterTimeout } = crashRestart
  return [
    'tutti__restarts=0',
    'while tutti__cycle; [ -z "$tutti__stopping" ]; do',
    `  [ "$SERVICE_RESULT" = signal ]${afterTimeout ? ' || [ $tutti__status = 124 ]' : ''} || break`,
    ...(attemptsMax === null ? [] : [`  [ $((tutti__restarts += 1)) -le ${attemptsMax} ] || break`]),
    `  tutti__sleep ${seconds(delayMs)}`,
    '  [ -z "$tutti__stopping" ] || break',
    'done',
  ]
}

const formatSupervised = (unit: Lifecycle): Script => {
  const { ExecStartPost, ExecStop, ExecStopPost } = unit.commands
  const { isOneshot, activation, cleanup } = unit
  const awaitsStart = activation === null && (isOneshot ? unit.remains : ExecStartPost.length > 0)
  const requestsStop = !isOneshot && activation !== 'each' && ExecStop.length > 0
  const hasHooks = awaitsStart || requestsStop
  const announce = (state: string): readonly string[] => (hasHooks ? [`echo ${state} >&8`] : [])
  const after = formatSteps(unit, ExecStopPost, 'exit')
  const remove = `command -p rm -rf ${cleanup.paths.map(quote).join(' ')} 2>/dev/null`
  const body = [
    'tutti__pid= tutti__sleeper= tutti__started= tutti__stopping= tutti__woken=',
    ...(isOneshot ? [] : ['exec 9<&0', FIND_ENV, WAIT]),
    ...(unit.remains || unit.crashRestart !== null ? [SLEEP] : []),
    ...formatExitCheck(unit),
    shellFunction('tutti__run', formatRun(unit, announce('started'))),
    shellFunction('tutti__stop', formatStop(unit)),
    shellFunction('tutti__cycle', [
      'tutti__run; tutti__status=$?',
      REPORT_RESULT,
      'tutti__stop',
      ...announce('stopped'),
      // Ignore the stop signal, which may arrive only now if ExecStop has terminated the process.
      ...(after.length === 0 ? [] : [`(trap '' ${unit.stopSignal}; ${after.join('; ')})`]),
    ]),
    ...formatTraps(unit),
    ...(requestsStop
      ? [`trap 'tutti__stopping=yes; tutti__stop; echo stopped >&8; tutti__woken=yes' ALRM`]
      : []),
    ...formatLoop(unit),
    ...(cleanup.paths.length === 0
      ? []
      : [
          `${cleanup.onlyAtStop ? '[ -z "$tutti__stopping" ] || ' : ''}(trap '' ${unit.stopSignal}; ${remove})`,
        ]),
    'exit $tutti__status',
  ]
  return {
    head: hasHooks ? ['echo $$ >unit.pid && exec 8>unit.state || exit'] : [],
    body,
    hooks: {
      ...(awaitsStart ? { postStart: { command: AWAIT_START } } : {}),
      ...(requestsStop ? { preStop: { command: ['/bin/sh', '-c', REQUEST_STOP] } } : {}),
    },
  }
}

export const formatLifecycle = (unit: Lifecycle): Script =>
  needsSupervisor(unit) ? formatSupervised(unit) : { head: [], body: formatUnsupervised(unit), hooks: {} }
