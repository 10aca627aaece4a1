/**
 * The progress of a batch (a run-to-completion workload): whether each slot, one of its `count` tasks, has succeeded,
 * failed permanently, or neither.
 */
import { isEnded } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import { desiredSlots } from '../../model/slots.ts'
import type { Workload } from '../../model/workload.ts'
import type { State } from '../../state/state.ts'
import { ENDED_KEPT_PER_SLOT, podsOfWorkload } from '../../state/tables.ts'
import { isOneOff } from './one-off.ts'

/**
 * Returns the final result of a slot without a live pod, or null if the slot is retried. Each container start counts as
 * an attempt, including restarts within a pod. The number of finished pods that the state retains per slot also limits
 * the attempts. `tried` holds the slot's finished pods of the current generation.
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

/**
 * Whether a slot has its final result. `pods` are its pods of the current generation. A failure is not final while a
 * live pod may still succeed.
 */
export const hasResult = (workload: Workload, pods: readonly Pod[]): boolean => {
  const result = resultOfSlot(workload, pods)
  return result === 'succeeded' || (result === 'failed' && pods.every(pod => isEnded(pod.state)))
}

/** Returns the failed pods. For a one-off command, a lost or stopped pod also counts as failed. */
const failuresIn = ({ spec }: Workload, pods: readonly Pod[]): readonly Pod[] =>
  pods.filter(({ state }) => state === 'failed' || (isEnded(state) && isOneOff(spec.pod)))

const attemptsOf = (failed: readonly Pod[]): number => failed.reduce((sum, pod) => sum + pod.restarts + 1, 0)

export type FailedSlot = { readonly slot: number; readonly attempts: number; readonly last: Pod }

export type BatchProgress = {
  readonly succeededCount: number
  /** The slots that have exhausted their retries, in ascending order. */
  readonly failed: readonly FailedSlot[]
  /** A live pod of the lowest-numbered slot that has one. */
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
  for (const slot of desiredSlots(workload)) {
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
