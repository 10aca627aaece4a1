/** The table columns for the resource usage of nodes and containers. */
import type { ContainerStatsView, NodeStatsView } from '../../node/dialects/native/schema/stats.ts'
import type { Column } from './table.ts'
import { bytes } from './time.ts'

/** Formats millicores as a percentage of one core, as `docker stats` does: two cores are 200%. */
const percent = (millis: number | null): string | null =>
  millis === null ? null : `${(millis / 10).toFixed(1)}%`

const ratio = (used: string | null, limit: string | null): string | null =>
  used === null || limit === null ? used : `${used} / ${limit}`

const size = (count: number | null): string | null => (count === null ? null : bytes(count))

const both = (first: number | null, second: number | null): string | null =>
  first === null && second === null ? null : `${size(first) ?? '-'} / ${size(second) ?? '-'}`

/** The name column includes the container only for pods with several containers. */
export const containerColumns = (
  all: readonly ContainerStatsView[],
): readonly Column<ContainerStatsView>[] => {
  const counts = Map.groupBy(all, ({ podId }) => podId)
  const hasSeveral = ({ podId }: ContainerStatsView) => (counts.get(podId)?.length ?? 0) > 1
  return [
    { title: 'NAME', cell: each => (hasSeveral(each) ? `${each.pod}/${each.container}` : each.pod) },
    { title: 'NODE', cell: each => each.node },
    { title: 'CPU', cell: each => ratio(percent(each.cpuMillis), percent(each.cpuLimitMillis)) },
    { title: 'MEMORY', cell: each => ratio(size(each.memoryBytes), size(each.memoryLimitBytes)) },
    { title: 'NET IN / OUT', cell: each => both(each.receivedBytes, each.sentBytes) },
    { title: 'DISK READ / WRITE', cell: each => both(each.readBytes, each.writtenBytes) },
    { title: 'PIDS', cell: each => each.processes },
  ]
}

export const nodeColumns: readonly Column<NodeStatsView>[] = [
  { title: 'NODE', cell: each => each.node },
  { title: 'PODS', cell: each => each.pods },
  { title: 'CPU', cell: each => ratio(percent(each.cpuMillis), percent(each.cpuTotalMillis)) },
  { title: 'MEMORY', cell: each => ratio(size(each.memoryBytes), size(each.memoryTotalBytes)) },
  { title: 'DISK', cell: each => ratio(size(each.diskBytes), size(each.diskTotalBytes)) },
  { title: 'REASON', cell: each => each.error ?? '', as: 'text' },
]
