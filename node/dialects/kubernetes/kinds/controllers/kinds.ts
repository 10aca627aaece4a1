/** All kinds that are workloads, and their revisions. */
import type { KindFactory } from '../../core/kind.ts'
import { CONTROLLERS } from './all.ts'
import { revisionKinds } from './controller-revisions.ts'
import { replicaSetKind } from './replicasets/all-sets.ts'
import { REPLICA_SET } from './replicasets/kind.ts'
import { workloadKind } from './workload-kind.ts'

export const controllerKinds: KindFactory = deps => [
  ...CONTROLLERS.map(one => (one === REPLICA_SET ? replicaSetKind(deps) : workloadKind(deps, one))),
  ...revisionKinds(deps),
]
