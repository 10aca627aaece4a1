/** `tutti history`: lists the versions of a workload, with their changes and outcomes. */
import type { HistoryView } from '../../../node/dialects/native/schema/updates.ts'
import { pointToRuns } from '../../batch/runs-text.ts'
import { argument, type Command } from '../../command.ts'
import { type Column, print } from '../../output/list.ts'
import { day } from '../../output/time.ts'

const changesText = ({ changes, version }: HistoryView): string => {
  if (changes === null) return version === 1 ? 'created' : '-'
  return changes.join(', ') || 'nothing'
}

const columnsOf = (items: readonly HistoryView[]): readonly Column<HistoryView>[] => [
  { title: 'VERSION', cell: item => item.version },
  { title: 'STATE', cell: item => item.state, as: 'state' },
  { title: 'SINCE', cell: item => (item.since === null ? null : day(item.since)) },
  ...(items.some(({ by }) => by !== null) ? [{ title: 'BY', cell: ({ by }: HistoryView) => by }] : []),
  { title: 'CHANGED', cell: changesText, as: 'text' },
  ...(items.some(({ reason }) => reason !== null)
    ? [{ title: 'REASON', cell: ({ reason }: HistoryView) => reason ?? ' ', as: 'text' as const }]
    : []),
]

export const command: Command = {
  arguments: [argument('workload', 'workload name', 'one', { completes: 'workload' })],
  examples: ['tutti history web', 'tutti diff web@3 web@5', 'tutti rollback web 3'],
  async run({ args: [name = ''] }, session) {
    const items = await session.client.history(name)
    const nameOf = ({ workload, version }: HistoryView): string => `${workload}@${version}`
    await print({ items, columns: columnsOf(items), name: nameOf, empty: 'no versions' }, session)
    if (items[0]?.spec.schedule || items[0]?.spec.parameters) await pointToRuns([name], session)
  },
}
