/** `tutti volume backups`: lists the backups of a volume, newest first. */
import type { VolumeBackupView } from '../../../node/dialects/native/schema/volume-backups.ts'
import { argument, type Command, option } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { type Column, print } from '../../output/list.ts'
import { DEPLOY_TIMEOUT_MS } from '../../output/report.ts'
import { bytes, day } from '../../output/time.ts'

const columns: readonly Column<VolumeBackupView>[] = [
  { title: 'BACKUP', cell: backup => backup.id },
  { title: 'TIME', cell: backup => day(backup.at, true) },
  { title: 'SIZE', cell: backup => (backup.bytes === null ? null : bytes(backup.bytes)) },
  { title: 'TARGET', cell: backup => backup.target },
  { title: 'NODE', cell: backup => backup.node },
  { title: 'KIND', cell: backup => (backup.scheduled ? 'scheduled' : 'manual') },
  { title: 'GROUP', cell: backup => backup.group.join(', ') || null, as: 'text' },
]

export const command: Command = {
  arguments: [argument('volume', 'volume name, also of a removed volume', 'one')],
  options: [option('--target <name>', 'search only this backup target')],
  examples: ['tutti volume backups data', 'tutti volume backups shop/pgdata -o json'],
  timeoutMs: DEPLOY_TIMEOUT_MS,
  async run({ args: [name = ''], flags }, session) {
    const { items, warnings } = await session.client.volumeBackups(name, flags.text('target'))
    for (const warning of warnings)
      session.terminal.note(`${session.errorStyle.paint('bad', 'warning:')} ${escapeLine(warning)}\n`)
    await print({ items, columns, name: ({ id }) => id, empty: `no backups of ${escapeLine(name)}` }, session)
  },
}
