/** When a service has ended for good, so that it may be removed (`ttlAfterEndMs`, `docker run --rm`, `kubectl delete pod`). */
import { isEnded } from '../../model/lifecycle.ts'
import { isWantedSlot } from '../../model/slots.ts'
import type { Workload } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { podsOfWorkload } from '../../state/tables.ts'
import { nextStartOf } from './next-start.ts'
import { groupBySlot, viewSlot } from './slot-view.ts'

/** When its last pod ended, if no other is due. Null: it has not ended, or never started. */
export const endOfKeptMs = (state: State, workload: Workload): number | null => {
  const { spec, stopped, createdIndex, isAsleep } = workload
  // Without kept containers, only a client ends a service.
  if (isAsleep || !(spec.pod.keepContainers || stopped)) return null
  // Pods of an earlier workload with this name may still be stopping.
  const pods = podsOfWorkload(state, spec.name).filter(pod => pod.createdIndex > createdIndex)
  if (pods.length === 0 || pods.some(pod => !isEnded(pod.state))) return null
  const bySlot = [...groupBySlot(pods)].filter(([slot]) => isWantedSlot(workload, slot))
  const isOver = bySlot.every(([slot, own]) => {
    const view = viewSlot(state, workload, { slot, pin: null, pods: own })
    return nextStartOf(state, view.version, view, 0).type === 'done'
  })
  const isWhole = bySlot.length === spec.count && isOver
  return stopped || isWhole ? Math.max(...pods.map(({ stateChangedAtMs }) => stateChangedAtMs)) : null
}
