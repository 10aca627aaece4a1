/**
 * Restart policy and crash-loop backoff: decides whether an empty slot (one replica, such as `web.2`) gets its next pod
 * now, later or never. Backoff counts from the previous pod's creation, because a leader's clock sets that timestamp.
 * Exit times come from the clocks of arbitrary nodes.
 */

import type { Pod } from '../../model/pod.ts'
import type { Workload } from '../../model/workload.ts'
import { backoffMs } from '../../primitives/backoff.ts'
import type { State } from '../../state/state.ts'
import { ENDED_KEPT_PER_SLOT } from '../../state/tables.ts'
import { formatBlocked, isBlocked } from '../network/blocked-ports.ts'
import { isOutdated } from '../pods/replacement.ts'
import { resultOfSlot } from '../workloads/batch-progress.ts'
import { isOneOff } from '../workloads/one-off.ts'
import type { SlotView } from './slot-view.ts'

/** The minimum backoff for a slot in which all retained pods have failed. */
export const CRASH_LOOP_DELAY_MS_MIN = 1_000

export type NextStart =
  | { readonly type: 'due'; readonly cause: string }
  | { readonly type: 'later'; readonly atMs: number }
  /** The restart policy allows no further pod. Only a new generation of the workload starts the slot again. */
  | { readonly type: 'done'; readonly as: 'succeeded' | 'failed' }

const FIRST: NextStart = { type: 'due', cause: 'scale' }

export const nextStartOf = (state: State, workload: Workload, view: SlotView, nowMs: number): NextStart => {
  if (view.past.length === 0) return FIRST
  if (isOneOff(workload.spec.pod)) return { type: 'done', as: resultOfSlot(workload, view.past) ?? 'failed' }
  // Only the current generation counts, so after a rollback the earlier exits of the same template are ignored.
  const tried = view.past.filter(pod => pod.generation === workload.generation)
  const end = workload.spec.kind === 'batch' ? resultOfSlot(workload, tried) : endOfService(workload, tried)
  if (end) return { type: 'done', as: end }
  if (tried.length > 0 && isOfFramework(workload)) return { type: 'done', as: 'failed' }
  const waitsFor = backoff(workload, tried)
  if (waitsFor) {
    const elapsedMs = nowMs - waitsFor.sinceMs
    // A creation time more than the delay in the future comes from clock skew, and must not delay the start
    // indefinitely.
    if (elapsedMs > -waitsFor.delayMs && elapsedMs < waitsFor.delayMs)
      return { type: 'later', atMs: waitsFor.sinceMs + waitsFor.delayMs }
  }
  return { type: 'due', cause: causeOf(state, workload, view.past.at(-1)!) }
}

/**
 * Whether the workload is a task of a Mesos framework. The framework itself retries, under a new task name, so a task
 * that it considers lost must not restart.
 */
const isOfFramework = ({ owner }: Workload): boolean => owner?.startsWith('framework/') === true

/**
 * Returns the final result of a service's slot, or null if the slot restarts. A clean exit is final with `on-failure`,
 * and any exit with `never`. A lost or stopped pod is not an exit. Reused containers (`keepContainers`) that have
 * exhausted their restarts are final too, because a new pod would only resume them.
 */
const endOfService = ({ spec }: Workload, tried: readonly Pod[]): 'succeeded' | 'failed' | null => {
  const { policy, attemptsMax } = spec.restart
  const last = tried.at(-1)
  if (last?.state === 'succeeded' && policy !== 'always') return last.state
  if (last?.state !== 'failed') return null
  const isUsedUp = spec.pod.keepContainers && attemptsMax !== null && last.restarts >= attemptsMax
  return policy === 'never' || isUsedUp ? last.state : null
}

/**
 * Exponential backoff: the delay doubles with each consecutive exit. A pod that ran for at least `backoffMsMax` resets
 * the count. A host port conflict is not an exit: the next pod gets another port or node, or waits for one
 * (`blocked-ports.ts`).
 */
const backoff = (workload: Workload, tried: readonly Pod[]): { sinceMs: number; delayMs: number } | null => {
  const { backoffMs: firstMs, backoffMsMax } = workload.spec.restart
  const exits = tried.filter(pod => pod.state === 'failed' || pod.state === 'succeeded')
  const last = exits.at(-1)
  if (!last) return null
  let inRow = 0
  for (const pod of exits.toReversed()) {
    inRow++
    if (backoffMsMax > 0 && pod.stateChangedAtMs - pod.createdAtMs >= backoffMsMax) break
  }
  if (inRow >= ENDED_KEPT_PER_SLOT)
    return { sinceMs: last.createdAtMs, delayMs: Math.max(backoffMsMax, CRASH_LOOP_DELAY_MS_MIN) }
  return { sinceMs: last.createdAtMs, delayMs: backoffMs(firstMs, backoffMsMax, inRow - 1) }
}

const causeOf = (state: State, workload: Workload, last: Pod): string => {
  const node = state.nodes.get(last.node)!
  if (last.state === 'stopped' && isBlocked(last) && !isOutdated(last, workload))
    return formatBlocked(last, node.name)
  switch (last.state) {
    case 'lost':
      return node.state === 'alive' ? 'replace lost pod' : `replace ${node.state} node ${node.name}`
    case 'failed':
      return 'replace failed pod'
    case 'succeeded':
      return 'run again'
    default:
      return isOutdated(last, workload) ? 'update' : node.schedulable ? 'scale' : `drain ${node.name}`
  }
}
