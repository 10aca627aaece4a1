/**
 * The dashboard's copy of the cluster state, as signals. A streaming request to the node keeps it up to date while the
 * page is open.
 */
import { computed, signal } from '@preact/signals'
import type { NodeView, PodView, StatusView, WorkloadView } from '../../../node/dialects/native/schema/api.ts'
import type { LiveUpdate, LiveWorkload } from '../../../node/dialects/native/schema/live.ts'
import { lines } from './request.ts'
import { session } from './session.ts'

/** The node sends an update every second, so a stream that is idle for this long is considered dead. */
const IDLE_TIMEOUT_MS = 4_000
const RETRY_MS = 700

export const status = signal<StatusView | null>(null)
export const nodes = signal<readonly NodeView[]>([])
const rows = signal<ReadonlyMap<string, LiveWorkload>>(new Map())
/** `lost` means that the node does not respond, and the page shows the last known state. */
export const connection = signal<'opening' | 'open' | 'lost'>('opening')
/** When the latest update arrived, on the browser's clock. */
export const updatedAtMs = signal(0)

/** When each view arrived. The ages and remaining times in a view are relative to that moment. */
const receivedAtMs = new WeakMap<NodeView | PodView, number>()
export const msSinceUpdate = (view: NodeView | PodView): number =>
  updatedAtMs.value - (receivedAtMs.get(view) ?? updatedAtMs.value)

/** Natural sort order: `node-2` comes before `node-10`. */
const { compare } = new Intl.Collator('en', { numeric: true })
const byName = (a: { readonly name: string }, b: { readonly name: string }): number => compare(a.name, b.name)

export const workloads = computed<readonly WorkloadView[]>(() =>
  [...rows.value.values()]
    .map(({ workload }) => workload)
    .filter(workload => workload !== null)
    .sort(byName),
)
export const pods = computed<readonly PodView[]>(() =>
  [...rows.value].sort(([a], [b]) => compare(a, b)).flatMap(([, row]) => row.pods),
)
export const podsOf = (workload: string): readonly PodView[] => rows.value.get(workload)?.pods ?? []

let lists: ReadonlyMap<string | null, readonly PodView[]> = new Map()
/**
 * Pods by node name, with unscheduled pods under null. An unchanged list keeps its identity, so that it is not rendered
 * again.
 */
export const podsByNode = computed(() => {
  lists = new Map(
    [...Map.groupBy(pods.value, ({ node }) => node)].map(([node, list]) => {
      const before = lists.get(node) ?? []
      const isSame = before.length === list.length && before.every((pod, at) => pod === list[at])
      return [node, isSame ? before : list]
    }),
  )
  return lists
})

const applyUpdate = (update: LiveUpdate): void => {
  const { isWhole, status: current, nodes: changed, workloads: some, removed } = update
  const nowMs = Date.now()
  for (const view of [...(changed ?? []), ...Object.values(some).flatMap(row => row.pods)])
    receivedAtMs.set(view, nowMs)
  // Namespace-scoped users receive neither status nor nodes. A full update clears both, so that no data from a
  // previous session remains.
  if (current !== null || isWhole) status.value = current
  if (changed !== null || isWhole) nodes.value = (changed ?? []).toSorted(byName)
  const names = Object.keys(some)
  if (isWhole || names.length > 0 || removed.length > 0) {
    const next = new Map(isWhole ? [] : rows.value)
    for (const name of removed) next.delete(name)
    for (const name of names) next.set(name, some[name] as LiveWorkload)
    rows.value = next
  }
  updatedAtMs.value = nowMs
  connection.value = 'open'
}

/** Streams updates, and reconnects after errors, until the login session changes. */
export const follow = async (): Promise<void> => {
  const initial = session.value
  connection.value = 'opening'
  while (initial !== null && session.value === initial) {
    const abort = new AbortController()
    let watchdog = setTimeout(() => abort.abort(), IDLE_TIMEOUT_MS)
    try {
      for await (const update of lines<LiveUpdate>('live', { follow: 1 }, abort)) {
        clearTimeout(watchdog)
        watchdog = setTimeout(() => abort.abort(), IDLE_TIMEOUT_MS)
        applyUpdate(update)
      }
    } catch {
      // Reconnect below. The page shows the lost connection.
    }
    clearTimeout(watchdog)
    abort.abort()
    if (connection.peek() === 'open') connection.value = 'lost'
    await new Promise(resolve => setTimeout(resolve, RETRY_MS))
  }
}
