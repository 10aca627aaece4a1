// The leader replicates its log: what to send to each peer, and what the responses mean.
import type { Core } from './core.ts'
import { entryBytes } from './log.ts'
import type { Appended, AppendRejected } from './message.ts'
import type { Progress } from './progress.ts'
import { silentTicks, unquiesce } from './quiesce.ts'
import type { NodeId } from './saved.ts'
import { startSnapshot } from './snapshots/send.ts'

/** Sends missing entries to all direct peers, as far as their windows allow. */
export const replicateToAll = (core: Core): void => {
  for (const [peer, progress] of core.directPeers) replicate(core, peer, progress)
}

/** Fills the peer's window with appends, and sends the commit index if no append carried it. */
export const replicate = (core: Core, to: NodeId, progress: Progress): void => {
  while (!progress.isPaused && (progress.next <= core.log.lastIndex || progress.state === 'probe'))
    if (!sendAppend(core, to, progress)) return
  if (!progress.isPaused && progress.commitSent < core.commitIndex)
    sendEmptyAppend(core, to, progress, { isNews: true })
}

/**
 * Sends an append without entries. It carries the commit index, and its response reveals a gap left by lost messages.
 * With `isNews`, the peer responds only if there is a gap.
 */
const sendEmptyAppend = (
  core: Core,
  to: NodeId,
  progress: Progress,
  { isNews } = { isNews: false },
): void => {
  const prevTerm = core.log.termAt(progress.next - 1)
  if (progress.state !== 'replicate' || prevTerm === null) return
  core.send(to, {
    type: 'append',
    term: core.term,
    prevIndex: progress.next - 1,
    prevTerm,
    entries: [],
    commit: core.commitIndex,
    ...(isNews ? { isNews } : {}),
  })
  progress.commitSent = core.commitIndex
}

/** Handles a heartbeat response: resumes probing, and finds out whether unacknowledged appends were lost. */
export const onPeerAlive = (core: Core, peer: NodeId, progress: Progress): void => {
  progress.isProbePaused = false
  if (progress.state === 'relay') return
  if (progress.match === core.log.lastIndex && progress.state === 'replicate') return
  // Appends in flight may be lost, and compaction may have removed the entries to continue from.
  if (core.log.termAt(progress.next - 1) === null) suspectLoss(core, peer)
  if (progress.isWindowFull || progress.next > core.log.lastIndex) sendEmptyAppend(core, peer, progress)
  replicate(core, peer, progress)
}

/** The peer has persisted the leader's log up to `match`. Returns whether the commit index may advance. */
export const onAppended = (core: Core, from: NodeId, message: Appended): boolean => {
  const progress = core.peers.get(from)!
  const hasAdvanced = progress.advance(message.match)
  if (progress.transfer !== null && endsTransfer(core, progress)) {
    core.fact({ type: 'snapshotDelivered', to: from, index: progress.transfer.snapshot.index })
    enterReplicate(core, from, progress)
  } else if (progress.state === 'probe' && progress.match === message.match) {
    enterReplicate(core, from, progress)
  }
  replicate(core, from, progress)
  return hasAdvanced
}

/** The peer's log conflicts. Finds the last match, one term per step (paper §5.3). */
export const onAppendRejected = (core: Core, from: NodeId, message: AppendRejected): void => {
  const progress = core.peers.get(from)!
  if (progress.state === 'snapshot' || progress.state === 'relay') return
  const possibleMatch = core.log.lastPossibleMatch(message.hintIndex, message.hintTerm)
  if (!progress.retreat(message.prevIndex, possibleMatch)) return
  if (progress.state === 'replicate') enterProbe(core, from, progress)
  replicate(core, from, progress)
}

/**
 * Switches a learner from its relay to direct replication. It stays direct for a while before it gets another upstream.
 */
export const replicateDirectly = (core: Core, peer: NodeId, progress: Progress): void => {
  core.directPeers.set(peer, progress)
  progress.ticksSinceRelay = 0
  enterProbe(core, peer, progress)
  cancelUpstreams(core, peer)
  replicate(core, peer, progress)
}

/** Instructs a learner to stop pulling. */
export const cancelUpstreams = (core: Core, to: NodeId): void =>
  core.send(to, { type: 'assignUpstreams', term: core.term, upstreams: [], reportTicks: 0, patienceTicks: 0 })

/** Stops pipelining to the peer until it responds. */
export const suspectLoss = (core: Core, peer: NodeId): void => {
  const progress = core.peers.get(peer)
  if (progress?.isVoter && progress.ticksSinceHeard < silentTicks(core, progress)) unquiesce(core)
  if (progress?.state === 'replicate') enterProbe(core, peer, progress)
  if (progress?.state !== 'relay') return
  // A relayed learner's last report may be many seconds old. Probe the learner now, and give it time to respond.
  if (progress.ticksSinceHeard < silentTicks(core, progress)) progress.ticksSinceHeard = 0
  replicateDirectly(core, peer, progress)
}

/** Whether the peer has the snapshot, or no longer needs it because the log reaches back far enough. */
const endsTransfer = (core: Core, { match, transfer }: Progress): boolean =>
  match >= transfer!.snapshot.index || core.log.termAt(match) !== null

const enterProbe = (core: Core, peer: NodeId, progress: Progress): void => {
  progress.becomeProbe()
  core.fact({ type: 'peerStateChanged', peer, state: 'probe' })
}

const enterReplicate = (core: Core, peer: NodeId, progress: Progress): void => {
  progress.becomeReplicate()
  core.fact({ type: 'peerStateChanged', peer, state: 'replicate' })
}

/** Sends one append from `progress.next`, or starts a snapshot if those entries are compacted. */
const sendAppend = (core: Core, to: NodeId, progress: Progress): boolean => {
  const prevIndex = progress.next - 1
  const prevTerm = core.log.termAt(prevIndex)
  if (prevTerm === null) {
    startSnapshot(core, to, progress)
    return false
  }
  const entries = core.log.slice(progress.next, core.log.lastIndex, core.options.appendBytesMax)
  core.send(to, {
    type: 'append',
    term: core.term,
    prevIndex,
    prevTerm,
    entries,
    commit: core.commitIndex,
  })
  progress.commitSent = core.commitIndex
  progress.sent(
    entries.length,
    entries.reduce((sum, entry) => sum + entryBytes(entry), 0),
  )
  return true
}
