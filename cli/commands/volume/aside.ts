/** `tutti volume aside`: lists the files that promotions and restores have replaced. */
import type { SetAsideDataView } from '../../../node/dialects/native/schema/volumes.ts'
import { argument } from '../../command.ts'
import { type Column, listCommand } from '../../output/list.ts'

const columns: readonly Column<SetAsideDataView>[] = [
  { title: 'VOLUME', cell: data => data.volume },
  { title: 'LABEL', cell: data => data.label },
  { title: 'NODE', cell: data => data.node },
  { title: 'PATH', cell: data => data.path },
]

export const command = listCommand<SetAsideDataView>(
  argument('volume', 'show only the data of these volumes', 'any'),
  ['tutti volume aside', 'tutti volume aside data'],
  (names, { client }) => ({
    fetch: async () =>
      (await client.setAsideData()).filter(({ volume }) => names.length === 0 || names.includes(volume)),
    name: data => data.label,
    columns,
    empty: 'no data is set aside',
  }),
)
