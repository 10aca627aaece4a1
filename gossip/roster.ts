/** Adds members to the view. Only the caller can do that, by `join` and `admit`: gossip about unknown nodes is ignored. */
import { mergeRumor } from './claims.ts'
import type { Core } from './core.ts'
import type { Member } from './member.ts'

/** Adds members with their last known state. `isStarted`: this node runs the protocol. */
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
  // A new member is still starting. Before the own start, members may have run for long.
  if (isStarted) peers.noteArrival(entry.id, nowMs)
  out.report({ type: 'member-alive', member, before: null })
}
