/**
 * Determines which machines have an entry on disk, and whether they form a quorum. This duplicates the Raft code on
 * purpose, so that a bug there cannot hide from the checkers.
 */
import type { Configuration, Entry } from '../../../raft/index.ts'
import type { Machine } from '../world/machine.ts'

export type Mark = { readonly index: number; readonly term: number }

/** Whether the machine would still have the entry, or a snapshot with it, after a power cut. */
export const holds = (machine: Machine, { index, term }: Mark): boolean => {
  const stored = machine.disk.durable()
  if (stored === null) return false
  if ((stored.snapshot?.index ?? 0) >= index) return true
  return entryAt(stored.entries, index)?.term === term
}

/** Returns the entry at `index` from a list without gaps. */
export const entryAt = (entries: readonly Entry[], index: number): Entry | undefined =>
  entries[index - (entries[0]?.index ?? 0)]

type Voters = Pick<Configuration, 'voters' | 'votersOutgoing'>

/** Whether `of` contains a majority of the voters. In joint consensus, both voter sets need a majority. */
export const isMajority = ({ voters, votersOutgoing }: Voters, of: ReadonlySet<string>): boolean => {
  const isMost = (list: readonly string[]) => 2 * list.filter(id => of.has(id)).length > list.length
  return isMost(voters) && (votersOutgoing.length === 0 || isMost(votersOutgoing))
}

/** Whether a majority has the entry durably. */
export const isOnQuorum = (machines: readonly Machine[], voters: Voters, mark: Mark): boolean =>
  isMajority(voters, new Set(machines.filter(machine => holds(machine, mark)).map(({ id }) => id as string)))

/** Returns the newest configuration on the machine's disk. */
export const configurationOn = (machine: Machine): Configuration | null => {
  const stored = machine.disk.durable()
  const newest = stored?.entries.findLast(entry => entry.type === 'configuration')
  return newest?.type === 'configuration' ? newest.configuration : (stored?.snapshot?.configuration ?? null)
}
