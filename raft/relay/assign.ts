// The leader's side of log relaying. The leader replicates directly to all voters and a few learners. It assigns each
// other learner an upstream, a node from which the learner pulls the log.
import type { Core } from '../core.ts'
import { isVoter, votersOf } from '../membership.ts'
import type { Report } from '../message.ts'
import type { Progress } from '../progress.ts'
import { isRecentlyActive, silentTicks } from '../quiesce.ts'
import { cancelUpstreams, replicateDirectly } from '../replication.ts'
import type { NodeId } from '../saved.ts'
import { placeInTree, type TreeNode } from './tree.ts'

/**
 * Limits the reports that the leader receives per heartbeat interval, so with more learners each reports less often.
 * The leader need not wait for a suspected node's report: the `unreachable` input makes it probe the node.
 */
const REPORTS_PER_HEARTBEAT = 10

/** Called after each response. If the leader has too many direct learners, one that has caught up gets an upstream. */
export const relayWhenDue = (core: Core, peer: NodeId, progress: Progress): void => {
  if (!hasExcessLearners(core) || !hasCaughtUp(core, progress)) return
  const roots = findRoots(core)
  if (roots.has(peer)) return
  const { relayFanOut, electionTicksMin } = core.options
  const position = placeInTree(buildTree(core, roots), peer, relayFanOut)
  if (position === null) return
  const [upstream] = position.upstreams
  progress.becomeRelay(upstream!, reportTicksOf(core))
  core.directPeers.delete(peer)
  core.fact({ type: 'peerStateChanged', peer, state: 'relay' })
  core.send(peer, {
    type: 'assignUpstreams',
    term: core.term,
    upstreams: position.upstreams,
    reportTicks: progress.reportTicks,
    // Deeper nodes wait longer, so that the direct children of a dead relay fail over first.
    patienceTicks: (position.depth - 1) * electionTicksMin,
  })
}

/** A learner reports its progress and its upstream. */
export const onReport = (core: Core, from: NodeId, message: Report): void => {
  const progress = core.peers.get(from)!
  progress.advance(message.match)
  // The learner does not know yet that the leader replicates to it directly.
  if (progress.state !== 'relay') return cancelUpstreams(core, from)
  if (message.upstream === null) return replicateDirectly(core, from, progress)
  progress.upstream = message.upstream
}

/**
 * Resumes direct replication to learners that stopped reporting. The assignment may have been lost, or the learner may
 * be down.
 */
export const tickRelayed = (core: Core): void => {
  if (core.directPeers.size === core.peers.size) return
  for (const [peer, progress] of core.peers)
    if (progress.state === 'relay' && isSilent(core, progress)) replicateDirectly(core, peer, progress)
}

/** The leader replicates directly to each voter from the moment it becomes one. */
export const replicateToVoters = (core: Core): void => {
  for (const voter of votersOf(core.configuration)) {
    const progress = core.peers.get(voter)
    if (progress?.state === 'relay') replicateDirectly(core, voter, progress)
  }
}

/** Whether the leader has more direct peers than the voters and `directLearnersMax`. */
const hasExcessLearners = ({ directPeers, configuration, options }: Core): boolean =>
  directPeers.size >= configuration.voters.length + options.directLearnersMax

/**
 * Whether the peer is a learner that has the current configuration, was sent all committed entries, and did not
 * recently fall back from a relay.
 */
const hasCaughtUp = (core: Core, progress: Progress): boolean =>
  isFit(core, progress) &&
  progress.next > core.commitIndex &&
  core.isConfigurationCommitted &&
  progress.match >= core.log.configuration.index &&
  !progress.isVoter &&
  progress.ticksSinceRelay >= core.options.electionTicksMin

/** The nodes at the top of the tree: the voters, and the oldest direct learners. */
const findRoots = (core: Core): ReadonlySet<NodeId> => {
  const fit = [...core.directPeers].filter(([, progress]) => isFit(core, progress)).map(([id]) => id)
  const voters = fit.filter(id => isVoter(core.configuration, id))
  const learners = fit.filter(id => !isVoter(core.configuration, id))
  return new Set([...voters, ...learners.slice(0, core.options.directLearnersMax)])
}

const buildTree = (core: Core, roots: ReadonlySet<NodeId>): TreeNode[] =>
  [...core.peers].map(([id, progress]) => ({
    id,
    upstream: progress.upstream,
    isFit: progress.state === 'relay' ? !isSilent(core, progress) : roots.has(id),
  }))

const isFit = (core: Core, progress: Progress): boolean =>
  progress.state === 'replicate' && isRecentlyActive(core, progress)

const isSilent = (core: Core, progress: Progress): boolean =>
  progress.ticksSinceHeard >= silentTicks(core, progress)

const reportTicksOf = (core: Core): number =>
  core.options.heartbeatTicks * Math.ceil(core.configuration.learners.length / REPORTS_PER_HEARTBEAT)
