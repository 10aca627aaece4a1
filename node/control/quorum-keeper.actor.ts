/** On the leader: chooses the voters, and hands leadership over when the leader is drained. The rules are in `quorum-keeper.ts`. */
import type { Member } from '../../gossip/index.ts'
import { type Node, regionOf } from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import { pipeEnd } from '../actor/pipe-end.ts'
import type { Consensus, ConsensusStatus, Follower } from '../consensus/consensus.ts'
import { diskMsOf } from '../membership/metadata/disk-latency.ts'
import { ContactHistory } from './contact.ts'
import { staleAfterMs, zoneOf } from './node-lifecycle.ts'
import {
  chooseVoters,
  KEEPER_POLICY,
  type KeeperInput,
  type KeeperPolicy,
  type VoterCandidate,
} from './quorum-keeper.ts'
import { type VoteReasons, voteReasonsOf } from './vote-reasons.ts'

export type QuorumKeeperDeps = {
  readonly id: string
  readonly consensus: Pick<Consensus, 'state' | 'status' | 'changeConfiguration' | 'transferLeadership'>
  readonly members: () => readonly Member[]
  readonly policy?: Partial<KeeperPolicy>
  /** Called at each check. The function it gets returns why each node votes or does not. */
  readonly onVoteReasons?: (reasons: () => VoteReasons) => void
}

export type QuorumKeeperMessage =
  | {
      readonly type: 'quorumKeeper/Check'
      /** Nodes that were stopped and whose pods are kept for them. */
      readonly stopped: ReadonlySet<string>
      /** By node id: why a silent node is not declared dead yet. */
      readonly delayReasons: ReadonlyMap<string, string>
    }
  | { readonly type: 'quorumKeeper/Changed' }

type CheckMessage = Extract<QuorumKeeperMessage, { readonly type: 'quorumKeeper/Check' }>

/** A voter that Raft has not heard from for this long is of no use to the quorum, even if gossip reaches it. */
const CONTACT_LOST_MS = 1_000
/** A new leader hears from its nodes one by one. It must not choose the first few only because they answered first. */
const FIRST_CONTACTS_MS = 1_000
const TRANSFER_TIMEOUT_MS = 2_000
/** Writes wait during a transfer. After one that failed the leader does not try again at once. */
const TRANSFER_RETRY_MS = 10_000

