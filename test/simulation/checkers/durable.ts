/**
 * Checks durability. Committed entries are on the disks of a quorum and are never truncated. Applied entries are on the
 * node's own disk. A leader never lowers its commit index, and raises it only to an entry of its own term, because an
 * older entry on a quorum can still be overwritten (Raft §5.4.2).
 */
import type { Configuration, Entry } from '../../../raft/index.ts'
import { emptyConfiguration, epochOf } from '../../../raft/index.ts'
import type { History } from '../history.ts'
import type { Machine } from '../world/machine.ts'
import type { Check } from './checker.ts'
import { configurationOn, entryAt, holds, isOnQuorum, type Mark } from './holdings.ts'
import type { View } from './view.ts'

type ConfigurationEntry = Extract<Entry, { type: 'configuration' }>

export const durable =
  (history: History): Check =>
  fail => {
    let world: View | null = null
    /** The latest committed configuration. */
    let current: { readonly index: number; readonly configuration: Configuration } = {
      index: 0,
      configuration: emptyConfiguration,
    }
    /** Configurations that were handed to any disk. A leader may use them before they are durable. */
    const proposed = new Map<string, ConfigurationEntry>()
    const sentCommits = new Map<string, number>()
    /** For each machine, the index up to which committed entries are on its disk and must stay there. */
    const retained = new Map<Machine, number>()
    const retain = (machine: Machine, index: number): void => {
      const term = history.termAt(index)
      if (index > (retained.get(machine) ?? 0) && term !== undefined && holds(machine, { index, term }))
        retained.set(machine, index)
    }

    return {
      name: 'durable',
      begin(view) {
        world = view
      },
      committed({ entry }) {
        if (entry.type === 'configuration')
          current = { index: entry.index, configuration: entry.configuration }
        if (world === null) return
        const { machines } = world
        for (const machine of machines) retain(machine, entry.index)
        if (isOnQuorum(machines, current.configuration, entry)) return
        const newer = [...proposed.values()].filter(
          one => one.index > current.index && one.term >= entry.term,
        )
        if (newer.some(({ configuration }) => isOnQuorum(machines, configuration, entry))) return
        if (!isOnOtherQuorum(world, current.index, entry))
          fail(`entry ${entry.index} of term ${entry.term} was applied, and no quorum has it on disk`)
      },
      applied({ machine, state }) {
        const stored = machine.disk.durable()
        const last = stored?.entries.at(-1)?.index ?? stored?.snapshot?.index ?? 0
        if (Math.max(last, machine.disk.snapshotIndex()) < state.index)
          fail(`${machine.id} applied entry ${state.index}; its disk ends at ${last}`)
      },
      received({ machine, match }) {
        retain(machine, Math.min(match, history.state.index))
      },
      writing({ machine, writes }) {
        for (const entry of writes.flatMap(({ entries }) => entries))
          if (entry.type === 'configuration') proposed.set(`${entry.index} ${entry.term}`, entry)
        const index = retained.get(machine) ?? 0
        for (const { truncateFrom, snapshot } of writes) {
          // The cluster was recovered, so this machine discards its log of the old epoch.
          if (snapshot !== null && isOfNewerEpoch(snapshot.configuration, machine))
            return void retained.delete(machine)
          if (truncateFrom !== null && truncateFrom <= index)
            fail(
              `${machine.id} truncates its log from entry ${truncateFrom}, although it has the committed entry ${index}`,
            )
          if (snapshot !== null && snapshot.index < index)
            fail(
              `${machine.id} replaces its log with a snapshot of entry ${snapshot.index}, although it has the committed entry ${index}`,
            )
        }
      },
      sent({ machine, message }) {
        if (message.type !== 'append') return
        const key = `${machine.id} ${message.term}`
        const before = sentCommits.get(key)
        sentCommits.set(key, message.commit)
        if (before === undefined || message.commit === before) return
        if (message.commit < before)
          fail(
            `${machine.id} lowered its commit index from ${before} to ${message.commit} in term ${message.term}`,
          )
        const entry = entryAt(machine.disk.durable()?.entries ?? [], message.commit)
        if (entry !== undefined && entry.term < message.term)
          fail(
            `${machine.id} committed in term ${message.term} up to entry ${entry.index} of term ${entry.term}`,
          )
      },
    }
  }

const isOfNewerEpoch = (configuration: Configuration, machine: Machine): boolean =>
  epochOf(configuration).number > epochOf(configurationOn(machine) ?? undefined).number

/** The leader may have used a newer configuration that is on some disk or in its memory. */
const isOnOtherQuorum = (world: View, currentIndex: number, mark: Mark): boolean =>
  world.machines.some(machine => {
    const newer = (machine.disk.durable()?.entries ?? []).filter(entry => entry.index > currentIndex)
    const isOnDisk = newer.some(
      entry => entry.type === 'configuration' && isOnQuorum(world.machines, entry.configuration, mark),
    )
    const status = machine.node?.consensus.status()
    const isInMemory =
      status?.role === 'leader' &&
      isOnQuorum(world.machines, { voters: status.voters, votersOutgoing: [] }, mark)
    return isOnDisk || isInMemory
  })
