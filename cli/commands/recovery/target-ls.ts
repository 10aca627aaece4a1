/** `tutti backup-target ls`: lists backup targets, with the last backup of the cluster's state in each. */
import type { BackupTargetView } from '../../../node/dialects/native/schema/backup-targets.ts'
import type { Command } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { isForPeople } from '../../output/format.ts'
import { type Column, print } from '../../output/list.ts'
import { age } from '../../output/time.ts'

const formatState = ({ stateBackup, stateFailure, isStateOverdue }: BackupTargetView): string | null => {
  const last = stateBackup && `${age(Date.now() - Date.parse(stateBackup.at))} ago`
  return (
    [
      last,
      stateFailure ? 'failing' : stateBackup?.isComplete === false && 'next is due',
      isStateOverdue && 'overdue',
    ]
      .filter(Boolean)
      .join(', ') || null
  )
}

const columns: readonly Column<BackupTargetView>[] = [
  { title: 'TARGET', cell: target => target.name },
  { title: 'DEFAULT', cell: target => (target.isDefault ? 'yes' : null) },
  { title: 'VOLUMES', cell: target => String(target.volumeCount) },
  { title: 'STATE BACKUP', cell: formatState },
  { title: 'NODES', cell: target => target.nodes.join(', ') || null },
  { title: 'URL', cell: target => target.url, as: 'text' },
]

const listNotes = ({ stateFailure, warnings, awaitedVolumes }: BackupTargetView): readonly string[] => [
  ...(stateFailure === null ? [] : [`the state is not backed up: ${stateFailure.message}`]),
  ...warnings,
  ...awaitedVolumes.map(({ name, node, error }) =>
    error === null
      ? `volume ${name} is not restored yet: a node named ${node} restores it`
      : `volume ${name} could not be restored on ${node}: ${error}`,
  ),
]

export const command: Command = {
  examples: ['tutti backup-target ls', 'tutti backup-target ls -o json'],
  async run(_call, session) {
    const items = await session.client.backupTargets()
    await print({ items, columns, name: target => target.name, empty: 'no backup targets' }, session)
    if (!isForPeople(session.format)) return
    for (const note of new Set(items.flatMap(listNotes))) session.terminal.note(`! ${escapeLine(note)}\n`)
  },
}
