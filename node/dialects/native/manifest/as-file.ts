/** A workload as people and programs hand it in, in the one form that is checked: that of a workload file. */
import type { ConstraintOperator, PodTemplate } from '../../../../scheduler/index.ts'
import { isMap, omitUndefined } from '../../../api/manifests/json.ts'
import { FIELDS } from '../workload-fields.ts'
import { withRuleFields } from './site-rule-forms.ts'

const MEBIBYTE = 2 ** 20

type Fields = Readonly<Record<string, unknown>>

/** Fields that a spec names with their unit and a file without; a spec is what the API answers. */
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

/** The API sets them by the permissions of the caller. */
export const GIVEN: ReadonlySet<string> = new Set<keyof PodTemplate>(['mayReachNode'])

/**
 * Leaves out what the API gives, and what begins with `x-`, where files keep parts of their own. Gives the fields of a spec the names and
 * units that a file has. All else stays as it is, right or wrong.
 */
export const asFile = (value: unknown): unknown => formOf(value, '')

const formOf = (value: unknown, pattern: string): unknown => {
  if (Array.isArray(value)) return value.map(item => formOf(item, `${pattern}.*`))
  if (isMap(value) && pattern === 'pod.containers.*.extraHealth')
    return Object.fromEntries(
      Object.entries(value).map(([name, check]) => [name, formOf(check, `${pattern}.*`)]),
    )
  if (!isMap(value) || !Object.hasOwn(FIELDS, pattern)) return value
  const own = Object.entries(value)
    .filter(([name]) => !name.startsWith('x-') && !GIVEN.has(name))
    .map(([name, inner]) => fieldOf(name, formOf(inner, pattern === '' ? name : `${pattern}.${name}`)))
  return mapOf(Object.fromEntries(own), pattern)
}

const fieldOf = (name: string, value: unknown): readonly [string, unknown] => {
  if (!Object.hasOwn(FILE_NAMES, name)) return [name, value]
  return [FILE_NAMES[name]!, typeof value === 'number' ? amountOf(name, value) : value]
}

const amountOf = (name: string, value: number): string | number => {
  if (name === 'cpuMillis') return `${value}m`
  if (name.endsWith('Percent')) return `${value}%`
  if (name === 'memoryBytes') return value % MEBIBYTE === 0 ? `${value / MEBIBYTE}Mi` : value
  if (!name.endsWith('Ms') && !name.endsWith('MsMax')) return value
  return value % 1000 === 0 ? `${value / 1000}s` : `${value}ms`
}

const CHECK = /^pod\.containers\.\*\.(?:health|extraHealth\.\*|readiness|startup)$/
const CONDITION = /^place\.(?:constraints|anyOf\.\*|podAffinity\.\*\.selector)\.\*$/
const HOOK = /^pod\.containers\.\*\.hooks\.\w+$/

const mapOf = (map: Fields, pattern: string): Fields => {
  if ('type' in map && CHECK.test(pattern)) return checkOf(map)
  if (pattern === 'sites.*') return withRuleFields(map)
  if (HOOK.test(pattern)) return hookOf(map)
  if ('source' in map && pattern === 'pod.containers.*.mounts.*') return mountOf(map)
  if ('attribute' in map && CONDITION.test(pattern)) return constraintOf(map)
  if (isMap(map.socketFiles) && pattern === 'pod.containers.*')
    return { ...map, socketFiles: socketFilesOf(map.socketFiles) }
  return pattern === 'place.podAffinity.*' ? softOf(map) : map
}

const checkOf = ({ type, path, port, command, tls, headers, service, ...timing }: Fields): Fields => {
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

const hookOf = ({ command, port, path, ...rest }: Fields): Fields => {
  if (command !== undefined) return { ...rest, exec: command }
  return path === undefined
    ? omitUndefined({ ...rest, port })
    : { ...rest, http: omitUndefined({ path, port }) }
}

const mountOf = ({ source, ...rest }: Fields): Fields =>
  isMap(source) ? { ...rest, ...sourceOf(source) } : { ...rest, source }

const permissionsOf = (mode: unknown): unknown =>
  typeof mode === 'number' ? `0${mode.toString(8).padStart(3, '0')}` : mode

const socketFilesOf = (files: Fields): Fields =>
  Object.fromEntries(
    Object.entries(files).map(([path, file]) => {
      if (!isMap(file)) return [path, file]
      const { mode, directoryMode, ...rest } = file
      const permissions = { mode: permissionsOf(mode), directoryMode: permissionsOf(directoryMode) }
      return [path, { ...rest, ...omitUndefined(permissions) }]
    }),
  )

const sourceOf = (source: Fields): Fields => {
  const named = Object.entries(source).map(([name, value]) => fieldOf(name, value))
  const { mode, projected, ...fields } = Object.fromEntries(named) as Fields
  return {
    ...fields,
    ...omitUndefined({ mode: permissionsOf(mode) }),
    ...omitUndefined({
      projected: Array.isArray(projected)
        ? projected.map(one => (isMap(one) ? sourceOf(one) : one))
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

const softOf = ({ hard, ...rest }: Fields): Fields =>
  hard === undefined ? rest : { ...rest, soft: hard !== true }

const constraintOf = ({ attribute, operator, values, ...rest }: Fields): Fields => {
  const sign = SIGNS[operator as ConstraintOperator] ?? ` ${String(operator)} `
  const match = `${String(attribute)}${sign}${Array.isArray(values) ? values.join(',') : ''}`
  return { ...softOf(rest), match }
}
