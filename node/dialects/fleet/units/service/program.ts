/**
 * Decides what a service runs: a container for a plain `docker run`, and otherwise commands directly on the node. Pure.
 */
import type { ContainerSpec, EnvSource, PodTemplate } from '../../../../../scheduler/index.ts'
import { parseEnv } from '../../../../api/manifests/docker-flags.ts'
import { omitUnset } from '../../../../api/manifests/json.ts'
import { parseMemory } from '../../../../api/manifests/quantities.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { formatConditions } from '../script/conditions.ts'
import { directoryVariablesOf } from '../script/setup.ts'
import { type Commands, dockerArgsOf, isDockerHousekeeping, readCommands } from '../syntax/commands.ts'
import { assertAtMost, ExpansionBudget, UNIT_LIMITS } from '../syntax/limits.ts'
import { withSpecifiers } from '../syntax/names.ts'
import type { Section } from '../syntax/section.ts'
import { splitLine } from '../syntax/split-line.ts'
import {
  expandedText,
  hasVariable,
  plainText,
  SCRIPT_SPECIFIERS,
  unknownVariable,
  type Variables,
} from '../syntax/words.ts'
import { readDockerRun } from './docker-run.ts'
import { readHostCommand } from './host-command.ts'
import type { Service } from './service.ts'

/** The environment variables that every unit gets, as on CoreOS machines. */
export const BASE_ENV: readonly (EnvSource & { readonly name: string })[] = [
  { name: 'COREOS_PRIVATE_IPV4', podInfo: 'node.address' },
  { name: 'COREOS_PUBLIC_IPV4', podInfo: 'node.address' },
  { name: 'MACHINE_ID', podInfo: 'node.id' },
]
export const NODE_INFO = { H: 'node.name', m: 'node.id' } as const

export const ULIMITS: Readonly<Record<string, string>> = {
  LimitNOFILE: 'nofile',
  LimitNPROC: 'nproc',
  LimitCORE: 'core',
  LimitMEMLOCK: 'memlock',
  LimitSTACK: 'stack',
  LimitFSIZE: 'fsize',
  LimitDATA: 'data',
  LimitCPU: 'cpu',
}

/** Parses `Environment` lines such as `A=1 "B=two words" C=%H`. */
const readEnvironment = ({ service, name: unit }: Service): Required<Pick<Variables, 'known' | 'ofNode'>> => {
  const texts = service.commands('Environment').flatMap(line => {
    const split = splitLine(withSpecifiers(line, unit, '%%'))
    if (split.ok) return split.words
    throw invalid(`Environment ${split.message}: ${line}`)
  })
  assertAtMost(texts.length, UNIT_LIMITS.variables, 'environment variables')
  const ofNode: Record<string, 'H' | 'm'> = {}
  const known: Record<string, string> = {}
  for (const [name, value] of Object.entries(parseEnv(texts))) {
    const specifier = value.replaceAll('%%', '').match(/%([Hm])/)?.[1] as 'H' | 'm' | undefined
    if (specifier === undefined) known[name] = value.replaceAll('%%', '%')
    else if (value === `%${specifier}`) ofNode[name] = specifier
    else
      throw invalid({
        message: `Environment may have %${specifier} only as a whole value, got ${name}=${value}`,
        why: 'only the node knows it',
        try: `${name}=%${specifier}, and the rest in the command`,
      })
  }
  return { known, ofNode }
}

/** Whether the unit only runs `docker run` with its housekeeping commands, so that it can become a container. */
const isPlainDockerRun = ({ unit, service }: Service, commands: Commands): boolean => {
  const { ExecCondition, ExecStartPre, ExecStart, ExecStartPost, ExecStop, ExecStopPost } = commands
  const [main, ...others] = ExecStart
  if (main === undefined || others.length > 0 || dockerArgsOf(main)?.[0] !== 'run') return false
  const specifiers: readonly string[] = Object.values(SCRIPT_SPECIFIERS)
  const stops = ExecStop.filter(({ mainSignal }) => mainSignal === null)
  return (
    [...ExecStartPre, ...ExecStartPost, ...stops, ...ExecStopPost].every(isDockerHousekeeping) &&
    ExecCondition.length + formatConditions(unit).length === 0 &&
    Object.keys(directoryVariablesOf(service)).length === 0 &&
    !main.words.flat().some(part => typeof part === 'object' && specifiers.includes(part.variable))
  )
}

type Program = {
  readonly container: Pick<ContainerSpec, 'image' | 'command' | 'env' | 'ports' | 'resources'> &
    Partial<ContainerSpec>
  readonly pod: Partial<PodTemplate>
  /** Whether the pod keeps running after its commands have exited, until it is stopped. */
  readonly remains: boolean
}

const unknownVariableError = (name: string): Error =>
  invalid({
    message: `the variable ${name} is not known before the container runs`,
    why: 'files of EnvironmentFile are on the nodes, and the cluster reads docker run',
    try: `Environment=${name}=…`,
  })

