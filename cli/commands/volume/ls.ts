/** `tutti volume ls`: lists volumes with their node, size and users. */
import type { VolumeView } from '../../../node/dialects/native/schema/api.ts'
import { argument } from '../../command.ts'
import { type Column, listCommand } from '../../output/list.ts'
import { bytes } from '../../output/time.ts'
import { onlyNamed } from '../../target.ts'

const locationOf = ({ node, movingTo, shared }: VolumeView): string => {
  if (shared) return 'every node'
  if (node === null) return 'none yet'
  return movingTo === null ? node : `${node} → ${movingTo}`
}

const columns: readonly Column<VolumeView>[] = [
  { title: 'VOLUME', cell: volume => volume.name },
  { title: 'NODE', cell: locationOf },
  { title: 'SIZE', cell: volume => (volume.bytes === null ? null : bytes(volume.bytes)) },
  { title: 'USED BY', cell: volume => volume.users.join(', ') || null, as: 'text' },
]

export const command = listCommand(
  argument('volume', 'show only these volumes', 'any'),
  ['tutti volume ls', 'tutti volume ls -q'],
  (names, { client }) => ({ ...onlyNamed(names, 'volume', client.volumes), columns, empty: 'no volumes' }),
)
