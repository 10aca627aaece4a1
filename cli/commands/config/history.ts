/** `tutti config history` and `tutti secret history`: list the versions that `set --from-version` can restore. */
import type { ConfigVersionView } from '../../../node/dialects/native/schema/configs.ts'
import { argument, type Command } from '../../command.ts'
import { type Column, print } from '../../output/list.ts'
import type { Kind } from './values.ts'

type Row = Omit<ConfigVersionView, 'endedAt'> & { readonly endedAt: string | null }

const columns: readonly Column<Row>[] = [
  { title: 'VERSION', cell: row => row.version },
  { title: 'KEYS', cell: row => row.keys.join(', ') || null },
  { title: 'REPLACED', cell: row => row.endedAt ?? 'in use' },
]

export const commandFor = (kind: Kind): Command => ({
  arguments: [argument('name', `${kind} name`, 'one', { completes: kind })],
  examples: [`tutti ${kind} history app`, `tutti ${kind} set app --from-version 2`],
  async run({ args: [name = ''] }, session) {
    const { version, keys, versions } = await session.client.config(kind, name)
    const items: readonly Row[] = [...versions, { version, keys, endedAt: null }]
    await print({ items, columns, name: row => String(row.version), empty: '' }, session)
  },
})
