/**
 * Translates a unit whose commands run directly on the node. A generated shell script (script/) does the work that
 * systemd would do around the commands. Pure.
 */
import { constants } from 'node:os'
import type { ContainerSpec } from '../../../../../scheduler/index.ts'
import { omitUnset } from '../../../../api/manifests/json.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { formatConditions } from '../script/conditions.ts'
import { formatEnvironment } from '../script/environment.ts'
import { formatLifecycle, type Lifecycle } from '../script/lifecycle.ts'
import { directoryPathsOf, directoryVariablesOf, formatSetup } from '../script/setup.ts'
import { quote } from '../script/shell.ts'
import { type Command, type Commands, readCommands } from '../syntax/commands.ts'
import { assertAtMost, ExpansionBudget, UNIT_LIMITS } from '../syntax/limits.ts'
import type { Section } from '../syntax/section.ts'
import { hasVariable, plainText, type Variables } from '../syntax/words.ts'
import { type Service, startTimeoutMsOf } from './service.ts'

/** Variables that the node or the script sets, so their values are known only at run time. */
const RUNTIME_VARIABLES: ReadonlySet<string> = new Set(
  'MAINPID SERVICE_RESULT EXIT_CODE EXIT_STATUS HOME USER LOGNAME PATH'.split(' '),
)

/** The exit code names of sysexits.h, starting at 64. */
const SYSEXITS = `USAGE DATAERR NOINPUT NOUSER NOHOST UNAVAILABLE SOFTWARE OSERR OSFILE CANTCREAT IOERR TEMPFAIL PROTOCOL NOPERM CONFIG`
/** The exit code names of the LSB, starting at 0. */
const LSB_EXITS =
  'SUCCESS FAILURE INVALIDARGUMENT NOTIMPLEMENTED NOPERMISSION NOTINSTALLED NOTCONFIGURED NOTRUNNING'
const SIGNALS: ReadonlyMap<string, number> = new Map(Object.entries(constants.signals))
/** Exit codes by name. A shell reports termination by a signal as 128 plus the signal number. */
const EXIT_CODES: ReadonlyMap<string, number> = new Map([
  ...LSB_EXITS.split(' ').map((name, at) => [name, at] as const),
  ...SYSEXITS.split(' ').map((name, at) => [name, 64 + at] as const),
  ...[...SIGNALS].flatMap(([name, number]) =>
    [name, name.slice(3)].map(each => [each, 128 + number] as const),
  ),
])

const readSuccessCodes = (service: Section): readonly number[] =>
  service.words('SuccessExitStatus').map(word => {
    const code = /^\d{1,3}$/.test(word) ? Number(word) : EXIT_CODES.get(word)
    if (code !== undefined && code <= 255) return code
    throw invalid(`SuccessExitStatus must be exit codes or signals such as 75 or SIGUSR1, got "${word}"`)
  })

/**
 * Returns the stop signal as `trap` names it. Falls back to TERM for SIGKILL, which cannot be trapped, and for an
 * unknown signal, which the node rejects.
 */
const readStopSignal = (service: Section): string => {
  const text = (service.text('KillSignal') ?? '').toUpperCase().replace(/^SIG/, '')
  const [name = ''] =
    [...SIGNALS].find(([each, number]) => each === `SIG${text}` || String(number) === text) ?? []
  if (/^RTM(?:IN|AX)(?:[+-]\d{1,2})?$/.test(text)) return text
  return name === '' || name === 'SIGKILL' ? 'TERM' : name.slice(3)
}

const readCleanup = (service: Section): Lifecycle['cleanup'] => {
  const onlyAtStop = service.text('RuntimeDirectoryPreserve') === 'restart'
  const isPreserved = !onlyAtStop && service.flag('RuntimeDirectoryPreserve')
  return { paths: isPreserved ? [] : directoryPathsOf(service, 'Runtime'), onlyAtStop }
}

/** The minimum restart delay, so that a crash-looping service does not keep its node busy. */
const CRASH_DELAY_MS_MIN = 1_000

const readLifecycle = (unit: Service, commands: Commands): Lifecycle => {
  const { service, restart, activation, isScheduled } = unit
  const cleanup = readCleanup(service)
  const hasTeardown = commands.ExecStop.length + commands.ExecStopPost.length + cleanup.paths.length > 0
  return {
    commands,
    isOneshot: unit.type === 'oneshot',
    // The pod may exit if a stop has nothing to clean up. A run for a timer or a connection must exit.
    remains: service.flag('RemainAfterExit') && hasTeardown && !isScheduled && activation !== 'each',
    hasEnvironmentFiles: service.list('EnvironmentFile').length > 0,
    activation,
    successCodes: readSuccessCodes(service),
    startTimeoutMs: startTimeoutMsOf(service),
    stopTimeoutMs: unit.stopMs,
    stopSignal: readStopSignal(service),
    cleanup,
    crashRestart:
      activation === null && (restart.mode === 'on-abort' || restart.mode === 'on-abnormal')
        ? {
            delayMs: Math.max(restart.delayMs, CRASH_DELAY_MS_MIN),
            attemptsMax: restart.attemptsMax,
            afterTimeout: restart.mode === 'on-abnormal' && startTimeoutMsOf(service) !== null,
          }
        : null,
  }
}

