/** `tutti volume ls`: lists volumes with their node, size, users, last backup and standby copies. */
import type { VolumeView } from '../../../node/dialects/native/schema/api.ts'
import { argument } from '../../command.ts'
import { type Column, listCommand } from '../../output/list.ts'
import { bytes } from '../../output/time.ts'
import { formatBackup, formatCopies, formatNotes } from '../../output/volume-protection.ts'
import { onlyNamed } from '../../target.ts'

const locationOf = ({ node, movingTo, shared, driver, options }: VolumeView): string => {
  if (shared)
    return driver === undefined
      ? 'every node'
      : `any node (${options?.type && driver === 'local' ? options.type : driver})`
  if (node === null) return 'none yet'
  return movingTo === null ? node : `${node} → ${movingTo}`
}

const columns: readonly Column<VolumeView>[] = [
  { title: 'VOLUME', cell: volume => volume.name },
  { title: 'NODE', cell: locationOf },
  { title: 'SIZE', cell: volume => (volume.bytes === null ? null : bytes(volume.bytes)) },
  { title: 'USED BY', cell: volume => volume.users.join(', ') || null, as: 'text' },
]

/** Each is shown only if some volume has a value. */
const PROTECTION_COLUMNS = [
  { title: 'BACKUP', cell: formatBackup, as: 'text' },
  { title: 'COPIES', cell: formatCopies, as: 'text' },
  { title: 'NOTES', cell: formatNotes, as: 'text' },
] as const

const columnsOf = (volumes: readonly VolumeView[]): readonly Column<VolumeView>[] => [
  ...columns,
  ...PROTECTION_COLUMNS.filter(({ cell }) => volumes.some(volume => cell(volume) !== null)),
]

export const command = listCommand(
  argument('volume', 'show only these volumes', 'any'),
  ['tutti volume ls', 'tutti volume ls -q'],
  (names, { client }) => ({
    ...onlyNamed(names, 'volume', client.volumes),
    columns: columnsOf,
    empty: 'no volumes',
  }),
)
