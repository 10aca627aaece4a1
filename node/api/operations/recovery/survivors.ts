/** Finds out which nodes answer, whether the cluster needs a recovery, and which node has the most advanced log. */
import { compareText } from '../../../../scheduler/index.ts'
import { conflict, Failure, messageOf } from '../../../diagnostics/errors.ts'
import { ownRequest, replyText } from '../../../peers/forwarding.ts'
import type { Peer } from '../../../peers/peer.ts'
import type { Call, OperationDeps } from '../operation.ts'
import { type RaftView, raftView } from '../raft-view.ts'
import { viewInputOf } from '../view-input.ts'

/** Several heartbeats of a slow network. */
const ASK_TIMEOUT_MS = 3_000

export type Survivor = {
  readonly node: string
  /** By the most advanced log. */
  readonly isVoter: boolean
  readonly isMostAdvanced: boolean
  /** Null: it does not answer. */
  readonly raft: RaftView | null
  /** Why it does not answer, or why its disk cannot be used. */
  readonly error: string | null
}

export type Survivors = {
  /** All members. The node that answers comes first. */
  readonly survivors: readonly Survivor[]
  /** The node with the most advanced log, from which the cluster can be recovered. */
  readonly best: string | null
  readonly voters: readonly string[]
  /** Why the cluster needs no recovery, or has nothing to recover from. */
  readonly refusal: { readonly message: string; readonly why: string; readonly try: string } | null
}

type Asked = { readonly name: string; readonly answer: RaftView | string }

/** Asks all members. */
export const findSurvivors = async (deps: OperationDeps, call: Call): Promise<Survivors> => {
  const picture = viewInputOf(deps)
  const others = [...picture.state.nodes.values()].filter(
    node => node.state !== 'left' && node.id !== deps.node.id,
  )
  const asked = await Promise.all(others.map(node => askOne(deps, node, call)))
  return rankSurvivors(picture.self.name, [{ name: picture.self.name, answer: raftView(picture) }, ...asked])
}

const askOne = async (
  { peers, clock }: OperationDeps,
  node: Peer,
  { caller, requestId, signal: callSignal }: Call,
): Promise<Asked> => {
  const deadline = new AbortController()
  const cancel = clock.after(ASK_TIMEOUT_MS, () => deadline.abort())
  const signal = AbortSignal.any([deadline.signal, callSignal])
  const path = '/tutti/v1/raft'
  try {
    const reply = await peers.forward(node, ownRequest({ method: 'GET', path, caller, requestId, signal }))
    const [answer] = (JSON.parse(await replyText(reply)) as { readonly items: readonly RaftView[] }).items
    return { name: node.name, answer: answer ?? 'it gave no answer' }
  } catch (thrown) {
    return { name: node.name, answer: thrown instanceof Failure ? thrown.message : messageOf(thrown) }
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

/** Among equal logs, that of `self` is chosen, because the operator is there. */
export const rankSurvivors = (self: string, asked: readonly Asked[]): Survivors => {
  const answers = asked.flatMap(({ answer }) => (typeof answer === 'string' ? [] : [answer]))
  const best = answers
    .filter(answer => answer.fatal === null && answer.lastIndex > 0)
    .sort((a, b) => Number(b.node === self) - Number(a.node === self) || compareText(a.node, b.node))
    .reduce<RaftView | null>((most, one) => (most === null || isMoreAdvanced(one, most) ? one : most), null)
  const voters = best?.voters ?? []
  return {
    survivors: asked.map(one => survivorOf(one, best)),
    best: best?.node ?? null,
    voters,
    refusal: refusalOf(answers, best),
  }
}

const survivorOf = ({ name, answer }: Asked, best: RaftView | null): Survivor => ({
  node: name,
  isVoter: best?.voters.includes(name) === true,
  isMostAdvanced: best?.node === name,
  raft: typeof answer === 'string' ? null : answer,
  error: typeof answer === 'string' ? answer : answer.fatal,
})

const refusalOf = (answers: readonly RaftView[], best: RaftView | null): Survivors['refusal'] => {
  if (best === null)
    return {
      message: 'no node that answers has a log',
      why: 'there is nothing to recover the cluster from',
      try: 'start a node that was a member, or restore a backup: tutti restore FILE',
    }
  const follower = answers.find(one => one.leader !== null && one.hasQuorum && one.epoch >= best.epoch)
  if (follower !== undefined)
    return {
      message: `the cluster needs no recovery: ${follower.leader} leads it`,
      why: `${follower.node} follows it, so there is a quorum`,
      try: 'tutti raft',
    }
  const living = best.voters.filter(name =>
    answers.some(one => one.node === name && one.fatal === null && one.epoch === best.epoch),
  )
  // In a joint configuration the present voters alone have no quorum.
  if (best.isJoint || living.length <= best.voters.length / 2) return null
  return {
    message: `there is still a quorum: ${living.join(', ')} of the voters ${best.voters.join(', ')}`,
    why: 'they elect a leader by themselves within seconds, and no data is lost',
    try: 'wait a moment, then: tutti raft',
  }
}

/** Throws E_CONFLICT unless the cluster may be recovered, and from this node. */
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
