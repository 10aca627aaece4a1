/** What the machines use. The courses are kept for the next page that shows them. */
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import type { NodeStatsView } from '../../../node/dialects/native/stats/schema.ts'
import { useList } from './loaded.ts'

const REFRESH_MS = 2_000
const POINTS_MAX = 90
/** After a longer time on other pages, a course begins again. */
const GAP_MS = 15_000

export type Course = { readonly cpu: readonly number[]; readonly memory: readonly number[] }
type Use = NodeStatsView & { readonly course: Course }

export const uses = signal<ReadonlyMap<string, Use>>(new Map())

const longer = (course: readonly number[] = [], value: number | null): readonly number[] =>
  value === null ? course : [...course, value].slice(-POINTS_MAX)

let askedAtMs = 0

/** Keeps `uses` up to date while the caller is on the page. */
export const useNodeUses = (): void => {
  const { items } = useList<NodeStatsView>('stats/nodes', {}, REFRESH_MS)
  useEffect(() => {
    if (items === null) return
    const nowMs = Date.now()
    const known: typeof uses.value = nowMs - askedAtMs > GAP_MS ? new Map() : uses.value
    askedAtMs = nowMs
    uses.value = new Map(
      items.map(use => {
        const before = known.get(use.node)?.course
        const cpu = longer(before?.cpu, use.cpuMillis)
        return [use.node, { ...use, course: { cpu, memory: longer(before?.memory, use.memoryBytes) } }]
      }),
    )
  }, [items])
}
