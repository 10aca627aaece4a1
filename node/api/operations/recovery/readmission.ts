/**
 * Readmits a member that lost its log. The member has forgotten its votes and the entries that it acknowledged. So the
 * leader first commits a configuration without it. After that, two things hold:
 *
 * - A candidate with a forgotten vote does not win by it. To be elected it needs that configuration, in which the vote does
 *   not count.
 * - The state that the member gets is newer than every entry that it may have acknowledged.
 */
import type { NodeId } from '../../../../scheduler/index.ts'
import type { Consensus } from '../../../consensus/consensus.ts'
import { conflict, Failure } from '../../../diagnostics/errors.ts'

type Agreement = Pick<Consensus, 'status' | 'state' | 'changeConfiguration' | 'barrier'>

const BARRIER_TIMEOUT_MS = 5_000

/** Resolves when the member is outside the configuration, or a new part of it. Throws E_NO_LEADER except on the leader. */
export const readmit = async (consensus: Agreement, member: NodeId): Promise<void> => {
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
  // This restores the number of voters. The quorum keeper may already have chosen another one.
  if (before.voters.includes(member) && isStill(consensus, voters))
    await consensus.changeConfiguration({ voters: [...before.voters], learners }).catch(() => undefined)
  await consensus.barrier({ timeoutMs: BARRIER_TIMEOUT_MS })
}

const isStill = (consensus: Agreement, voters: readonly string[]): boolean => {
  const now = consensus.status()
  return !now.isJoint && String([...now.voters].sort()) === String([...voters].sort())
}

const notLeader = (): Failure =>
  new Failure('E_NO_LEADER', {
    message: 'this node does not lead',
    try: 'ask the node that leads: tutti raft',
  })

const busy = (): Failure =>
  conflict({ message: 'the membership is changing', try: 'repeat the command in a moment' })

const onlyVoter = (): Failure =>
  new Failure('E_NO_QUORUM', {
    message: 'this node was the only voter',
    why: 'without its log there is no quorum',
    try: 'on the node with the most advanced log: tutti recover',
  })
