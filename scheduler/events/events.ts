/** Makes events for people and scripts from the row changes of an entry. Pure, so equal on all nodes. */

import type { Token } from '../model/access.ts'
import { isEnded } from '../model/lifecycle.ts'
import type { Meta } from '../model/meta.ts'
import type { NetworkFailures } from '../model/network.ts'
import type { ClusterObject } from '../model/object.ts'
import { objectKey } from '../model/object-key.ts'
import type { Pod } from '../model/pod.ts'
import type { Workload } from '../model/workload.ts'
import { isSame } from '../primitives/canonical.ts'
import { diskWords } from '../rules/nodes/disk.ts'
import { durationOf } from '../rules/nodes/zone-loss.ts'
import { batchPhrase, whyRemoved } from '../rules/workloads/batch-phrases.ts'
import type { EntryChanges, RowChange } from '../state/changes.ts'
import type { ClusterEvent, Command } from '../state/commands.ts'
import type { State } from '../state/state.ts'
import { slotKey } from '../state/tables.ts'
import { machinePhrases } from './machine-phrases.ts'
import { rolloutEvent } from './rollout-phrases.ts'
import { missedPhrases } from './run-phrases.ts'

type Phrase = Pick<ClusterEvent, 'subject' | 'verb'> & { readonly text?: string }

type Names = Pick<State, 'nodes'>

/** In the order in which things happened. Writes that only keep a row up to date make no event. `names`: the state after the entry, or later. */
export const eventsOf = ({ command, changes }: EntryChanges, names: Names): ClusterEvent[] =>
  changes.flatMap(change =>
    phrasesOf(change, commandOf(command, change), names).map(({ subject, verb, text = '' }) => ({
      index: change.index,
      atMs: change.atMs,
      subject,
      verb,
      text,
    })),
  )

/** By a client. Commands of a group write one index, but different times. */
const isModified = (before: Meta, after: Meta): boolean =>
  before.modifiedIndex !== after.modifiedIndex || before.modifiedAtMs !== after.modifiedAtMs

/** A change in a group has the words of the one command that made it. */
const commandOf = (command: Command, { part = 0, atMs }: RowChange): Command =>
  command.type === 'group/Apply' ? { ...command.commands[part]!, atMs } : command

const phrasesOf = (change: RowChange, command: Command, names: Names): readonly Phrase[] => {
  switch (change.table) {
    case 'workload':
      return workloadPhrases(change.before, change.after, command)
    case 'pod':
      return podPhrases(change.before, change.after, command, names)
    case 'object':
      return objectPhrases(change.before, change.after)
    case 'node':
      return nodePhrases(change, command)
    case 'token':
      return tokenPhrases(change.before, change.after)
    case 'cluster':
      return clusterPhrases(change, command)
  }
}

const workloadPhrases = (
  before: Workload | null,
  after: Workload | null,
  command: Command,
): readonly Phrase[] => {
  // The new name has an event of its own.
  if (after === null)
    return command.type === 'workload/Rename'
      ? []
      : [{ subject: `workload/${before!.spec.name}`, verb: 'removed', text: whyRemoved(before!, command) }]
  const { spec, generation, pending } = after
  const subject = `workload/${spec.name}`
  if (before === null && command.type === 'workload/Rename')
    return [{ subject, verb: 'renamed', text: `from ${command.name}` }]
  if (before === null) {
    const wanted = spec.kind === 'global' ? 'one pod per matching node' : `${spec.count} wanted`
    return [{ subject, verb: 'created', text: `${spec.kind}, ${wanted}` }]
  }
  const told = rolloutEvent(before, after, command)
  if (told !== null) return [{ subject, ...told }]
  if (!isModified(before, after)) {
    if (after.isAsleep !== before.isAsleep) {
      const text = `nobody has used it for ${durationOf(spec.sleepAfterMs ?? 0)}`
      return [
        after.isAsleep ? { subject, verb: 'asleep', text } : { subject, verb: 'woken', text: 'it is used' },
      ]
    }
    const missed = missedPhrases(before, after)
    if (missed.length > 0) return missed.map(phrase => ({ subject, ...phrase }))
    const ended = batchPhrase(before, after)
    if (ended !== null) return [{ subject, ...ended }]
    const known = new Set(before.pending.map(({ slot }) => slot))
    return pending
      .filter(({ slot }) => !known.has(slot))
      .map(({ slot, reason }) => ({
        subject: `pod/${slotKey(spec.name, slot)}`,
        verb: 'pending',
        text: reason,
      }))
  }
  switch (command.type) {
    case 'workload/Scale':
    case 'pod/Remove':
      return [{ subject, verb: 'scaled', text: `from ${before.spec.count} to ${spec.count}` }]
    case 'workload/Autoscale':
      return [
        { subject, verb: 'scaled', text: `from ${before.spec.count} to ${spec.count}: ${command.reason}` },
      ]
    case 'workload/Stop':
      return [{ subject, verb: 'stopped' }]
    case 'workload/Restart':
      return [{ subject, verb: before.stopped ? 'started' : 'restarted' }]
    default: {
      const text = generation === before.generation ? 'its pods run on' : 'its pods are replaced'
      return [{ subject, verb: 'changed', text }]
    }
  }
}

