/**
 * Determines which nodes are reachable, whether the cluster needs a recovery from quorum loss, and which node has the
 * most advanced log.
 */
import { compareText } from '../../../../scheduler/index.ts'
import { conflict, messageOf } from '../../../diagnostics/errors.ts'
import { ownRequest, replyText } from '../../../peers/forwarding.ts'
import type { Peer } from '../../../peers/peer.ts'
import type { Call, OperationDeps } from '../operation.ts'
import { type RaftView, raftView } from '../raft-view.ts'
import { viewInputOf } from '../view-input.ts'

/** Covers several heartbeats on a slow network. */
const TIMEOUT_MS = 3_000

export type Survivor = {
  readonly node: string
  /** Whether the node is a voter according to the most advanced log. */
  readonly isVoter: boolean
  readonly isMostAdvanced: boolean
  /** Null if the node is unreachable. */
  readonly raft: RaftView | null
  /** Why the node is unreachable, or why its disk is unusable. */
  readonly error: string | null
}

export type Survivors = {
  /** All members, starting with the node that served the request. */
  readonly survivors: readonly Survivor[]
  /** The node with the most advanced log, from which the cluster can be recovered. */
  readonly best: string | null
  readonly voters: readonly string[]
  /** Why recovery is rejected: it is not needed, or there is nothing to recover from. Null if it may proceed. */
  readonly refusal: { readonly message: string; readonly why: string; readonly try: string } | null
}

type Polled = { readonly name: string; readonly answer: RaftView | string }

/** Queries the Raft status of all members. */
export const findSurvivors = async (deps: OperationDeps, call: Call): Promise<Survivors> => {
  const view = viewInputOf(deps)
  const others = [...view.state.nodes.values()].filter(
    node => node.state !== 'left' && node.id !== deps.node.id,
  )
  const polled = await Promise.all(others.map(node => fetchStatus(deps, node, call)))
  return rankSurvivors(view.self.name, [{ name: view.self.name, answer: raftView(view) }, ...polled])
}

const fetchStatus = async (
  { peers, clock }: OperationDeps,
  node: Peer,
  { caller, requestId, signal: callSignal }: Call,
): Promise<Polled> => {
  const deadline = new AbortController()
  const cancel = clock.after(TIMEOUT_MS, () => deadline.abort())
  const signal = AbortSignal.any([deadline.signal, callSignal])
  const path = '/tutti/v1/raft'
  try {
    const reply = await peers.forward(node, ownRequest({ method: 'GET', path, caller, requestId, signal }))
    const [answer] = (JSON.parse(await replyText(reply)) as { readonly items: readonly RaftView[] }).items
    return { name: node.name, answer: answer ?? 'it returned no status' }
  } catch (thrown) {
    return { name: node.name, answer: messageOf(thrown) }
  } finally {
    cancel()
  }
}

/** Logs are compared as in an election (Raft §5.4.1), but by epoch first. */
const isMoreAdvanced = (one: RaftView, other: RaftView): boolean => {
  if (one.epoch !== other.epoch) return one.epoch > other.epoch
  if (one.lastTerm !== other.lastTerm) return one.lastTerm > other.lastTerm
  return one.lastIndex > other.lastIndex
}

/** Picks the most advanced log. A tie goes to `self`, because the operator is working on that node. */
export const rankSurvivors = (self: string, polled: readonly Polled[]): Survivors => {
  const views = polled.flatMap(({ answer }) => (typeof answer === 'string' ? [] : [answer]))
  const best = views
    .filter(answer => answer.fatal === null && answer.lastIndex > 0)
    .sort((a, b) => Number(b.node === self) - Number(a.node === self) || compareText(a.node, b.node))
    .reduce<RaftView | null>((most, one) => (most === null || isMoreAdvanced(one, most) ? one : most), null)
  const voters = best?.voters ?? []
  return {
    survivors: polled.map(one => survivorOf(one, best)),
    best: best?.node ?? null,
    voters,
    refusal: findRefusal(views, best),
  }
}

const survivorOf = ({ name, answer }: Polled, best: RaftView | null): Survivor => ({
  node: name,
  isVoter: best?.voters.includes(name) === true,
  isMostAdvanced: best?.node === name,
  raft: typeof answer === 'string' ? null : answer,
  error: typeof answer === 'string' ? answer : answer.fatal,
})

const findRefusal = (views: readonly RaftView[], best: RaftView | null): Survivors['refusal'] => {
  if (best === null)
    return {
      message: 'no reachable node has a log',
      why: 'there is nothing to recover the cluster from',
      try: 'start a node that was a member, or restore a backup: tutti restore FILE',
    }
  const follower = views.find(one => one.leader !== null && one.hasQuorum && one.epoch >= best.epoch)
  if (follower !== undefined)
    return {
      message: `the cluster needs no recovery: ${follower.leader} leads it`,
      why: `${follower.node} follows it, so there is a quorum`,
      try: 'tutti raft',
    }
  const living = best.voters.filter(name =>
    views.some(one => one.node === name && one.fatal === null && one.epoch === best.epoch),
  )
  // In a joint configuration, a majority of these voters alone is not a quorum.
  if (best.isJoint || living.length <= best.voters.length / 2) return null
  return {
    message: `there is still a quorum: ${living.join(', ')} of the voters ${best.voters.join(', ')}`,
    why: 'they will elect a leader within seconds, and no data is lost',
    try: 'wait a moment, then: tutti raft',
  }
}

/** Throws E_CONFLICT unless the cluster may be recovered, and this is the node to recover it from. */
export const checkRecovery = (self: string, { refusal, best }: Survivors): void => {
  if (refusal !== null) throw conflict(refusal)
  if (best === self) return
  throw conflict({
    message: `${best} has a more advanced log than ${self}`,
    why: `entries that only ${best} has would be lost`,
    try: `on ${best}: tutti recover`,
    facts: { node: best },
  })
}
