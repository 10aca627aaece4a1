// Leadership transfer (thesis §3.10): the target catches up, then campaigns at once.
import type { Core } from './core.ts'
import type { TransferAbortReason } from './facts.ts'
import { votersOf } from './membership.ts'
import { isRecentlyActive } from './quiesce.ts'
import { replicate } from './replication.ts'
import type { NodeId } from './saved.ts'

/**
 * Starts a transfer to `to`, or to the best voter if `to` is null. The transfer is over when this node steps down, or
 * after an election timeout.
 */
export const startTransferTo = (core: Core, to: NodeId | null): void => {
  if (core.role !== 'leader') return abort(core, to, 'notLeader')
  const target = to ?? bestSuccessor(core)
  if (target === null) return abort(core, null, 'noTarget')
  if (target === core.id || !core.configuration.voters.includes(target))
    return abort(core, target, 'notVoter')
  if (target === core.transferTarget) return
  core.transferTarget = target
  core.transferTicks = 0
  core.fact({ type: 'transferStarted', to: target })
  const progress = core.peers.get(target)!
  replicate(core, target, progress)
  completeTransfer(core)
}

/** Sends `timeoutNow` to the target once it has the whole log. Called when the target's `match` may have advanced. */
export const completeTransfer = (core: Core): void => {
  const target = core.transferTarget
  if (target === null || core.peers.get(target)?.match !== core.log.lastIndex) return
  core.send(target, { type: 'timeoutNow', term: core.term })
}

/** Proposals are rejected during a transfer, so a transfer must time out. */
export const tickTransfer = (core: Core): void => {
  if (core.transferTarget === null) return
  core.transferTicks += 1
  if (core.transferTicks >= core.options.electionTicksMax) endTransfer(core, 'timedOut')
  else if (core.transferTicks % core.options.heartbeatTicks === 0) completeTransfer(core)
}

/** Aborts the transfer if a membership change has made the target a non-voter. */
export const recheckTransfer = (core: Core): void => {
  const target = core.transferTarget
  if (target !== null && !core.configuration.voters.includes(target)) endTransfer(core, 'notVoter')
}

/**
 * The most up-to-date voter that responded recently. Reluctant voters (drained or slow) come last. Ties are broken by
 * id.
 */
export const bestSuccessor = (core: Core): NodeId | null => {
  let best: { id: NodeId; match: number; isReluctant: boolean } | null = null
  for (const id of votersOf(core.configuration)) {
    const progress = core.peers.get(id)
    if (!progress || !core.configuration.voters.includes(id)) continue
    if (!isRecentlyActive(core, progress)) continue
    const candidate = { id, match: progress.match, isReluctant: core.reluctantPeers.has(id) }
    if (best === null || isBetter(candidate, best)) best = candidate
  }
  return best?.id ?? null
}

const isBetter = (
  candidate: { readonly match: number; readonly isReluctant: boolean },
  other: { readonly match: number; readonly isReluctant: boolean },
): boolean =>
  candidate.isReluctant === other.isReluctant ? candidate.match > other.match : other.isReluctant

const endTransfer = (core: Core, reason: TransferAbortReason): void => {
  const target = core.transferTarget
  core.transferTarget = null
  abort(core, target, reason)
}

const abort = (core: Core, to: NodeId | null, reason: TransferAbortReason): void =>
  core.fact({ type: 'transferAborted', to, reason })
