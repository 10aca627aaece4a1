// Quorum arithmetic for simple and joint configurations: vote outcomes and the committed index.
import type { Configuration, NodeId } from './saved.ts'

export type VoteOutcome = 'won' | 'lost' | 'pending'

/** The size of a majority of `count` voters. */
export const majorityOf = (count: number): number => Math.floor(count / 2) + 1

/** The highest index that a majority of `voters` has reached. 0 for an empty list. */
export const majorityIndex = (voters: readonly NodeId[], indexOf: (voter: NodeId) => number): number => {
  if (voters.length === 0) return 0
  const descending = voters.map(indexOf).sort((a, b) => b - a)
  return descending[majorityOf(voters.length) - 1]!
}

/**
 * The result of a vote among `voters`. `voteOf` returns undefined for a voter that has not responded. An empty list
 * never wins.
 */
export const majorityVote = (
  voters: readonly NodeId[],
  voteOf: (voter: NodeId) => boolean | undefined,
): VoteOutcome => {
  const needed = majorityOf(voters.length)
  let granted = 0
  let refused = 0
  for (const voter of voters) {
    const vote = voteOf(voter)
    if (vote === true) granted += 1
    if (vote === false) refused += 1
  }
  if (granted >= needed) return 'won'
  return voters.length - refused < needed ? 'lost' : 'pending'
}

/** Like `majorityIndex`, but a joint configuration needs both majorities (thesis §4.3). */
export const quorumIndex = (configuration: Configuration, indexOf: (voter: NodeId) => number): number => {
  const incoming = majorityIndex(configuration.voters, indexOf)
  if (configuration.votersOutgoing.length === 0) return incoming
  return Math.min(incoming, majorityIndex(configuration.votersOutgoing, indexOf))
}

/** Like `majorityVote`, but a joint configuration needs both majorities. */
export const quorumVote = (
  configuration: Configuration,
  voteOf: (voter: NodeId) => boolean | undefined,
): VoteOutcome => {
  const incoming = majorityVote(configuration.voters, voteOf)
  if (configuration.votersOutgoing.length === 0) return incoming
  const outgoing = majorityVote(configuration.votersOutgoing, voteOf)
  if (incoming === 'lost' || outgoing === 'lost') return 'lost'
  return incoming === 'won' && outgoing === 'won' ? 'won' : 'pending'
}

/** Whether the voters that satisfy `predicate` form a quorum. */
export const isQuorum = (configuration: Configuration, predicate: (voter: NodeId) => boolean): boolean =>
  quorumVote(configuration, predicate) === 'won'
