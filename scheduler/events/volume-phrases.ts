/** The events of `volume/…` commands. Routine reports, such as a new standby copy, produce none. */
import type { NodeId } from '../model/node.ts'
import type { VolumeStatus } from '../model/volume.ts'
import { isSame } from '../primitives/canonical.ts'
import { amount, shortened } from '../primitives/phrases.ts'
import { type VolumeObject, volumeStatusOf } from '../rules/volumes/status.ts'
import { spanOf } from '../rules/workloads/batch-phrases.ts'
import type { State } from '../state/state.ts'
import type { VolumeCommand } from '../state/volume-commands.ts'

type Phrase = { readonly verb: string; readonly text: string }

const when = (condition: unknown, verb: string, text: string): readonly Phrase[] =>
  condition ? [{ verb, text }] : []

/** `before` is null if the command created the volume. */
export const volumePhrases = (
  before: VolumeObject | null,
  after: VolumeObject,
  command: VolumeCommand,
  { nodes }: Pick<State, 'nodes'>,
): readonly Phrase[] => {
  const old: VolumeStatus = before === null ? { epoch: 0, standbys: [] } : volumeStatusOf(before)
  const status = volumeStatusOf(after)
  const nameOf = (id: NodeId | null): string => (id === null ? 'none' : (nodes.get(id)?.name ?? id))
  const owner = nameOf(after.spec.node)
  switch (command.type) {
    case 'volume/SetStandbys': {
      const isChanged = !isSame(
        old.standbys.map(({ node }) => node),
        command.standbys,
      )
      const { standbyProblem: problem } = status
      return [
        ...when(isChanged, 'standbys', command.standbys.map(nameOf).join(', ') || 'none'),
        ...when(problem !== undefined && problem !== old.standbyProblem, 'degraded', problem ?? ''),
      ]
    }
    case 'volume/ReportCopy': {
      const { copy, error } = old.standbys.find(({ node }) => node === command.node)!
      const node = nameOf(command.node)
      return command.error === undefined
        ? when(copy === undefined || error !== undefined, 'copied', `node ${node} has a complete copy`)
        : when(error === undefined, 'copy-failed', `on node ${node}: ${command.error}`)
    }
    case 'volume/Alert':
      return [
        ...when(
          status.isStale && !old.isStale,
          'copy-stale',
          'its newest standby copy is older than its policy allows',
        ),
        ...when(
          old.isStale && !status.isStale && status.standbys.some(({ copy }) => copy),
          'copied',
          'it has a recent copy again',
        ),
        ...when(
          status.backup?.isOverdue && !old.backup?.isOverdue,
          'backup-overdue',
          'a scheduled backup has not completed',
        ),
      ]
    case 'volume/Promote': {
      const { pending } = status
      const lossMs = pending?.type === 'promote' ? Math.max(0, pending.writtenUntilMs - pending.asOfMs) : 0
      const how = command.isAutomatic ? 'automatically' : 'by a user'
      const text = `from ${nameOf(before!.spec.node)} to ${owner}, ${how}: at most ${spanOf(lossMs)} of writes are lost`
      return [{ verb: 'promoted', text }]
    }
    case 'volume/Revert':
      return [
        {
          verb: 'reverted',
          text: `to ${owner}, which returned before the copy was activated: no writes are lost`,
        },
      ]
    case 'volume/Restore':
      return [{ verb: 'restoring', text: `on node ${owner}` }]
    case 'volume/Activated':
      return command.error === undefined
        ? [{ verb: old.pending?.type === 'restore' ? 'restored' : 'activated', text: `on node ${owner}` }]
        : when(old.pending?.error === undefined, 'activation-failed', `on node ${owner}: ${command.error}`)
    case 'volume/Move':
      return command.to === null
        ? [{ verb: 'staying', text: 'its move to another node was cancelled' }]
        : [{ verb: 'moving', text: `from ${owner} to ${nameOf(command.to)}` }]
    case 'volume/ReportMove':
      return [
        ...when(command.step === 'done', 'moved', `to ${owner}`),
        ...when(
          command.step === 'failed' && status.move === undefined,
          'staying',
          `its move to ${nameOf(command.node)} kept failing, and was cancelled: ${shortened(command.error ?? '')}`,
        ),
        ...when(
          status.move?.error && !old.move?.error,
          'move-failed',
          `it is retried: ${status.move?.error}`,
        ),
      ]
    case 'volume/BackedUp': {
      const { last, failure } = command
      return [
        ...when(
          last,
          'backed-up',
          `${amount(last?.bytes ?? 0)}, of which ${amount(last?.addedBytes ?? 0)} are new`,
        ),
        ...when(failure, 'backup-failed', status.backup?.failure?.message ?? ''),
      ]
    }
    case 'volume/ReportAside': {
      const { node, added, removed } = command
      const isChanged = !isSame(old.setAside, status.setAside)
      return [
        ...when(isChanged && added, 'set-aside', `node ${nameOf(node)} keeps its previous files as ${added}`),
        ...when(isChanged && removed, 'aside-removed', `${removed} on node ${nameOf(node)}`),
      ]
    }
  }
}
