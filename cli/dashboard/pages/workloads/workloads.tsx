/** The Workloads page: all workloads with their health. */
import { useState } from 'preact/hooks'
import type { WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import { updateText } from '../../../output/update-text.ts'
import { workloads } from '../../api/cluster.ts'
import { workloadCondition } from '../../parts/condition.ts'
import { HealthStrip } from '../../parts/health-strip.tsx'
import { State } from '../../parts/inline.tsx'
import { type Column, Filter, matches, Table } from '../../parts/table.tsx'
import { linkTo } from '../../route.ts'

export const imagesOf = ({ spec }: WorkloadView): string =>
  spec.pod.containers.map(({ image, command }) => image ?? command?.join(' ') ?? '').join(', ')

const columns: readonly Column<WorkloadView>[] = [
  { title: 'Name', cell: ({ name }) => <a href={linkTo(['workloads', name])}>{name}</a> },
  { title: 'State', cell: workload => <State word={workloadCondition(workload)} /> },
  { title: 'Pods', cell: ({ healthy, wanted }) => `${healthy}/${wanted}`, isNumber: true },
  { title: 'Recent health', cell: ({ name }) => <HealthStrip name={name} /> },
  { title: 'Kind', cell: ({ kind, template }) => (template ? 'schedule' : kind) },
  { title: 'Runs', cell: workload => <span class="text">{imagesOf(workload)}</span> },
  { title: 'Version', cell: ({ generation }) => generation, isNumber: true },
  { title: 'Update', cell: updateText },
]
const FIRST_COLUMNS = 4

/** `isShort` shows only the first columns, for narrow layouts. */
export const WorkloadTable = ({
  shown,
  isShort = false,
  filter = '',
}: {
  readonly shown: readonly WorkloadView[]
  readonly isShort?: boolean
  readonly filter?: string
}) => (
  <Table
    caption="Workloads"
    columns={isShort ? columns.slice(0, FIRST_COLUMNS) : columns}
    rows={shown}
    keyOf={({ name }) => name}
    empty={
      filter === '' ? (
        <>
          No workload yet. Start one: <code>tutti run --name web --count 3 nginx</code>
        </>
      ) : (
        `No workload matches "${filter}".`
      )
    }
  />
)

export const Workloads = () => {
  const [filter, setFilter] = useState('')
  const shown = workloads.value.filter(workload =>
    matches(`${workload.name} ${imagesOf(workload)} ${workloadCondition(workload)}`, filter),
  )
  return (
    <>
      <header class="bar">
        <h1>Workloads</h1>
        <Filter value={filter} onChange={setFilter} />
      </header>
      <WorkloadTable shown={shown} filter={filter} />
    </>
  )
}
