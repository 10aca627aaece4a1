/** Lists the runs of a scheduled or parameterized batch workload, which has runs instead of pods. */
import type { RunView } from '../../../../node/dialects/native/schema/schedules.ts'
import { day } from '../../../output/time.ts'
import { Problem, State } from '../../parts/inline.tsx'
import { useList } from '../../parts/polling.ts'
import { Table } from '../../parts/table.tsx'
import { linkTo } from '../../route.ts'

const REFRESH_MS = 3_000

export const Runs = ({ name }: { readonly name: string }) => {
  const { items, problem } = useList<RunView>(`workloads/${encodeURIComponent(name)}/runs`, {}, REFRESH_MS)
  if (problem !== null) return <Problem problem={problem} />
  if (items === null) return <p class="empty">…</p>
  return (
    <Table
      caption={`Runs of ${name}`}
      rows={items}
      keyOf={run => `${run.name} ${run.at}`}
      empty="There are no runs yet."
      columns={[
        { title: 'Run', cell: run => run.name && <a href={linkTo(['workloads', run.name])}>{run.name}</a> },
        { title: 'State', cell: ({ state }) => <State word={state} /> },
        { title: 'Times', cell: ({ times }) => (times === 1 ? null : times), isNumber: true },
        { title: 'At', cell: ({ at }) => day(at, true) },
        { title: 'Until', cell: ({ endedAt }) => endedAt && day(endedAt, true) },
        { title: 'Reason', cell: ({ reason }) => reason && <span class="text">{reason}</span> },
      ]}
    />
  )
}
