/**
 * Checks that membership changes are safe. The quorums of each configuration overlap with those of the previous one,
 * which must already be committed. The proposing leader has committed an entry of its own term (Raft thesis §4;
 * raft-dev, July 2015). Each node uses the latest configuration in its own log.
 */
import type { Configuration, Entry } from '../../../raft/index.ts'
import type { Machine } from '../world/machine.ts'
import type { Check } from './checker.ts'
import { configurationOn, isOnQuorum } from './holdings.ts'
import type { View } from './view.ts'

type ConfigurationEntry = Extract<Entry, { type: 'configuration' }>

export const configuration: Check = fail => {
  let world: View | null = null
  const checked = new Set<string>()

  /** `log` holds all earlier entries that are on this disk or being written. */
  const checkChange = (entry: ConfigurationEntry, log: readonly Entry[]): void => {
    const before = log.findLast((one): one is ConfigurationEntry => one.type === 'configuration')
    if (before === undefined || world === null) return
    const { machines } = world
    const what = `${describe(entry.configuration)} at entry ${entry.index} of term ${entry.term}`
    if (!isSafeStep(before.configuration, entry.configuration))
      return fail(
        `${what} follows ${describe(before.configuration)}: their quorums may have no node in common`,
      )
    if (!isOnQuorum(machines, before.configuration, before))
      return fail(`${what} was proposed while that of entry ${before.index} was not committed`)
    const first = log.find(one => one.term === entry.term) ?? entry
    if (!isOnQuorum(machines, before.configuration, first))
      fail(`${what} was proposed by a leader that had committed nothing in its term`)
  }

  const checkVoters = (machine: Machine): void => {
    if (!machine.disk.isIdle()) return
    const written = configurationOn(machine)?.voters ?? []
    const status = machine.node?.consensus.status()
    // A Raft core that is still waiting for its disk has no configuration.
    const voters = status === undefined || status.role === 'none' ? written : status.voters
    if (!isSame(voters, written))
      fail(`${machine.id} uses the voters ${voters.join(' ')}, but its log has ${written.join(' ')}`)
  }

  return {
    name: 'configuration',
    begin(view) {
      world = view
    },
    writing({ machine, writes }) {
      for (const [position, write] of writes.entries())
        for (const entry of write.entries) {
          const key = `${entry.index} ${entry.term}`
          if (entry.type !== 'configuration' || checked.has(key)) continue
          checked.add(key)
          const given = writes.slice(0, position + 1).flatMap(one => one.entries)
          const stored = machine.disk.durable()?.entries ?? []
          checkChange(entry, effectiveLog([...stored, ...given], entry.index))
        }
    },
    applied: ({ machine }) => checkVoters(machine),
    atEnd({ machines }) {
      for (const machine of machines) checkVoters(machine)
    },
  }
}

/**
 * Returns the effective log before `end`. If an index occurs twice, the later entry has overwritten the earlier one.
 */
const effectiveLog = (entries: readonly Entry[], end: number): readonly Entry[] => {
  const byIndex = new Map<number, Entry>()
  for (const entry of entries) if (entry.index < end) byIndex.set(entry.index, entry)
  return [...byIndex.values()].sort((a, b) => a.index - b.index)
}

const isSafeStep = (from: Configuration, to: Configuration): boolean => {
  if (from.votersOutgoing.length > 0) return to.votersOutgoing.length === 0 && isSame(to.voters, from.voters)
  if (to.votersOutgoing.length > 0) return isSame(to.votersOutgoing, from.voters)
  const removed = from.voters.filter(id => !to.voters.includes(id))
  const added = to.voters.filter(id => !from.voters.includes(id))
  return removed.length + added.length <= 1
}

const isSame = (one: readonly string[], other: readonly string[]): boolean =>
  [...one].sort().join() === [...other].sort().join()

const describe = ({ voters, votersOutgoing }: Configuration): string =>
  [...voters, ...(votersOutgoing.length > 0 ? ['outgoing', ...votersOutgoing] : [])].join(' ')
