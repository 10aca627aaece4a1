/** Polls the current CPU and memory usage of all nodes. */
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import type { NodeStatsView } from '../../../node/dialects/native/schema/stats.ts'
import { useList } from './polling.ts'

const REFRESH_MS = 2_000

export const usageByNode = signal<ReadonlyMap<string, NodeStatsView>>(new Map())

/** Keeps the signal `usageByNode` up to date while the calling component is mounted. */
export const useNodeUsage = (): void => {
  const { items } = useList<NodeStatsView>('stats/nodes', {}, REFRESH_MS)
  useEffect(() => {
    if (items !== null) usageByNode.value = new Map(items.map(use => [use.node, use]))
  }, [items])
}
