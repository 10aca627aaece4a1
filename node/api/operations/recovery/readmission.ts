/**
 * Readmits a member that lost its Raft log. The member has forgotten its votes and the entries that it acknowledged, so
 * the leader first commits a configuration without it. That guarantees two things:
 *
 * - No candidate can win with a forgotten vote. To be elected it needs that configuration, in which the vote does not
 *   count.
 * - The state that the member receives is newer than every entry that it may have acknowledged.
 */
import type { NodeId } from '../../../../scheduler/index.ts'
import type { Consensus } from '../../../consensus/consensus.ts'
import { conflict, Failure } from '../../../diagnostics/errors.ts'

type Raft = Pick<Consensus, 'status' | 'state' | 'changeConfiguration' | 'barrier'>

const BARRIER_TIMEOUT_MS = 5_000

/**
 * Resolves once the member has been removed from the configuration, and possibly added again. Throws E_NO_LEADER on any
 * node but the leader.
 */
export const readmit = async (consensus: Raft, member: NodeId): Promise<void> => {
  const before = consensus.status()
  if (before.role !== 'leader') throw notLeader()
  if (before.isJoint) throw busy()
  if (consensus.state().nodes.get(member)?.state === 'left' || !consensus.state().nodes.has(member))
    throw new Failure('E_NODE_LEFT', {
      message: 'this node is no longer a member',
      try: 'join again with an empty data directory: tutti start --join HOST:PORT --token TOKEN',
    })
  const without = (ids: readonly string[]): readonly string[] => ids.filter(id => id !== member)
  const [voters, learners] = [without(before.voters), without(before.learners)]
  if (voters.length === 0) throw onlyVoter()
  await consensus.changeConfiguration({ voters, learners })
  // Restores the number of voters, unless the controller that manages voters has already promoted another node.
  if (before.voters.includes(member) && hasVoters(consensus, voters))
    await consensus.changeConfiguration({ voters: [...before.voters], learners }).catch(() => undefined)
  await consensus.barrier({ timeoutMs: BARRIER_TIMEOUT_MS })
}

const hasVoters = (consensus: Raft, voters: readonly string[]): boolean => {
  const now = consensus.status()
  return !now.isJoint && String([...now.voters].sort()) === String([...voters].sort())
}

const notLeader = (): Failure =>
  new Failure('E_NO_LEADER', {
    message: 'this node is not the leader',
    try: 'send the request to the leader: tutti raft',
  })

const busy = (): Failure =>
  conflict({ message: 'the membership is changing', try: 'repeat the command in a moment' })

const onlyVoter = (): Failure =>
  new Failure('E_NO_QUORUM', {
    message: 'this node was the only voter',
    why: 'without its log there is no quorum',
    try: 'on the node with the most advanced log: tutti recover',
  })
