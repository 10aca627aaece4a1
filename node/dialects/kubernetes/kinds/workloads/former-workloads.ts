/**
 * Workloads that were removed a while ago. Their last pods, and the events about them, keep their names, labels and owners by them. Each node
 * reads them from the changes that it keeps in memory.
 */
import type { Pod, State, Workload } from '../../../../../scheduler/index.ts'
import type { KubernetesDeps } from '../../core/kind.ts'

const NAMES_MAX = 1_000
/** Of one name. */
const ROWS_MAX = 10
const ENTRIES_READ_MAX = 10_000

type Former = {
  nextIndex: number
  /** By name, the newest last. */
  readonly rows: Map<string, readonly Workload[]>
}

/** By the table of the present ones, which a replica has for as long as its state. */
const known = new WeakMap<State['workloads'], Former>()

const keep = ({ rows }: Former, row: Workload): void => {
  const { name } = row.spec
  const others = rows.get(name) ?? []
  rows.delete(name)
  rows.set(name, [...others, row].slice(-ROWS_MAX))
  if (rows.size > NAMES_MAX) rows.delete(rows.keys().next().value!)
}

/** Reads what has happened since the last call. */
export const noteFormerWorkloads = (
  { consensus }: Pick<KubernetesDeps, 'consensus'>,
  { workloads }: Pick<State, 'workloads'>,
): void => {
  const former = known.get(workloads) ?? { nextIndex: 0, rows: new Map() }
  known.set(workloads, former)
  const changes = consensus.changes()
  const fromIndex = Math.max(former.nextIndex, changes.firstIndex)
  for (const entry of changes.from(fromIndex, ENTRIES_READ_MAX)) {
    former.nextIndex = entry.index + 1
    for (const change of entry.changes)
      if (change.table === 'workload' && change.after === null && change.before !== null)
        keep(former, change.before)
  }
}

/** The one that the pod belonged to. Null: it is still there, or not known any more. */
export const formerWorkloadOf = ({ workloads }: Pick<State, 'workloads'>, pod: Pod): Workload | null =>
  known
    .get(workloads)
    ?.rows.get(pod.workload)
    ?.findLast(({ createdIndex }) => createdIndex < pod.createdIndex) ?? null
