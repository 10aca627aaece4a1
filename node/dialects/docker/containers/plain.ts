/**
 * Plain containers, as `docker create` makes them: each is a workload whose containers outlive its pods. So one container goes through
 * several pods, and has none before its first start. Pure.
 */
import type { NodeId, Pod, PodId, Workload } from '../../../../scheduler/index.ts'

export const isPlain = ({ spec }: Pick<Workload, 'spec'>): boolean => spec.pod.keepContainers === true

/** Clients steer it as one container: a plain one, or the only pod of a service. */
export const isSingle = (workload: Pick<Workload, 'spec'>): boolean =>
  workload.spec.count <= 1 && (isPlain(workload) || workload.spec.kind === 'service')

const NO_POD = '' as PodId
const NO_NODE = '' as NodeId

/** In place of the pod that the container has not had yet. */
export const awaitedPod = ({
  spec,
  generation,
  pending,
  createdIndex,
  modifiedIndex,
  createdAtMs = 0,
}: Workload): Pod => ({
  id: NO_POD,
  workload: spec.name,
  slot: 1,
  generation,
  node: NO_NODE,
  desired: 'running',
  state: 'assigned',
  health: 'unknown',
  restarts: 0,
  reason: pending[0]?.reason ?? null,
  ports: [],
  resources: { cpuMillis: 0, memoryBytes: 0 },
  containers: [],
  decision: { strategy: '', index: 0, atMs: 0, cause: '', candidates: [], consideredCount: 0 },
  createdIndex,
  modifiedIndex,
  createdAtMs,
  stateChangedAtMs: createdAtMs,
})

/** Whether a pod exists that has the container: then some node can tell of it. */
export const hasPod = ({ pod }: { readonly pod: Pod }): boolean => pod.id !== NO_POD
