/** The Workloads page: all workloads with their health, grouped by project. */
import { useState } from 'preact/hooks'
import type { WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import { bareName } from '../../../../scheduler/names/namespace.ts'
import { updateText } from '../../../output/update-text.ts'
import { workloadCondition } from '../../parts/condition.ts'
import { HealthStrip } from '../../parts/health-strip.tsx'
import { Missing, State } from '../../parts/inline.tsx'
import { type Column, Filter, matches, Table } from '../../parts/table.tsx'
import { linkTo, route } from '../../route.ts'
import { NO_PROJECT, ProjectHeading, projectOf, projects } from './projects.tsx'

export const imagesOf = ({ spec }: WorkloadView): string =>
  spec.pod.containers.map(({ image, command }) => image ?? command?.join(' ') ?? '').join(', ')

export const titleOfImages = ({ spec }: WorkloadView): string =>
  spec.pod.containers.some(({ image }) => image !== null) ? 'Image' : 'Command'

const nameColumn = (format: (name: string) => string): Column<WorkloadView> => ({
  title: 'Name',
  cell: ({ name }) => <a href={linkTo(['workloads', name])}>{format(name)}</a>,
})

const columns: readonly Column<WorkloadView>[] = [
  { title: 'State', cell: workload => <State word={workloadCondition(workload)} /> },
  {
    title: 'Pods',
    cell: ({ healthy, wanted, template }) => !template && `${healthy}/${wanted}`,
    isNumber: true,
  },
  { title: 'Recent health', cell: ({ name, kind }) => kind !== 'batch' && <HealthStrip name={name} /> },
  { title: 'Kind', cell: ({ kind, template }) => (template ? 'schedule' : kind) },
  ...['Image', 'Command'].map(title => ({
    title,
    cell: (workload: WorkloadView) =>
      titleOfImages(workload) === title && <span class="text">{imagesOf(workload)}</span>,
  })),
  { title: 'Version', cell: ({ generation }) => generation, isNumber: true },
  { title: 'Update', cell: updateText },
]
const FIRST_COLUMNS = 3

const BY_PROJECT = { keyOf: projectOf, heading: (name: string) => <ProjectHeading name={name} /> }

/** `isShort` shows only the first columns and no projects, for narrow layouts. */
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
    columns={
      isShort
        ? [nameColumn(name => name), ...columns.slice(0, FIRST_COLUMNS)]
        : [nameColumn(bareName), ...columns]
    }
    groups={isShort || shown.every(each => projectOf(each) === NO_PROJECT) ? undefined : BY_PROJECT}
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
  const project = route.value.query.get('project')
  const members = project === null ? [...projects.value.values()].flat() : projects.value.get(project)
  if (members === undefined) return <Missing>There is no project {project}.</Missing>
  const shown = members.filter(workload =>
    matches(
      `${projectOf(workload)} ${workload.name} ${imagesOf(workload)} ${workloadCondition(workload)}`,
      filter,
    ),
  )
  return (
    <>
      <header class="bar">
        <h1>Workloads</h1>
        {project !== null && <a href={linkTo(['workloads'])}>All projects</a>}
        <Filter value={filter} onChange={setFilter} />
      </header>
      <WorkloadTable shown={shown} filter={filter} />
    </>
  )
}
