/**
 * ResourceQuota admission for object counts and storage requests. Quotas on pods, CPU and memory apply to every API,
 * and are enforced in operations/limits/.
 */
import type { Quota, State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { quotasOf } from '../../../api/operations/limits/documents.ts'
import { formatExceeded } from '../../../api/operations/limits/quotas.ts'
import { parseAmount, type Usage } from '../../../api/operations/limits/usage.ts'
import { forbidden } from '../core/errors.ts'
import { type Kind, type KindNames, resourceName } from '../core/kind.ts'
import type { KubernetesObject } from '../core/object.ts'

const SERVICE_TYPES: Readonly<Record<string, readonly string[]>> = {
  NodePort: ['services.nodeports'],
  LoadBalancer: ['services.nodeports', 'services.loadbalancers'],
}

/** The quota usage of one object, by quota resource name. */
const usageOf = (kind: KindNames, { spec }: KubernetesObject): Usage => {
  const { type, resources } = (spec ?? {}) as JsonMap
  const usage: Record<string, number> = { [`count/${resourceName(kind)}`]: 1 }
  if (kind.group !== '') return usage
  usage[kind.plural] = 1
  if (kind.plural === 'services') for (const name of SERVICE_TYPES[String(type)] ?? []) usage[name] = 1
  if (kind.plural === 'persistentvolumeclaims') {
    const { storage = '0' } = ((resources as JsonMap | undefined)?.requests ?? {}) as { storage?: string }
    usage['requests.storage'] = parseAmount('requests.storage', storage)
  }
  return usage
}

/** Maps a quota resource name, such as `services.nodeports`, to the plural of the kind that it counts. */
const countedBy = (name: string): string => {
  if (name === 'requests.storage') return 'persistentvolumeclaims'
  return name.startsWith('count/') ? name.slice('count/'.length) : name.split('.')[0]!
}

/** Sums the quota usage of a namespace's objects. Scans only the kinds that the quota limits. */
export const countsOf = (state: State, kinds: readonly Kind[], namespace: string, { hard }: Quota): Usage => {
  const counted = new Set(Object.keys(hard).map(countedBy))
  const total: Record<string, number> = {}
  const seen = new Set<string>()
  for (const kind of kinds) {
    const resource = resourceName(kind)
    // Pods are counted through their workloads. A kind that is served in several API versions is counted once.
    if (!kind.isNamespaced || !counted.has(resource) || resource === 'pods' || seen.has(resource)) continue
    seen.add(resource)
    for (const object of kind.list(state, namespace))
      for (const [name, amount] of Object.entries(usageOf(kind, object)))
        total[name] = (total[name] ?? 0) + amount
  }
  return total
}

/** Throws 403 if the write would exceed a quota. `before` is null for a new object. */
export const checkCounts = (
  state: State,
  kinds: readonly Kind[],
  kind: KindNames,
  { before, after }: { readonly before: KubernetesObject | null; readonly after: KubernetesObject },
): void => {
  const { name, namespace } = after.metadata
  if (namespace === undefined || resourceName(kind) === 'pods') return
  const old = before === null ? {} : usageOf(kind, before)
  const changes = Object.entries(usageOf(kind, after)).map(
    ([key, amount]) => [key, amount - (old[key] ?? 0)] as const,
  )
  const requested: Usage = Object.fromEntries(changes.filter(([, amount]) => amount > 0))
  if (Object.keys(requested).length === 0) return
  for (const quota of quotasOf(state, namespace)) {
    const exceeded = formatExceeded(quota, countsOf(state, kinds, namespace, quota), requested)
    if (exceeded !== null) throw forbidden(kind, name, exceeded)
  }
}
