/** Lists the kinds that describe the cluster, and those that constrain its namespaces. */

import type { Kind, KubernetesDeps } from '../core/kind.ts'
import { budgetKind } from './cluster/budgets.ts'
import { namespaceKind } from './cluster/namespaces.ts'
import { nodeKind } from './cluster/nodes/kind.ts'
import { eventsV1 } from './events/events-v1.ts'
import { eventKind } from './events/kind.ts'
import { quotaKind } from './limits/quotas.ts'
import { rangeKind } from './limits/ranges.ts'
import { serviceAccountKind } from './rbac/service-accounts.ts'

/** `all` returns every kind of the API. It may be called only after all kinds are created. */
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
