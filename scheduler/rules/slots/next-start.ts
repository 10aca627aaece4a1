/**
 * When an empty slot gets its next pod: now, after a back-off, or never. Back-offs are counted between creations, because those have
 * the clock of a leader. Ends have the clock of any node.
 */

import type { Pod } from '../../model/pod.ts'
import type { Workload } from '../../model/workload.ts'
import { backoffMs } from '../../primitives/backoff.ts'
import type { State } from '../../state/state.ts'
import { ENDED_KEPT_PER_SLOT } from '../../state/tables.ts'
import { blockedText, isBlocked } from '../network/blocked-ports.ts'
import { isOutdated } from '../pods/replacement.ts'
import { resultOfSlot } from '../workloads/batch-progress.ts'
import { isOneOff } from '../workloads/one-off.ts'
import type { SlotView } from './slot-view.ts'

/** The least back-off of a slot whose kept pods have all failed. */
export const CRASH_LOOP_DELAY_MS_MIN = 1_000

export type NextStart =
  | { readonly type: 'due'; readonly cause: string }
  | { readonly type: 'later'; readonly atMs: number }
  /** Done by its restart policy. Only a new generation starts it again. */
  | { readonly type: 'done'; readonly as: 'succeeded' | 'failed' }

const FIRST: NextStart = { type: 'due', cause: 'scale' }

export const nextStartOf = (state: State, workload: Workload, view: SlotView, nowMs: number): NextStart => {
  if (view.past.length === 0) return FIRST
  if (isOneOff(workload.spec.pod)) return { type: 'done', as: resultOfSlot(workload, view.past) ?? 'failed' }
  // After a rollback, the earlier ends of that version do not count.
  const tried = view.past.filter(pod => pod.generation === workload.generation)
  const end = workload.spec.kind === 'batch' ? resultOfSlot(workload, tried) : endOfService(workload, tried)
  if (end) return { type: 'done', as: end }
  if (tried.length > 0 && isOfFramework(workload)) return { type: 'done', as: 'failed' }
  const waitsFor = backoff(workload, tried)
  if (waitsFor) {
    const elapsedMs = nowMs - waitsFor.sinceMs
    // A creation further ahead than the delay comes from a wrong clock. Waiting for it could take forever.
    if (elapsedMs > -waitsFor.delayMs && elapsedMs < waitsFor.delayMs)
      return { type: 'later', atMs: waitsFor.sinceMs + waitsFor.delayMs }
  }
  return { type: 'due', cause: causeOf(state, workload, view.past.at(-1)!) }
}

/** A framework of Mesos decides itself what runs again, under another name. A task that it counts as lost must not start a second time. */
const isOfFramework = ({ owner }: Workload): boolean => owner?.startsWith('framework/') === true

/**
 * `on-failure` accepts a clean exit, `never` any exit. A lost or stopped pod is no exit. Kept containers that have used up their restarts
 * are not tried again, because they would only go on.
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
 * The delay doubles with each exit in a row. A pod that has run well for `backoffMsMax` starts a new row. A pod that found its port in use
 * is no exit: the next one gets another port or node, and waits if there is none (`blocked-ports.ts`).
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
    return blockedText(last, node.name)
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
