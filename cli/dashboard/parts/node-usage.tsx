/** Polls the CPU and memory usage of all nodes. The time series are retained across page changes. */
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import type { NodeStatsView } from '../../../node/dialects/native/schema/stats.ts'
import { useList } from './polling.ts'

const REFRESH_MS = 2_000
const POINTS_MAX = 90
/** After a gap of this length without polling, the time series start again. */
const GAP_MS = 15_000

export type Series = { readonly cpu: readonly number[]; readonly memory: readonly number[] }
type Usage = NodeStatsView & { readonly series: Series }

export const usageByNode = signal<ReadonlyMap<string, Usage>>(new Map())

const append = (series: readonly number[] = [], value: number | null): readonly number[] =>
  value === null ? series : [...series, value].slice(-POINTS_MAX)

let polledAtMs = 0

/** Keeps the signal `usageByNode` up to date while the calling component is mounted. */
export const useNodeUsage = (): void => {
  const { items } = useList<NodeStatsView>('stats/nodes', {}, REFRESH_MS)
  useEffect(() => {
    if (items === null) return
    const nowMs = Date.now()
    const known: typeof usageByNode.value = nowMs - polledAtMs > GAP_MS ? new Map() : usageByNode.value
    polledAtMs = nowMs
    usageByNode.value = new Map(
      items.map(use => {
        const before = known.get(use.node)?.series
        const cpu = append(before?.cpu, use.cpuMillis)
        return [use.node, { ...use, series: { cpu, memory: append(before?.memory, use.memoryBytes) } }]
      }),
    )
  }, [items])
}
