/**
 * The wording of protocol 4 and lower, for messages that protocol 5 reworded.
 *
 * `apply` stores rejection messages in the replicated state: in the deduplication table, and in the reasons of failed rollouts
 * and runs. Snapshots and digests include them. While any member has an older protocol, and when such entries are replayed, the
 * stored bytes must equal those of the older version, or the replicas diverge.
 */
import type { State } from '../state/state.ts'
import { protocolLevel } from './protocol.ts'

/** Each pattern is anchored, so that user input inside another message cannot match it. The first match applies. */
const LEGACY: readonly (readonly [current: RegExp, legacy: string])[] = [
  [/^((?:min |max )?must be) an integer (from \S+ to \S+)$/, '$1 a whole number $2'],
  [/^count must be an integer (from 0 to \d+)$/, 'a count is a whole number $1'],
  [/^([<>]) requires an integer$/, '$1 takes a whole number'],
  [/^silentMs must be a non-negative integer$/, 'a silence is a whole number of milliseconds'],
  [/^(".*") is not a valid (capability|option), such as (NET_ADMIN|ndots:2)$/s, '$1 is no $2, as $3 is'],
  [/^(".*") is not a valid ulimit(; these are: [a-z, ]+)$/s, '$1 is no such limit$2'],
  [/^(".*") is not a valid ([^"]+)(?<! is named twice)$/s, '$1 is no $2'],
  [/^(\S+) is not a valid voter count(: choose [\d, ]+)$/, '$1 is no number of voters$2'],
  [/^([\d.]+) is not a routable unicast address$/, '$1 leads to no certain machine'],
  [/^cannot be combined with (.+)(?<! is named twice)$/, 'cannot go with $1'],
  [/^must be a string$/, 'must be a text'],
  [/^must be a boolean$/, 'must be a switch'],
  [/^requires a metric(: cpu, memory, connections or query)$/, 'needs something to go by$1'],
  [/^(needs a second region in place\.regions) for the standby capacity$/, '$1, where the room is kept'],
  [
    /^(node \S+) is already a member, but its Raft log is missing$/,
    '$1 is a member whose log was on its disk, and is there no more',
  ],
  [/^This was already a rollback(, so its pods stay as they are)$/, 'This was the way back already$1'],
  [
    /^The version is unchanged(, so there is none to) roll back to$/,
    'Its version is the one before$1 go back to',
  ],
  [
    /^(No earlier version) became available(, so there is none to) roll back to$/,
    '$1 has stayed up$2 go back to',
  ],
  [/^It cannot roll back (to generation \d+: )/, 'It cannot go back $1'],
]

/** Returns the message in the wording that every member stores. */
export const storedMessage = (state: Pick<State, 'nodes'>, message: string): string => {
  const rule = protocolLevel(state) < 5 && LEGACY.find(([current]) => current.test(message))
  return rule ? message.replace(...rule) : message
}
