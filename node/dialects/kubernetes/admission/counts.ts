/** How many objects of each kind a quota allows. Pods, cpu and memory are checked for every client (operations/limits/). */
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

/** What one object takes of a quota. */
const usageOf = (kind: KindNames, { spec }: KubernetesObject): Usage => {
  const { type, resources } = (spec ?? {}) as JsonMap
  const own: Record<string, number> = { [`count/${resourceName(kind)}`]: 1 }
  if (kind.group !== '') return own
  own[kind.plural] = 1
  if (kind.plural === 'services') for (const name of SERVICE_TYPES[String(type)] ?? []) own[name] = 1
  if (kind.plural === 'persistentvolumeclaims') {
    const { storage = '0' } = ((resources as JsonMap | undefined)?.requests ?? {}) as { storage?: string }
    own['requests.storage'] = parseAmount('requests.storage', storage)
  }
  return own
}

/** The plural of the kind that a resource of a quota counts. */
const countedBy = (name: string): string => {
  if (name === 'requests.storage') return 'persistentvolumeclaims'
  return name.startsWith('count/') ? name.slice('count/'.length) : name.split('.')[0]!
}

/** What the objects of a namespace take, of the kinds that the quota names. */
export const countsOf = (state: State, kinds: readonly Kind[], namespace: string, { hard }: Quota): Usage => {
  const counted = new Set(Object.keys(hard).map(countedBy))
  const total: Record<string, number> = {}
  const seen = new Set<string>()
  for (const kind of kinds) {
    const resource = resourceName(kind)
    // Pods are counted with their workloads. Some kinds have several versions.
    if (!kind.isNamespaced || !counted.has(resource) || resource === 'pods' || seen.has(resource)) continue
    seen.add(resource)
    for (const object of kind.list(state, namespace))
      for (const [name, amount] of Object.entries(usageOf(kind, object)))
        total[name] = (total[name] ?? 0) + amount
  }
  return total
}

/** `before`: null for a new object. Throws 403. */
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
