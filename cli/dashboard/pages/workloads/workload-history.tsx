/** The version history of a workload, with a rollback button for each earlier version. */
import type { WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import type { HistoryView } from '../../../../node/dialects/native/schema/updates.ts'
import { day } from '../../../output/time.ts'
import { rollBack } from '../../api/changes.tsx'
import { ChangeButton } from '../../parts/confirm.tsx'
import { Problem, State } from '../../parts/inline.tsx'
import { useList } from '../../parts/polling.ts'
import { Table } from '../../parts/table.tsx'

const REFRESH_MS = 2_000

export const History = ({ workload: { name, generation } }: { readonly workload: WorkloadView }) => {
  const path = `workloads/${encodeURIComponent(name)}/history`
  const { items, problem } = useList<HistoryView>(path, {}, REFRESH_MS)
  if (problem !== null) return <Problem problem={problem} />
  if (items === null) return <p class="empty">…</p>
  return (
    <Table
      caption={`Versions of ${name}`}
      rows={items}
      keyOf={({ version }) => String(version)}
      empty="There are no versions yet."
      columns={[
        { title: 'Version', cell: ({ version }) => version, isNumber: true },
        { title: 'State', cell: ({ state }) => <State word={state} /> },
        { title: 'Since', cell: ({ since }) => (since === null ? '' : day(since)) },
        { title: 'Changed', cell: ({ changes }) => changes?.join(', ') ?? '' },
        { title: 'By', cell: ({ by }) => by ?? '' },
        { title: 'Reason', cell: ({ reason }) => reason ?? '' },
        {
          title: 'Rollback',
          cell: ({ version }) =>
            version === generation ? (
              'current version'
            ) : (
              <ChangeButton change={rollBack(name, version)}>Roll back</ChangeButton>
            ),
        },
      ]}
    />
  )
}
