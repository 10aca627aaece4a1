/**
 * Applies LimitRanges: defaults and bounds for the requests and limits of single pods and containers. The error
 * messages are those of Kubernetes.
 */
import {
  type ContainerSpec,
  namespaceOf,
  type Resources,
  resourceRequestsOf,
  type State,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { type Amounts, type LimitItem, limitItemsOf } from './documents.ts'
import { formatAmount, limitsOf, parseAmount } from './usage.ts'

/** A value of 0 means unspecified. */
type Bounds = { readonly requests: Resources; readonly limits: Resources }

const KEYS = { cpu: 'cpuMillis', memory: 'memoryBytes' } as const
type Name = keyof typeof KEYS

/** Returns which of cpu and memory are in `amounts`. Tutti's nodes have no other resources. */
const namesIn = (amounts: Amounts): readonly Name[] =>
  (Object.keys(KEYS) as Name[]).filter(name => Object.hasOwn(amounts, name))

const boundsOf = ({ resources, limits }: ContainerSpec): Bounds => ({
  requests: resources,
  limits: { ...resources, ...limits },
})

const withBounds = (container: ContainerSpec, { requests, limits }: Bounds): ContainerSpec => {
  const { limits: _, ...rest } = container
  const own = Object.values(KEYS).filter(key => limits[key] !== requests[key])
  const most = Object.fromEntries(own.map(key => [key, limits[key]]))
  return { ...rest, resources: requests, ...(own.length > 0 ? { limits: most } : {}) }
}

/** Fills in the requests and limits that the container does not specify. */
const withDefaults = (container: ContainerSpec, { default: most = {}, defaultRequest = {} }: LimitItem) => {
  const { requests, limits } = boundsOf(container)
  const filled = (current: Resources, defaults: Amounts): Resources => {
    const missing = namesIn(defaults).filter(name => current[KEYS[name]] === 0)
    const values = missing.map(name => [KEYS[name], Math.ceil(parseAmount(name, defaults[name]!))])
    return { ...current, ...Object.fromEntries(values) }
  }
  return withBounds(container, { requests: filled(requests, defaultRequest), limits: filled(limits, most) })
}

const belowMin = (type: string, name: Name, min: string, { requests, limits }: Bounds): string | null => {
  const [request, limit, bound] = [requests[KEYS[name]], limits[KEYS[name]], parseAmount(name, min)]
  const start = `minimum ${name} usage per ${type} is ${min}`
  if (request === 0) return `${start}.  No request is specified`
  if (request < bound) return `${start}, but request is ${formatAmount(name, request)}`
  return limit > 0 && limit < bound ? `${start}, but limit is ${formatAmount(name, limit)}` : null
}

const aboveMax = (type: string, name: Name, most: string, { requests, limits }: Bounds): string | null => {
  const [request, limit, bound] = [requests[KEYS[name]], limits[KEYS[name]], parseAmount(name, most)]
  const start = `maximum ${name} usage per ${type} is ${most}`
  if (limit === 0) return `${start}.  No limit is specified`
  if (limit > bound) return `${start}, but limit is ${formatAmount(name, limit)}`
  return request > bound ? `${start}, but request is ${formatAmount(name, request)}` : null
}

const aboveRatio = (type: string, name: Name, most: string, { requests, limits }: Bounds): string | null => {
  const [request, limit] = [requests[KEYS[name]], limits[KEYS[name]]]
  const start = `${name} max limit to request ratio per ${type} is ${most}`
  if (request === 0) return `${start}, but no request is specified or request is 0`
  if (limit === 0) return `${start}, but no limit is specified or limit is 0`
  const ratio = limit / request
  return ratio > parseAmount('ratio', most) ? `${start}, but provided ratio is ${ratio.toFixed(6)}` : null
}

const problemsOf = (item: LimitItem, bounds: Bounds): readonly string[] => {
  const { type, min = {}, max = {}, maxLimitRequestRatio: ratio = {} } = item
  const problems = [
    ...namesIn(min).map(name => belowMin(type, name, min[name]!, bounds)),
    ...namesIn(max).map(name => aboveMax(type, name, max[name]!, bounds)),
    ...namesIn(ratio).map(name => aboveRatio(type, name, ratio[name]!, bounds)),
  ]
  return problems.filter(problem => problem !== null)
}

/** Checks the LimitRanges, and returns the spec with their defaults. Throws E_FORBIDDEN. */
export const withinRanges = (state: State, spec: WorkloadSpec): WorkloadSpec => {
  const items = limitItemsOf(state, namespaceOf(spec.name))
  if (items.length === 0) return spec
  const ofContainers = items.filter(({ type }) => type === 'Container')
  const containers = spec.pod.containers.map(container => ofContainers.reduce(withDefaults, container))
  const pod = { ...spec.pod, containers }
  const whole: Bounds = { requests: resourceRequestsOf(pod), limits: limitsOf(pod) }
  const problems = items.flatMap(item => {
    if (item.type === 'Pod') return problemsOf(item, whole)
    return item.type === 'Container' ? containers.flatMap(each => problemsOf(item, boundsOf(each))) : []
  })
  if (problems.length === 0) return { ...spec, pod }
  const different = [...new Set(problems)]
  const message = different.length === 1 ? different[0]! : `[${different.join(', ')}]`
  throw new Failure('E_FORBIDDEN', {
    message,
    try: 'other amounts of cpu and memory',
    facts: { limit: 'range' },
  })
}
