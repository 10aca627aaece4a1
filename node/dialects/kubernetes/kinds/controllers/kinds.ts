/**
 * Entry point of the controller kinds (Deployment, StatefulSet, Job, …) and ControllerRevisions. Tutti runs no
 * Kubernetes controllers. A write translates the object to a native workload, which Tutti's scheduler reconciles, and
 * stores the manifest with it. A read renders the object from the workload and its manifest, so workloads that other
 * APIs created or changed are visible too. The ReplicaSets of a Deployment and ControllerRevisions are derived from the
 * workload's version history, and are never stored.
 */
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
