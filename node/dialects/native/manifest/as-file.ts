/**
 * Normalizes a submitted workload to the workload file format, which is the only format that is validated. Clients may
 * also submit a spec, the stored form that the API returns.
 */
import type { ConstraintOperator, PodTemplate } from '../../../../scheduler/index.ts'
import { isMap, omitUndefined } from '../../../api/manifests/json.ts'
import { withRuleFields } from './site-rule-forms.ts'
import { withPoliciesOnMounts } from './volume-policy-fields.ts'
import { FIELDS } from './workload-fields.ts'

const MEBIBYTE = 2 ** 20

type Fields = Readonly<Record<string, unknown>>

/** Maps spec field names, which often include a unit, to their names in a workload file. */
export const FILE_NAMES: Readonly<Record<string, string>> = {
  backoffMs: 'backoff',
  backoffMsMax: 'backoffMax',
  attemptsMax: 'attempts',
  cpuMillis: 'cpu',
  memoryBytes: 'memory',
  intervalMs: 'interval',
  timeoutMs: 'timeout',
  startPeriodMs: 'startPeriod',
  initialDelayMs: 'initialDelay',
  sleepMs: 'sleep',
  stopGraceMs: 'stopGrace',
  activeDeadlineMs: 'activeDeadline',
  minReadyMs: 'minReady',
  sleepAfterMs: 'sleepAfter',
  sessionAffinityMs: 'affinity',
  sendsProxyHeader: 'proxyProtocol',
  targetPort: 'target',
  nodePort: 'published',
  parallelismPercent: 'parallelism',
  cpuPercent: 'cpu',
  memoryPercent: 'memory',
  downAfterMs: 'downAfter',
  maxUnavailablePercent: 'maxUnavailable',
  standbyPercent: 'standby',
  delayMs: 'delay',
  maxFailureRatio: 'maxFailures',
  progressDeadlineMs: 'deadline',
  replaceAfterMs: 'replaceAfter',
  stopAfterMs: 'stopAfter',
  ttlAfterEndMs: 'ttlAfterEnd',
  startWithinMs: 'startWithin',
  isExact: 'exact',
  stripsPath: 'stripPath',
  isSticky: 'sticky',
}

/** Fields that the API sets itself, based on the caller's permissions. */
export const GIVEN: ReadonlySet<string> = new Set<keyof PodTemplate>(['mayReachNode'])

/**
 * Converts spec fields to the names and units of a file. Drops the fields that the API sets, and `x-` extension fields.
 * Everything else passes through unvalidated.
 */
export const asFile = (value: unknown): unknown => convert(withPoliciesOnMounts(value), '')

const convert = (value: unknown, pattern: string): unknown => {
  if (Array.isArray(value)) return value.map(item => convert(item, `${pattern}.*`))
  if (isMap(value) && pattern === 'pod.containers.*.extraHealth')
    return Object.fromEntries(
      Object.entries(value).map(([name, check]) => [name, convert(check, `${pattern}.*`)]),
    )
  if (!isMap(value) || !Object.hasOwn(FIELDS, pattern)) return value
  const own = Object.entries(value)
    .filter(([name]) => !name.startsWith('x-') && !GIVEN.has(name))
    .map(([name, inner]) => convertField(name, convert(inner, pattern === '' ? name : `${pattern}.${name}`)))
  return convertMap(Object.fromEntries(own), pattern)
}

const convertField = (name: string, value: unknown): readonly [string, unknown] => {
  if (!Object.hasOwn(FILE_NAMES, name)) return [name, value]
  return [FILE_NAMES[name]!, typeof value === 'number' ? formatAmount(name, value) : value]
}

const formatAmount = (name: string, value: number): string | number => {
  if (name === 'cpuMillis') return `${value}m`
  if (name.endsWith('Percent')) return `${value}%`
  if (name === 'memoryBytes') return value % MEBIBYTE === 0 ? `${value / MEBIBYTE}Mi` : value
  if (!name.endsWith('Ms') && !name.endsWith('MsMax')) return value
  return value % 1000 === 0 ? `${value / 1000}s` : `${value}ms`
}