const readWorkingDirectory = (
  service: Section,
): { readonly path: string | null; readonly isOptional: boolean } => {
  const text = service.text('WorkingDirectory')
  if (text !== null && /^-?~$/.test(text))
    throw invalid({ message: `WorkingDirectory=${text} is not supported`, try: 'a path' })
  return { path: text?.replace(/^-/, '') ?? null, isOptional: text?.startsWith('-') === true }
}

const readIdentity = (service: Section): Pick<ContainerSpec, 'user' | 'groups'> => {
  const [user, group] = [service.text('User'), service.text('Group')]
  return omitUnset({
    user: group === null ? user : `${user ?? 0}:${group}`,
    groups: service.words('SupplementaryGroups'),
  })
}

const isPlain = ({ words, mayFail }: Command): boolean => !mayFail && !hasVariable(words)

/** Recovers the hook of a workload from another API, which `write` renders as ExecStartPost or ExecStop. */
const plainHook = ([only, ...others]: readonly Command[]): { readonly command: readonly string[] } | null =>
  only !== undefined && others.length === 0 && isPlain(only) ? { command: only.words.map(plainText) } : null

type HostCommand = {
  readonly container: Pick<ContainerSpec, 'command'> & Partial<ContainerSpec>
  /** Whether the pod keeps running after its commands have exited, until it is stopped. */
  readonly remains: boolean
}

/** Throws E_INVALID. */
export const readHostCommand = (unit: Service, given: Variables): HostCommand => {
  const { service, isWritten } = unit
  const all = readCommands(service, {
    ...given,
    known: { ...directoryVariablesOf(service), ...given.known },
    filesOverride: service.list('EnvironmentFile').length > 0,
    atRuntime: RUNTIME_VARIABLES,
    budget: new ExpansionBudget(),
  })
  const postStart = isWritten ? plainHook(all.ExecStartPost) : null
  const preStop = isWritten ? plainHook(all.ExecStop) : null
  const commands = { ...all, ...(postStart && { ExecStartPost: [] }), ...(preStop && { ExecStop: [] }) }
  const lifecycle = readLifecycle(unit, commands)
  const { head, body, hooks } = formatLifecycle(lifecycle)
  const setup = formatSetup(service, { ...given.known, ...given.ofNode })
  const { path, isOptional } = readWorkingDirectory(service)
  // The script must `cd` itself in these cases: hooks start in `workingDir`, and the node rejects a `workingDir` that
  // does not exist.
  const needsCd = head.length > 0 || isOptional || setup.makesDirectories || setup.switchesUser
  const directory = quote(path === null ? '/' : path.startsWith('/') ? path : `./${path}`)
  const before = [...head, ...formatConditions(unit.unit), ...setup.lines]
  const after = [
    ...(needsCd ? [`cd ${directory} ${isOptional ? '2>/dev/null || cd /' : '|| exit'}`] : []),
    ...formatEnvironment(service, Object.values(commands).flat()),
    ...body,
  ]
  const [main] = commands.ExecStart
  const isOnlyExec = before.length === 0 && after.length === 1 && after[0]!.startsWith('exec ')
  const command = setup.switchesUser
    ? ['/bin/sh', '-c', before.join('\n'), 'sh', after.join('\n')]
    : isOnlyExec && main !== undefined && isPlain(main)
      ? main.words.map(plainText)
      : ['/bin/sh', '-c', [...before, ...after].join('\n')]
  for (const word of command)
    assertAtMost(Buffer.byteLength(word), UNIT_LIMITS.argumentBytes, 'bytes in one argument or in its script')
  return {
    container: {
      command: service.flag('NoNewPrivileges') ? ['setpriv', '--no-new-privs', '--', ...command] : command,
      ...(setup.switchesUser ? {} : readIdentity(service)),
      ...omitUnset({
        workingDir: needsCd ? null : (path ?? (isWritten ? null : '/')),
        hooks: { ...hooks, ...omitUnset({ postStart, preStop }) },
      }),
    },
    remains: lifecycle.remains,
  }
}
