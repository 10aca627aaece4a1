/** `tutti graph`: shows the dependency graph of scheduled batches. */
import { bareName } from '../../../scheduler/names/namespace.ts'
import { inTime } from '../../batch/runs-text.ts'
import { argument } from '../../command.ts'
import { jobState, jobsOf, relatedJobs, treeOf } from '../../output/job-graph.ts'
import { type Column, listCommand } from '../../output/list.ts'
import { checkNames } from '../../target.ts'

type Row = {
  readonly name: string
  readonly state: string
  readonly after: readonly string[]
  /** The length of the longest dependency chain before this batch. */
  readonly level: number
  readonly nextRunAt: string | null
}

/** The tree-drawing prefix of each row. It is not part of the row, so that it stays out of JSON output. */
const branches = new WeakMap<Row, string>()

const columns: readonly Column<Row>[] = [
  { title: 'BATCH', cell: row => `${branches.get(row)}${row.name}` },
  { title: 'STATE', cell: ({ state }) => state, as: 'state' },
  {
    title: 'RUNS',
    cell: ({ after, nextRunAt }) =>
      after.length > 0 ? `after ${after.map(bareName).join(' and ')}` : inTime(nextRunAt),
    as: 'text',
  },
]

export const command = listCommand(
  argument('workload', 'show only these, with their dependencies and dependents', 'any', {
    completes: 'workload',
  }),
  ['tutti graph', 'tutti graph report'],
  (names, { client }) => ({
    columns,
    name: ({ name }: Row) => name,
    empty: 'no batch has a schedule. Create one: tutti run --name backup --schedule "0 3 * * *" IMAGE',
    async fetch(): Promise<readonly Row[]> {
      const workloads = await client.workloads()
      checkNames(names, workloads, 'workload')
      const jobs = jobsOf(workloads)
      return treeOf(names.length === 0 ? jobs : relatedJobs(jobs, names)).map(({ job, branch }) => {
        const { workload, after, level } = job
        const row = {
          name: workload.name,
          state: jobState(workload),
          after,
          level,
          nextRunAt: workload.template?.nextRunAt ?? null,
        }
        branches.set(row, branch)
        return row
      })
    },
  }),
)
