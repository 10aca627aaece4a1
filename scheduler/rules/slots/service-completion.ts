/**
 * Decides when a service has permanently finished, so that it may be removed (`ttlAfterEndMs`, `docker run --rm`,
 * `kubectl delete pod`).
 */
import { isEnded } from '../../model/lifecycle.ts'
import { isDesiredSlot } from '../../model/slots.ts'
import type { Workload } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { podsOfWorkload } from '../../state/tables.ts'
import { nextStartOf } from './next-start.ts'
import { groupBySlot, viewSlot } from './slot-view.ts'

/**
 * Returns when the service's last pod stopped, provided that no other pod will start. Null if the service has not
 * finished or never started.
 */
export const endOfKeptMs = (state: State, workload: Workload): number | null => {
  const { spec, stopped, createdIndex, isAsleep } = workload
  // Without `keepContainers`, a service finishes only when a client stops it.
  if (isAsleep || !(spec.pod.keepContainers || stopped)) return null
  // Pods of an earlier workload with this name may still be stopping.
  const pods = podsOfWorkload(state, spec.name).filter(pod => pod.createdIndex > createdIndex)
  if (pods.length === 0 || pods.some(pod => !isEnded(pod.state))) return null
  const bySlot = [...groupBySlot(pods)].filter(([slot]) => isDesiredSlot(workload, slot))
  const isOver = bySlot.every(([slot, own]) => {
    const view = viewSlot(state, workload, { slot, pin: null, pods: own })
    return nextStartOf(state, view.version, view, 0).type === 'done'
  })
  const isComplete = bySlot.length === spec.count && isOver
  return stopped || isComplete ? Math.max(...pods.map(({ stateChangedAtMs }) => stateChangedAtMs)) : null
}
