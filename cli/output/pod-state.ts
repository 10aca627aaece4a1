/** Predicates on pods, for the commands that follow a rollout. */
import type { PodView, WorkloadView } from '../../node/dialects/native/schema/api.ts'

export { ENDED } from '../../node/dialects/native/schema/conditions.ts'

/**
 * Whether the pod matches the desired spec and will not be replaced. Nodes of the previous version do not send
 * `isAsWanted`, so the generations are compared instead.
 */
export const isUpToDate = (pod: PodView, { generation }: Pick<WorkloadView, 'generation'>): boolean =>
  pod.isAsWanted ?? pod.generation === generation
