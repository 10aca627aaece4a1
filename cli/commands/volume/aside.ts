/** `tutti volume aside`: lists the files that promotions and restores have replaced. */
import type { SetAsideDataView } from '../../../node/dialects/native/schema/volumes.ts'
import { argument } from '../../command.ts'
import { type Column, listCommand } from '../../output/list.ts'
import { qualifyNames } from '../../target.ts'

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
    async fetch() {
      const [all, wanted] = await Promise.all([client.setAsideData(), qualifyNames(names, client)])
      return all.filter(({ volume }) => wanted.length === 0 || wanted.includes(volume))
    },
    name: data => data.label,
    columns,
    empty: 'no data is set aside',
  }),
)
