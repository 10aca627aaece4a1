/** Kinds about the cluster as a whole, and about what its namespaces may do. */
import { serviceAccountKind } from '../access/service-accounts.ts'
import type { KubernetesDeps } from '../deps.ts'
import type { Kind } from '../kind.ts'
import { quotaKind } from '../limits/quotas.ts'
import { rangeKind } from '../limits/ranges.ts'
import { budgetKind } from './budgets.ts'
import { eventsV1 } from './events/events-v1.ts'
import { eventKind } from './events/kind.ts'
import { namespaceKind } from './namespaces.ts'
import { nodeKind } from './nodes/kind.ts'

/** `all`: every kind of the API, once they are made. */
export const clusterKinds = (deps: KubernetesDeps, all: () => readonly Kind[]): readonly Kind[] => {
  const events = eventKind(deps)
  return [
    namespaceKind(deps),
    nodeKind(deps),
    serviceAccountKind(deps),
    budgetKind(deps),
    quotaKind(deps, all),
    rangeKind(deps),
    events,
    eventsV1(events),
  ]
}