const podPhrases = (
  before: Pod | null,
  after: Pod | null,
  command: Command,
  { nodes }: Names,
): readonly Phrase[] => {
  if (after === null)
    return command.type === 'pod/Remove'
      ? [{ subject: `pod/${slotKey(before!.workload, before!.slot)}`, verb: 'removed' }]
      : []
  const subject = `pod/${slotKey(after.workload, after.slot)}`
  if (before === null) {
    const { candidates, cause } = after.decision
    // A node that has left since may be in the record only.
    const known = nodes.get(after.node) ?? candidates.find(candidate => candidate.node === after.node)
    const node = known?.name ?? after.node
    return [{ subject, verb: 'assigned', text: `to ${node} (${cause})` }]
  }
  const text = after.reason ?? ''
  // The pods of a removed workload stop with it, which is one event.
  if (after.desired !== before.desired)
    return command.type === 'workload/Remove' ? [] : [{ subject, verb: 'retired', text }]
  if (after.movesTo !== before.movesTo)
    return [
      after.movesTo === undefined
        ? { subject, verb: 'staying', text: 'its move to another node was called off' }
        : { subject, verb: 'moving', text: 'to another node, for a more even load' },
    ]
  const isChecked = after.health === 'healthy' || after.health === 'unhealthy'
  return [
    ...(after.restarts > before.restarts ? [{ subject, verb: 'restarted', text }] : []),
    ...(after.state !== before.state ? [{ subject, verb: after.state, text }] : []),
    ...(after.health !== before.health && isChecked && !isEnded(after.state)
      ? [{ subject, verb: after.health, text }]
      : []),
  ]
}

const objectPhrases = (before: ClusterObject | null, after: ClusterObject | null): readonly Phrase[] => {
  // Apart from clients, only `apply` itself writes objects: the node of a volume, the address of a service.
  if (before && after && !isModified(before, after)) return []
  const subject = objectKey((after ?? before)!.spec)
  return [{ subject, verb: before === null ? 'created' : after === null ? 'removed' : 'changed' }]
}

