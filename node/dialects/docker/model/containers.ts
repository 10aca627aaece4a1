/**
 * Derives Docker containers from the cluster state: one for each container of each pod, with an ID and a name that all
 * nodes agree on.
 */
import { createHash } from 'node:crypto'
import {
  type ContainerSpec,
  type ContainerStatus,
  isEnded,
  type Pod,
  podsOfSlot,
  type Revision,
  revisionOf,
  type State,
  slotKey,
  type Workload,
} from '../../../../scheduler/index.ts'
import { rowId } from '../../../encoding/row-id.ts'
import { isPlain, placeholderPod } from './plain.ts'

export type Container = {
  /** 64 hexadecimal digits. */
  readonly id: string
  /**
   * The name without Docker's leading slash: `web.2`, `web.2.log` for a sidecar, or `db` for a plain container (one
   * from `docker create`).
   */
  readonly name: string
  readonly createdAtMs: number
  /** The container's name within its pod, such as `main`. */
  readonly containerName: string
  readonly pod: Pod
  /** The workload revision that the pod runs. Null if the workload was removed. */
  readonly revision: Revision | null
  readonly spec: ContainerSpec | null
  /** The status that the node reported. Null before the first report. */
  readonly status: ContainerStatus | null
}

const ID_DIGITS = 64
/** The length of an ID in `docker ps`. */
const SHORT_ID_DIGITS = 12

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')

/** Caches hashes of container names. Most pods use the same name, and a list request needs the hash for every pod. */
const nameHashes = new Map<string, string>()
const NAME_HASHES_MAX = 1_000

const hashOfName = (name: string): string => {
  const cached = nameHashes.get(name)
  if (cached !== undefined) return cached
  if (nameHashes.size >= NAME_HASHES_MAX) nameHashes.clear()
  const hash = sha256(name)
  nameHashes.set(name, hash)
  return hash
}

/**
 * The ID of a pod's first container starts with the pod ID that `tutti ps` shows. The other containers get unrelated
 * hashes, so that their short IDs in `docker ps` differ.
 */
const containerId = (pod: Pod, name: string, position: number): string =>
  position === 0 ? `${pod.id}${hashOfName(name)}`.slice(0, ID_DIGITS) : sha256(`${pod.id}/${name}`)

/**
 * Returns a pod's containers in template order. A plain container outlives its pods, and is returned only for its
 * current pod.
 */
export const containersOf = (state: State, pod: Pod): readonly Container[] => {
  const workload = state.workloads.get(pod.workload)
  const plain = workload !== undefined && isPlain(workload) ? workload : null
  const isLast = ownsSlotName(state, pod)
  if (plain !== null && !isLast) return []
  // The revision of a terminated pod may have been pruned. A plain container then uses the current revision.
  const revision = revisionOf(workload, pod.generation) ?? (plain && revisionOf(plain, plain.generation))
  const specs = revision?.pod.containers ?? []
  const names = specs.length > 0 ? specs.map(({ name }) => name) : pod.containers.map(({ name }) => name)
  const isOnly = plain !== null && pod.slot === 1
  const base = isOnly ? pod.workload : slotKey(pod.workload, pod.slot)
  const suffix = isLast ? '' : `.${pod.id.slice(0, SHORT_ID_DIGITS)}`
  return names.map((name, position) => ({
    id: isOnly && position === 0 ? plainId(state, plain) : containerId(pod, name, position),
    name: `${base}${position === 0 ? '' : `.${name}`}${suffix}`,
    createdAtMs: (isOnly ? plain.createdAtMs : undefined) ?? pod.createdAtMs,
    containerName: name,
    pod,
    revision,
    spec: specs.find(spec => spec.name === name) ?? null,
    status: pod.containers.find(status => status.name === name) ?? null,
  }))
}

/** Lists the containers of all pods, and the plain containers that were created but never started. */
export const allContainers = (state: State): readonly Container[] => [
  ...[...state.pods.values()].flatMap(pod => containersOf(state, pod)),
  ...[...state.workloads.values()].flatMap(workload => unstartedOf(state, workload)),
]

/** Returns the workload's plain container if the workload has never had a pod. */
export const unstartedOf = (state: State, workload: Workload): readonly Container[] =>
  isPlain(workload) && !state.podsByWorkload.has(workload.spec.name)
    ? containersOf(state, placeholderPod(workload))
    : []

/** Caches IDs by workload row. Rows are immutable, and a list request needs every ID. */
const plainIds = new WeakMap<Workload, string>()

const plainId = (state: State, workload: Workload): string => {
  const id = plainIds.get(workload) ?? rowId(state.cluster?.id ?? '', workload)
  plainIds.set(workload, id)
  return id
}

/**
 * Whether the pod is named after its slot (`web.2`). That is the slot's newest live pod, or its last pod if none is
 * live.
 */
const ownsSlotName = (state: State, pod: Pod): boolean => {
  const pods = podsOfSlot(state, pod.workload, pod.slot)
  const owner = pods.findLast(other => !isEnded(other.state)) ?? pods.at(-1)
  return owner === undefined || owner.id === pod.id
}
