/** What the node tells of the cluster, always up to date while the page is open. */
import { computed, signal } from '@preact/signals'
import type { LiveUpdate, LiveWorkload } from '../../../node/dialects/native/live/schema.ts'
import type { NodeView, PodView, StatusView, WorkloadView } from '../../../node/dialects/native/schema.ts'
import { lines } from './request.ts'
import { session } from './session.ts'

/** One line comes each second. */
const SILENCE_MS = 4_000
const RETRY_MS = 700

export const status = signal<StatusView | null>(null)
export const nodes = signal<readonly NodeView[]>([])
const rows = signal<ReadonlyMap<string, LiveWorkload>>(new Map())
/** `lost`: the node does not answer, and the page shows what it knew. */
export const connection = signal<'opening' | 'open' | 'lost'>('opening')
/** When the newest update came, on this machine's clock. */
export const updatedAtMs = signal(0)

/** What a view tells of ages and remaining times was true when it came. */
const heardAtMs = new WeakMap<NodeView | PodView, number>()
export const msSinceHeard = (view: NodeView | PodView): number =>
  updatedAtMs.value - (heardAtMs.get(view) ?? updatedAtMs.value)

/** `node-2` comes before `node-10`. */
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
/** Null: those without a node. A list in which nothing has changed stays the same, so that nobody draws it again. */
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

const take = ({ isWhole, status: told, nodes: changed, workloads: some, removed }: LiveUpdate): void => {
  const nowMs = Date.now()
  for (const view of [...(changed ?? []), ...Object.values(some).flatMap(row => row.pods)])
    heardAtMs.set(view, nowMs)
  // Readers who are bound to a namespace are told neither. What another session has shown must not stay.
  if (told !== null || isWhole) status.value = told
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

/** Goes on until the session ends. */
export const follow = async (): Promise<void> => {
  const own = session.value
  connection.value = 'opening'
  while (own !== null && session.value === own) {
    const abort = new AbortController()
    let watchdog = setTimeout(() => abort.abort(), SILENCE_MS)
    try {
      for await (const update of lines<LiveUpdate>('live', { follow: 1 }, abort)) {
        clearTimeout(watchdog)
        watchdog = setTimeout(() => abort.abort(), SILENCE_MS)
        take(update)
      }
    } catch {
      // The next try tells more.
    }
    clearTimeout(watchdog)
    abort.abort()
    if (connection.peek() === 'open') connection.value = 'lost'
    await new Promise(resolve => setTimeout(resolve, RETRY_MS))
  }
}