export const quorumKeeperActor = (deps: QuorumKeeperDeps): Behavior<QuorumKeeperMessage> => {
  const { id, consensus } = deps
  const policy = { ...KEEPER_POLICY, ...deps.policy }
  const contacts = new ContactHistory(policy)
  let isChanging = false
  let leadingSinceMs = 0
  let transferDueMs = 0

  /** All nodes that have not left, as Raft and gossip see them. */
  const rosterOf = (
    { followers, commitIndex }: ConsensusStatus,
    { members, stopped, nowMs }: { members: Members; stopped: ReadonlySet<string>; nowMs: number },
  ): readonly VoterCandidate[] => {
    const nodes = [...consensus.state().nodes.values()].filter(node => node.state !== 'left')
    const contact = new Map(followers.map(follower => [follower.id, follower]))
    const candidateOf = (node: Node): VoterCandidate => {
      const follower = contact.get(node.id)
      const isSelf = node.id === id
      const silentMs = follower?.lastContactMs ?? Number.POSITIVE_INFINITY
      const isAlive = isSelf || silentMs < staleAfterMs(CONTACT_LOST_MS, follower?.contactEveryMs ?? 0)
      return {
        id: node.id,
        region: regionOf(node),
        zone: zoneOf(node),
        ...contacts.note(node.id, { isAlive, silentMs, isStopped: stopped.has(node.id), nowMs }),
        lag: isSelf ? 0 : lagOf(follower, commitIndex),
        diskMs: diskMsOf(members.get(node.id)),
        isDrained: !node.schedulable,
      }
    }
    const roster = nodes.map(candidateOf)
    contacts.keepOnly(new Set(roster.map(one => one.id)))
    return roster
  }

  /** One change at a time: the next check after `work` has ended may start another. */
  const change = (work: Promise<void>, ctx: ActorContext<QuorumKeeperMessage>): void => {
    isChanging = true
    pipeEnd(ctx, work, { type: 'quorumKeeper/Changed' }, 'voters not changed')
  }

  const check = ({ stopped, delayReasons }: CheckMessage, ctx: ActorContext<QuorumKeeperMessage>): void => {
    const status = consensus.status()
    if (status.role !== 'leader') return
    const nowMs = ctx.monotonicMs()
    const members: Members = new Map(deps.members().map(member => [member.id, member]))
    const { voters, learners } = status
    const roster = rosterOf(status, { members, stopped, nowMs })
    const votersMax = consensus.state().cluster?.votersMax ?? policy.votersMax
    const input: KeeperInput = {
      self: id,
      roster,
      configuration: { voters, learners },
      policy: { ...policy, votersMax },
      nowMs,
    }
    deps.onVoteReasons?.(() => withDelays(voteReasonsOf(input), delayReasons))
    if (isChanging || status.isJoint || roster.length === 0) return
    const reluctant = new Set(status.followers.filter(one => one.isReluctant).map(one => one.id))
    const transferee = chooseTransferee(roster, { self: id, voters, reluctant })
    if (transferee !== null && nowMs >= transferDueMs) {
      transferDueMs = nowMs + TRANSFER_RETRY_MS
      return change(consensus.transferLeadership({ to: transferee, timeoutMs: TRANSFER_TIMEOUT_MS }), ctx)
    }
    const followerIds = new Set(status.followers.map(one => one.id))
    const isExpected = (one: VoterCandidate): boolean =>
      !Number.isFinite(one.lag) && followerIds.has(one.id) && members.get(one.id)?.state === 'alive'
    if (nowMs - leadingSinceMs < FIRST_CONTACTS_MS && roster.some(isExpected)) return
    const target = chooseVoters(input)
    if (target === null) return
    ctx.log.info('voters change', { from: voters, to: target.voters, learners: target.learners })
    change(consensus.changeConfiguration(target), ctx)
  }

  return {
    start(ctx) {
      leadingSinceMs = ctx.monotonicMs()
    },
    receive(message, ctx) {
      switch (message.type) {
        case 'quorumKeeper/Check':
          return check(message, ctx)
        case 'quorumKeeper/Changed':
          isChanging = false
          return
      }
    },
  }
}

type Members = ReadonlyMap<string, Member>

/** For a silent node, the reason why it is not declared dead matters more than its vote. */
const withDelays = (reasons: VoteReasons, delayReasons: ReadonlyMap<string, string>): VoteReasons =>
  new Map([...reasons].map(([node, reason]) => [node, delayReasons.get(node) ?? reason]))

/** A node that has confirmed no entry to this leader may not even run, so it lacks everything. */
const lagOf = (follower: Follower | undefined, commitIndex: number): number =>
  follower === undefined || follower.match === 0
    ? Number.POSITIVE_INFINITY
    : Math.max(0, commitIndex - follower.match)

/**
 * The next leader when the present one is drained or has left: the running voter with the least lag, then the fastest disk. Reluctant voters come last, and drained ones are excluded. Null: the leader
 * stays, or there is no such voter.
 */
export const chooseTransferee = (
  roster: readonly VoterCandidate[],
  {
    self,
    voters,
    reluctant,
  }: {
    readonly self: string
    readonly voters: readonly string[]
    readonly reluctant: ReadonlySet<string>
  },
): string | null => {
  const leader = roster.find(one => one.id === self)
  if (leader?.isDrained === false) return null
  const candidates = roster.filter(
    one =>
      one.id !== self && one.isAlive && !one.isDrained && voters.includes(one.id) && Number.isFinite(one.lag),
  )
  candidates.sort(
    (left, right) =>
      Number(reluctant.has(left.id)) - Number(reluctant.has(right.id)) ||
      left.lag - right.lag ||
      (left.diskMs ?? 0) - (right.diskMs ?? 0) ||
      (left.id < right.id ? -1 : 1),
  )
  return candidates[0]?.id ?? null
}
