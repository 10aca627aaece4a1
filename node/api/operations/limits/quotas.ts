/** Rejects workloads whose pods would exceed a quota of their namespace. The error messages are those of Kubernetes. */
import {
  type ContainerSpec,
  inNamespace,
  type Labels,
  type Manifest,
  namespaceOf,
  type Quota,
  type Resources,
  type State,
  sameTemplate,
  type Workload,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { Failure, invalidField } from '../../../diagnostics/errors.ts'
import { parseQuantity } from '../../manifests/kubernetes-quantity.ts'
import { isOwn } from '../../requests/access.ts'
import { OPERATOR, type OperationDeps, operation, VIEWER } from '../operation.ts'
import { objectOperations, putStored } from '../store/objects.ts'
import { type Amounts, type NamedQuota, QUOTA_KIND, quotasOf } from './documents.ts'
import {
  type Desired,
  formatAmount,
  limitsOf,
  parseAmount,
  type Usage,
  usageOf,
  usageOfNamespace,
} from './usage.ts'

const isBestEffort = ({ pod }: WorkloadSpec): boolean =>
  [limitsOf(pod), ...pod.containers.map(({ resources }) => resources)].every(
    ({ cpuMillis, memoryBytes }) => cpuMillis === 0 && memoryBytes === 0,
  )

const hasDeadline = ({ activeDeadlineMs, pod }: WorkloadSpec): boolean =>
  (activeDeadlineMs ?? pod.activeDeadlineMs) !== undefined

const SCOPES: Readonly<Record<string, (spec: WorkloadSpec) => boolean>> = {
  BestEffort: isBestEffort,
  NotBestEffort: spec => !isBestEffort(spec),
  Terminating: hasDeadline,
  NotTerminating: spec => !hasDeadline(spec),
}

export const isKnownScope = (scope: string): boolean => Object.hasOwn(SCOPES, scope)

/** Whether the quota's scopes match the workload. A quota with an unknown scope matches no pods. */
const isWithin = ({ scopes }: Quota, spec: WorkloadSpec): boolean =>
  scopes.every(scope => SCOPES[scope]?.(spec) === true)

/** Returns how much of a quota the namespace's workloads use. */
export const usedOf = (state: State, namespace: string, quota: Quota): Usage =>
  usageOfNamespace(state, namespace, ({ spec }) => isWithin(quota, spec))

const specified = (container: ContainerSpec): Readonly<Record<string, number>> => {
  const { resources } = container
  const limits: Resources = { ...resources, ...container.limits }
  return {
    cpu: resources.cpuMillis,
    'requests.cpu': resources.cpuMillis,
    'limits.cpu': limits.cpuMillis,
    memory: resources.memoryBytes,
    'requests.memory': resources.memoryBytes,
    'limits.memory': limits.memoryBytes,
  }
}

/**
 * Lists the limited resources that some container does not specify, as in
 * `limits.cpu for: main,side; memory for: main`. Usage cannot be summed without them.
 */
const unspecified = (hard: Amounts, { containers }: WorkloadSpec['pod']): string =>
  Object.keys(hard)
    .toSorted()
    .flatMap(name => {
      const missing = containers.filter(container => specified(container)[name] === 0)
      const names = missing.map(container => container.name).toSorted()
      return names.length === 0 ? [] : [`${name} for: ${names.join(',')}`]
    })
    .join('; ')

/** Formats sorted pairs, as in `pods=3,requests.cpu=500m`. */
export const formatPairs = (names: readonly string[], format: (name: string) => string): string =>
  names
    .toSorted()
    .map(name => `${name}=${format(name)}`)
    .join(',')

/** Returns the error message if the request exceeds the quota, and otherwise null. */
export const formatExceeded = (
  { name: quota, hard }: NamedQuota,
  used: Usage,
  requested: Usage,
): string | null => {
  const over = Object.keys(hard).filter(name => {
    const more = requested[name] ?? 0
    return more > 0 && (used[name] ?? 0) + more > parseAmount(name, hard[name]!)
  })
  if (over.length === 0) return null
  const format = (usage: Usage) => formatPairs(over, name => formatAmount(name, usage[name] ?? 0))
  const limited = formatPairs(over, name => hard[name]!)
  return `exceeded quota: ${quota}, requested: ${format(requested)}, used: ${format(used)}, limited: ${limited}`
}

const quotaError = (quota: string, message: string): Failure =>
  new Failure('E_FORBIDDEN', {
    message,
    try: 'smaller or fewer pods, or a larger quota',
    facts: { limit: quota },
  })

/** `before` is null for a new workload. Throws E_FORBIDDEN. */
export const checkQuotas = (state: State, before: Workload | null, desired: Desired): void => {
  const { spec } = desired
  const namespace = namespaceOf(spec.name)
  const quotas = quotasOf(state, namespace).filter(quota => isWithin(quota, spec))
  if (quotas.length === 0) return
  const next = usageOf(state, desired)
  /** Returns the increase over `old`, the usage that is already counted. */
  const moreThan = (old: Usage): Usage => {
    const more = Object.entries(next).map(([name, amount]) => [name, amount - (old[name] ?? 0)] as const)
    return Object.fromEntries(more.filter(([, amount]) => amount > 0))
  }
  const own = before === null ? {} : usageOf(state, before)
  const isSame = before !== null && sameTemplate(before.spec.pod, spec.pod)
  if (next.pods === 0 || (isSame && moreThan(own).pods === undefined)) return
  for (const quota of quotas) {
    const missing = unspecified(quota.hard, spec.pod)
    if (missing !== '') throw quotaError(quota.name, `failed quota: ${quota.name}: must specify ${missing}`)
    const requested = moreThan(before !== null && isWithin(quota, before.spec) ? own : {})
    const exceeded = formatExceeded(quota, usedOf(state, namespace, quota), requested)
    if (exceeded !== null) throw quotaError(quota.name, exceeded)
  }
}

type QuotaInput = {
  /** The name, including its namespace. */
  readonly name: string
  readonly quota: Quota
  readonly labels: Labels
  /** An optimistic lock, used as the command's `checkIndex`. 0 requires a new quota. */
  readonly lock: number | null
  /** The client's original document, if it has one. */
  readonly manifest?: Manifest
}

export const quotaOperations = (deps: OperationDeps) => ({
  /** Lists the quotas that the caller may see, with their usage. */
  list: operation('list quotas', VIEWER, ({ caller }): readonly (NamedQuota & { readonly used: Usage })[] => {
    const state = deps.gateway.state()
    const own = QUOTA_KIND.list(state)
      .map(({ spec }) => spec.name)
      .filter(name => isOwn(name, caller))
    return [...new Set(own.map(namespaceOf))].flatMap(namespace =>
      quotasOf(state, namespace).map(quota => ({
        ...quota,
        name: inNamespace(namespace, quota.name),
        used: usedOf(state, namespace, quota),
      })),
    )
  }),
  put: operation('change quotas', OPERATOR, async (call, input: QuotaInput) => {
    for (const [name, text] of Object.entries(input.quota.hard))
      if (parseQuantity(text) === null)
        throw invalidField(name, `"${text}" is not a valid quantity of ${name}`)
    return putStored(deps, call, { ...input, kind: QUOTA_KIND.name })
  }),
  remove: operation('remove quotas', OPERATOR, (call, { name }: { readonly name: string }) =>
    objectOperations(deps).remove.run(call, { kind: QUOTA_KIND.name, name }),
  ),
})
