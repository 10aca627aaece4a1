/** Summarizes the status of a pod or workload in one word. */
import type { PodView, WorkloadView } from '../../../node/dialects/native/schema/api.ts'
import { podHealth, podState } from '../../output/pod-state.ts'

/** Returns the health of a running pod if it has a health status, and otherwise the pod's state. */
export const podCondition = (pod: PodView): string => {
  const [state, health] = [podState(pod), podHealth(pod)]
  return state === 'running' && health !== null ? health : state
}

export const workloadCondition = (workload: WorkloadView): string => {
  const { batch, template, stopped, isAsleep, healthy, wanted, failing = 0, failed } = workload
  if (template) return template.state
  if (batch && batch.state !== 'running') return batch.state
  if (stopped) return 'stopped'
  if (isAsleep) return 'asleep'
  if (failed > 0 || failing > 0) return 'failed'
  return healthy >= wanted ? 'healthy' : 'starting'
}
