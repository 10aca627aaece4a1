/**
 * Adds members to the member list. Only the `join` and `admit` inputs can do that: gossip about unknown nodes is
 * ignored.
 */
import { mergeRumor } from './claims.ts'
import type { Core } from './core.ts'
import type { Member } from './member.ts'

/** Adds members with their last known state. `isStarted` is true if this node is already running the protocol. */
export function learnMembers(core: Core, members: readonly Member[], isStarted: boolean): void {
  const { peers, self, out } = core
  for (const member of members) {
    if (member.id !== self.id && !peers.has(member.id) && member.state === 'alive') {
      peers.set(member)
      out.report({ type: 'member-alive', member, before: null })
      continue
    }
    admitMember(core, member, isStarted)
    mergeRumor(core, { member, by: member.id }, null)
  }
}

type RosterEntry = Pick<Member, 'id' | 'addresses' | 'metadata'>

export function admitMember({ peers, self, out, nowMs }: Core, entry: RosterEntry, isStarted: boolean): void {
  if (entry.id === self.id || peers.has(entry.id)) return
  const member: Member = {
    id: entry.id,
    incarnation: 0,
    state: 'alive',
    addresses: [...entry.addresses],
    metadata: { ...entry.metadata },
  }
  peers.set(member)
  // A member admitted while this node runs is new and still starting. One admitted earlier may have been up for a long
  // time.
  if (isStarted) peers.noteArrival(entry.id, nowMs)
  out.report({ type: 'member-alive', member, before: null })
}