const readContainer = ({ ExecStart, ExecStop }: Commands, variables: Variables): Program => {
  const { words } = ExecStart[0]!
  const unknown = unknownVariable(words)
  if (unknown !== null) throw unknownVariableError(unknown)
  const isExpanded = hasVariable(words)
  const toText = isExpanded ? expandedText : plainText
  const { known, ofNode = {}, fromFile, budget } = variables
  const lookUp = (name: string): string | null => {
    if (Object.hasOwn(known, name)) {
      budget.spendCharacters(known[name]!.length)
      return toText([known[name]!])
    }
    // The container gets these variables through `envFrom`.
    const isProvided = Object.hasOwn(ofNode, name) || BASE_ENV.some(given => given.name === name)
    if (fromFile && !isProvided) throw unknownVariableError(name)
    return null
  }
  const { container, pod } = readDockerRun(words.slice(2).map(toText), lookUp)
  // `docker run` forwards signals to its container, so a signal for `$MAINPID` becomes the stop signal.
  const signal = ExecStop.find(({ mainSignal }) => mainSignal !== null)?.mainSignal
  const stopSignal = signal && (/^\d/.test(signal) ? signal : `SIG${signal}`)
  return {
    container: { ...container, ...omitUnset({ expandVariables: isExpanded && (true as const), stopSignal }) },
    pod,
    remains: false,
  }
}

const readUlimits = (service: Section): NonNullable<ContainerSpec['ulimits']> =>
  Object.fromEntries(
    Object.entries(ULIMITS).flatMap(([field, limit]) => {
      const text = service.text(field)
      if (text === null) return []
      const [soft, hard = soft] = text.split(':', 2).map(part => (part === 'infinity' ? -1 : parseSize(part)))
      if (!Number.isInteger(soft) || !Number.isInteger(hard))
        throw invalid(`${field} must be a number or infinity, got "${text}"`)
      return [[limit, [soft!, hard!] as const]]
    }),
  )

const parseSize = (text: string): number => {
  const parsed = parseMemory(text)
  return parsed.ok ? parsed.value : Number.NaN
}

const readResources = (service: Section): Pick<ContainerSpec, 'resources' | 'limits'> => {
  const name = service.text('MemoryMax') === null ? 'MemoryLimit' : 'MemoryMax'
  const memory = service.text(name)
  const parsed = memory === null || memory === 'infinity' ? null : parseMemory(memory)
  if (parsed?.ok === false) throw invalid(`${name} ${parsed.message}`)
  const quota = service.text('CPUQuota')
  if (quota !== null && !/^\d{1,6}(?:\.\d{1,2})?%$/.test(quota))
    throw invalid(`CPUQuota must be a percentage such as 50%, got "${quota}"`)
  return {
    resources: { cpuMillis: 0, memoryBytes: parsed?.value ?? 0 },
    ...(quota === null ? {} : { limits: { cpuMillis: Math.round(Number.parseFloat(quota) * 10) } }),
  }
}

const readNodeCommands = (unit: Service, variables: Variables): Program => {
  if (unit.type === 'forking')
    throw invalid({
      message:
        'Type=forking is not supported: the node kills remaining processes when the main process exits',
      try: 'Type=simple, and the flag that keeps the program in the foreground',
    })
  const { container, remains } = readHostCommand(unit, variables)
  return {
    container: {
      image: null,
      env: variables.known,
      ports: [],
      ...readResources(unit.service),
      ...omitUnset({ ulimits: readUlimits(unit.service) }),
      ...container,
    },
    pod: {},
    remains,
  }
}

/** Throws E_INVALID. */
export const readProgram = (unit: Service): Program => {
  const { service, type } = unit
  const environment = readEnvironment(unit)
  const variables: Variables = {
    unit: unit.name,
    ...environment,
    // With Accept=yes, each connection sets additional variables.
    fromFile: unit.activation === 'each' || service.list('EnvironmentFile').length > 0,
    budget: new ExpansionBudget(),
  }
  const commands = readCommands(service, variables)
  const onlyStops = type === 'oneshot' && commands.ExecStop.length > 0 && service.flag('RemainAfterExit')
  if (commands.ExecStart.length === 0 && !onlyStops)
    throw invalid('the section Service needs ExecStart, or ExecStop and RemainAfterExit=yes')
  if (commands.ExecStart.length > 1 && type !== 'oneshot' && !unit.isScheduled)
    throw invalid('only a service with Type=oneshot may have several lines of ExecStart')
  const program = isPlainDockerRun(unit, commands)
    ? readContainer(commands, variables)
    : readNodeCommands(unit, variables)
  const envFrom = [
    ...BASE_ENV,
    ...Object.entries(environment.ofNode).map(([name, specifier]) => ({
      name,
      podInfo: NODE_INFO[specifier],
    })),
  ]
  const stopSignal = omitUnset({ stopSignal: service.text('KillSignal') })
  return { ...program, container: { envFrom, ...stopSignal, ...program.container } }
}
