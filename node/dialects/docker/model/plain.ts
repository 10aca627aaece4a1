/**
 * Plain containers, which `docker create` creates. Each is a workload whose container outlives its pods: the container
 * has no pod before its first start, and gets a new pod for each start. Pure.
 */
import type { NodeId, Pod, PodId, Workload } from '../../../../scheduler/index.ts'

export const isPlain = ({ spec }: Pick<Workload, 'spec'>): boolean => spec.pod.keepContainers === true

/** Whether clients control the workload as one container: a plain container, or a service with at most one replica. */
export const isSingle = (workload: Pick<Workload, 'spec'>): boolean =>
  workload.spec.count <= 1 && (isPlain(workload) || workload.spec.kind === 'service')

const NO_POD = '' as PodId
const NO_NODE = '' as NodeId

/** Returns a placeholder pod for a container that has never been started. */
export const placeholderPod = ({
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

/** Whether the container has a real pod, so that a node can report on it. */
export const hasPod = ({ pod }: { readonly pod: Pod }): boolean => pod.id !== NO_POD