const nodePhrases = (
  { before, after, part }: Extract<RowChange, { table: 'node' }>,
  command: Command,
): readonly Phrase[] => {
  if (after === null) return []
  const subject = `node/${after.name}`
  if (before === null) {
    const text =
      command.type === 'node/Join' ? `at ${after.address} with token ${command.tokenId}` : 'as the first node'
    return [{ subject, verb: 'joined', text }]
  }
  // An earlier command of the group may have written the same index.
  if (after.modifiedIndex === before.modifiedIndex && part === undefined) return []
  switch (command.type) {
    case 'node/Stop':
      return [{ subject, verb: 'stopped', text: stopText(command.keepPodsMs) }]
    case 'node/SetDisk': {
      const { problem } = command
      const text =
        problem === null
          ? 'it has room again, and gets new pods'
          : `${diskWords(problem)}: it gets no new pods`
      return [{ subject, verb: 'disk', text }]
    }
    case 'node/Verdict':
      return [{ subject, verb: after.state, text: command.reason }]
    case 'node/Drain':
      return [
        {
          subject,
          verb: 'drained',
          text:
            command.withinMs === undefined
              ? (after.ailing ?? '')
              : `its machine is gone in ${durationOf(command.withinMs)}`,
        },
      ]
    case 'node/Activate':
      return [{ subject, verb: 'activated' }]
    case 'node/Leave':
      return [{ subject, verb: 'left' }]
    case 'node/Set':
      return after.cordoned === before.cordoned
        ? [{ subject, verb: 'changed', text: 'its labels or taints' }]
        : [{ subject, verb: after.cordoned ? 'cordoned' : 'uncordoned' }]
    default:
      if (before.state !== 'alive') return [{ subject, verb: 'alive', text: 'it came back' }]
      if (before.stopped !== undefined) return [{ subject, verb: 'alive', text: 'it runs again' }]
      if (before.address === after.address && !isSame(before.network?.failures, after.network?.failures))
        return reloadPhrases(subject, before.network?.failures, after.network?.failures)
      return [{ subject, verb: 'changed', text: `now at ${after.address}` }]
  }
}

const reloadPhrases = (
  subject: string,
  before: NetworkFailures = {},
  after: NetworkFailures = {},
): readonly Phrase[] =>
  (['nftables', 'haproxy', 'policies'] as const).flatMap(part => {
    if (before[part] === after[part]) return []
    return after[part] === undefined
      ? { subject, verb: 'reloaded', text: `${part}: the configuration is in effect again` }
      : { subject, verb: 'reload-failed', text: `${part}: ${after[part]}` }
  })

const stopText = (keepPodsMs: number): string =>
  keepPodsMs === 0
    ? 'its pods end with it, and move'
    : `it is expected back: its pods are kept for ${durationOf(keepPodsMs)}`

/** A use of a join token is told by the node that joins, and an expired token is deleted without an event. */
const tokenPhrases = (before: Token | null, after: Token | null): readonly Phrase[] => {
  if (after === null) return []
  const subject = `token/${after.id}`
  if (before === null) {
    const text = after.kind === 'join' ? 'admits nodes' : `role ${after.role}`
    return [{ subject, verb: 'created', text }]
  }
  return after.revoked && !before.revoked ? [{ subject, verb: 'revoked' }] : []
}

const clusterPhrases = (
  { before, after }: Extract<RowChange, { table: 'cluster' }>,
  command: Command,
): readonly Phrase[] => {
  const subject = 'cluster'
  switch (command.type) {
    case 'cluster/Init':
      return [{ subject, verb: 'initialised', text: `${after!.name} by node ${command.node.name}` }]
    case 'cluster/SetVoters':
      return [{ subject, verb: 'changed', text: `at most ${command.votersMax} nodes vote` }]
    case 'cluster/SetZoneLoss':
    case 'cluster/SetRegionLoss': {
      const place = command.type === 'cluster/SetZoneLoss' ? 'zone' : 'region'
      const text =
        command.waitMs === null
          ? `the work of a ${place} that is lost as a whole waits until it is back`
          : `the work of a ${place} that is lost as a whole moves after ${durationOf(command.waitMs)}`
      return [{ subject, verb: 'changed', text }]
    }
    case 'cluster/SetMachines':
    case 'cluster/TrackMachines':
      return machinePhrases(before?.machines, after?.machines)
    case 'cluster/SetNetwork':
      return [{ subject, verb: 'changed', text: `pods have addresses of ${after!.network!.pods}` }]
    // A node that had the key of secrets has left, which is an event of its own.
    case 'node/Leave':
      return []
    case 'cluster/ShareKeys': {
      const isNew = after?.secretKey !== before?.secretKey
      return [{ subject, verb: 'changed', text: `it has a new ${isNew ? '' : 'recovery '}key for secrets` }]
    }
    default:
      return before === null ? [] : [{ subject, verb: 'changed' }]
  }
}
