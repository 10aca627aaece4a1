/**
 * A cache of recently deleted workloads. Their remaining pods, and the events about those pods, take their names,
 * labels and owners from it. Each node fills its cache from its in-memory change log.
 */
import type { Pod, State, Workload } from '../../../../../scheduler/index.ts'
import type { KubernetesDeps } from '../../core/kind.ts'

const NAMES_MAX = 1_000
/** The number of deleted workloads retained per name. */
const ROWS_MAX = 10
const ENTRIES_READ_MAX = 10_000

type Cache = {
  nextIndex: number
  /** Deleted workloads by name, newest last. */
  readonly rows: Map<string, readonly Workload[]>
}

/** Keyed by the state's workload table, so that a cache lives as long as its replica's state. */
const caches = new WeakMap<State['workloads'], Cache>()

const remember = ({ rows }: Cache, row: Workload): void => {
  const { name } = row.spec
  const others = rows.get(name) ?? []
  rows.delete(name)
  rows.set(name, [...others, row].slice(-ROWS_MAX))
  if (rows.size > NAMES_MAX) rows.delete(rows.keys().next().value!)
}

/** Adds the workloads that were deleted since the last call. */
export const cacheDeletedWorkloads = (
  { consensus }: Pick<KubernetesDeps, 'consensus'>,
  { workloads }: Pick<State, 'workloads'>,
): void => {
  const cache = caches.get(workloads) ?? { nextIndex: 0, rows: new Map() }
  caches.set(workloads, cache)
  const changes = consensus.changes()
  const fromIndex = Math.max(cache.nextIndex, changes.firstIndex)
  for (const entry of changes.from(fromIndex, ENTRIES_READ_MAX)) {
    cache.nextIndex = entry.index + 1
    for (const change of entry.changes)
      if (change.table === 'workload' && change.after === null && change.before !== null)
        remember(cache, change.before)
  }
}

/** The deleted workload that owned the pod. Null if the workload still exists or is no longer cached. */
export const deletedWorkloadOf = ({ workloads }: Pick<State, 'workloads'>, pod: Pod): Workload | null =>
  caches
    .get(workloads)
    ?.rows.get(pod.workload)
    ?.findLast(({ createdIndex }) => createdIndex < pod.createdIndex) ?? null
