/** `tutti workloads`: lists workloads with their desired and actual state. */
import type { WorkloadView } from '../../node/dialects/native/schema/api.ts'
import { workloadCondition } from '../../node/dialects/native/schema/conditions.ts'
import { inTime, lastRunText } from '../batch/runs-text.ts'
import { argument } from '../command.ts'
import { type Column, listCommand } from '../output/list.ts'
import { progressText } from '../output/update-text.ts'
import { onlyNamed } from '../target.ts'

/** Adds the NEXT RUN column only if a workload is a batch template. */
const columnsOf = (workloads: readonly WorkloadView[]): readonly Column<WorkloadView>[] =>
  workloads.some(({ template }) => template)
    ? columns.toSpliced(5, 0, { title: 'NEXT RUN', cell: ({ template }) => inTime(template?.nextRunAt) })
    : columns

const columns: readonly Column<WorkloadView>[] = [
  { title: 'NAME', cell: workload => workload.name },
  { title: 'KIND', cell: workload => workload.kind },
  { title: 'STATE', cell: workloadCondition, as: 'state' },
  { title: 'READY', cell: workload => (workload.template ? null : `${workload.healthy}/${workload.wanted}`) },
  { title: 'RUNNING', cell: workload => (workload.template ? null : workload.running) },
  { title: 'GEN', cell: workload => workload.generation, isWide: true },
  { title: 'INDEX', cell: workload => workload.modifiedIndex, isWide: true },
  {
    title: 'RUNS',
    cell: ({ spec }) => spec.pod.containers.map(each => each.image ?? each.command.join(' ')).join(', '),
    as: 'text',
    isCutFirst: true,
  },
  {
    title: 'PROGRESS',
    cell: workload => progressText(workload) ?? lastRunText(workload) ?? workload.pending[0]?.reason ?? null,
    as: 'text',
  },
  {
    title: 'PENDING',
    cell: workload =>
      workload.pending.map(slot => `${workload.name}.${slot.slot}: ${slot.reason}`).join('; '),
    isWide: true,
  },
]

export const command = listCommand(
  argument('workload', 'show only these workloads', 'any', { completes: 'workload' }),
  ['tutti workloads', 'tutti workloads web -o yaml'],
  (names, { client }) => ({
    ...onlyNamed(names, 'workload', client.workloads),
    columns: columnsOf,
    empty: 'no workloads. Start one: tutti run --name web --count 3 IMAGE',
  }),
)