const CHECK = /^pod\.containers\.\*\.(?:health|extraHealth\.\*|readiness|startup)$/
const CONDITION = /^place\.(?:constraints|anyOf\.\*|podAffinity\.\*\.selector)\.\*$/
const HOOK = /^pod\.containers\.\*\.hooks\.\w+$/

const convertMap = (map: Fields, pattern: string): Fields => {
  if ('type' in map && CHECK.test(pattern)) return convertCheck(map)
  if (pattern === 'sites.*') return withRuleFields(map)
  if (HOOK.test(pattern)) return convertHook(map)
  if ('source' in map && pattern === 'pod.containers.*.mounts.*') return convertMount(map)
  if ('attribute' in map && CONDITION.test(pattern)) return convertConstraint(map)
  if (isMap(map.socketFiles) && pattern === 'pod.containers.*')
    return { ...map, socketFiles: convertSockets(map.socketFiles) }
  return pattern === 'place.podAffinity.*' ? hardToSoft(map) : map
}

const convertCheck = ({ type, path, port, command, tls, headers, service, ...timing }: Fields): Fields => {
  switch (type) {
    case 'http':
      return { ...timing, http: omitUndefined({ path, port, tls, headers }) }
    case 'tcp':
      return { ...timing, tcp: port }
    case 'exec':
      return { ...timing, exec: command }
    case 'grpc':
      return { ...timing, grpc: omitUndefined({ port, service }) }
    default:
      return { ...timing, type }
  }
}

const convertHook = ({ command, port, path, ...rest }: Fields): Fields => {
  if (command !== undefined) return { ...rest, exec: command }
  return path === undefined
    ? omitUndefined({ ...rest, port })
    : { ...rest, http: omitUndefined({ path, port }) }
}

const convertMount = ({ source, ...rest }: Fields): Fields =>
  isMap(source) ? { ...rest, ...convertSource(source) } : { ...rest, source }

const formatMode = (mode: unknown): unknown =>
  typeof mode === 'number' ? `0${mode.toString(8).padStart(3, '0')}` : mode

const convertSockets = (files: Fields): Fields =>
  Object.fromEntries(
    Object.entries(files).map(([path, file]) => {
      if (!isMap(file)) return [path, file]
      const { mode, directoryMode, ...rest } = file
      const permissions = { mode: formatMode(mode), directoryMode: formatMode(directoryMode) }
      return [path, { ...rest, ...omitUndefined(permissions) }]
    }),
  )

const convertSource = (source: Fields): Fields => {
  const named = Object.entries(source).map(([name, value]) => convertField(name, value))
  const { mode, projected, ...fields } = Object.fromEntries(named) as Fields
  return {
    ...fields,
    ...omitUndefined({ mode: formatMode(mode) }),
    ...omitUndefined({
      projected: Array.isArray(projected)
        ? projected.map(one => (isMap(one) ? convertSource(one) : one))
        : projected,
    }),
  }
}

const SIGNS: Readonly<Record<ConstraintOperator, string>> = {
  '==': '==',
  '!=': '!=',
  in: ' in ',
  notin: ' notin ',
  exists: ' exists',
  regex: ' =~ ',
  '>': ' > ',
  '<': ' < ',
}

const hardToSoft = ({ hard, ...rest }: Fields): Fields =>
  hard === undefined ? rest : { ...rest, soft: hard !== true }

const convertConstraint = ({ attribute, operator, values, ...rest }: Fields): Fields => {
  const sign = SIGNS[operator as ConstraintOperator] ?? ` ${String(operator)} `
  const match = `${String(attribute)}${sign}${Array.isArray(values) ? values.join(',') : ''}`
  return { ...hardToSoft(rest), match }
}
