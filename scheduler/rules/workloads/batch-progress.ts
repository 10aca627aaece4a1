/** How far the slots of a batch are: succeeded, failed for good, or neither. */
import { isEnded } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import { wantedSlots } from '../../model/slots.ts'
import type { Workload } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { ENDED_KEPT_PER_SLOT, podsOfWorkload } from '../../state/tables.ts'
import { isOneOff } from './one-off.ts'

/**
 * The result of a slot without a live pod; null: it is tried again. Each start of a container counts as an attempt, also inside a pod.
 * The number of kept pods is a limit, too. `tried`: its ended pods of the present generation.
 */
export const resultOfSlot = (workload: Workload, tried: readonly Pod[]): 'succeeded' | 'failed' | null => {
  if (tried.some(pod => pod.state === 'succeeded')) return 'succeeded'
  const failed = failuresIn(workload, tried)
  const { policy, attemptsMax } = workload.spec.restart
  if (failed.length === 0) return null
  if (policy === 'never') return 'failed'
  if (attemptsMax === null) return null
  return attemptsOf(failed) > attemptsMax || failed.length >= ENDED_KEPT_PER_SLOT ? 'failed' : null
}

/** `pods`: those of the slot, of the present generation. A live pod may still succeed. */
export const hasResult = (workload: Workload, pods: readonly Pod[]): boolean => {
  const result = resultOfSlot(workload, pods)
  return result === 'succeeded' || (result === 'failed' && pods.every(pod => isEnded(pod.state)))
}

/** A one-off command has also failed when its pod was lost or stopped. */
const failuresIn = ({ spec }: Workload, pods: readonly Pod[]): readonly Pod[] =>
  pods.filter(({ state }) => state === 'failed' || (isEnded(state) && isOneOff(spec.pod)))

const attemptsOf = (failed: readonly Pod[]): number => failed.reduce((sum, pod) => sum + pod.restarts + 1, 0)

export type FailedSlot = { readonly slot: number; readonly attempts: number; readonly last: Pod }

export type BatchProgress = {
  readonly succeededCount: number
  /** Slots that have used up their retries, the lowest first. */
  readonly failed: readonly FailedSlot[]
  /** A live pod of the lowest slot that has one. */
  readonly live: Pod | null
}

export const progressOf = (state: State, workload: Workload): BatchProgress => {
  const { generation, spec } = workload
  const own = podsOfWorkload(state, spec.name).filter(
    pod => pod.generation === generation || isOneOff(spec.pod),
  )
  const bySlot = Map.groupBy(own, ({ slot }) => slot)
  let succeededCount = 0
  const failed: FailedSlot[] = []
  let live: Pod | null = null
  for (const slot of wantedSlots(workload)) {
    const pods = bySlot.get(slot) ?? []
    const running = pods.find(pod => !isEnded(pod.state))
    const result = resultOfSlot(workload, pods)
    if (result === 'succeeded') succeededCount++
    else if (running) live ??= running
    else if (result === 'failed') {
      const failures = failuresIn(workload, pods)
      failed.push({ slot, attempts: attemptsOf(failures), last: failures.at(-1)! })
    }
  }
  return { succeededCount, failed, live }
}
