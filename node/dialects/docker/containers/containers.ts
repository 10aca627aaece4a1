/** Docker's containers as found in the state: one for each container of each pod, with an id and a name that all nodes agree on. */
import { createHash } from 'node:crypto'
import {
  type ContainerSpec,
  type ContainerStatus,
  isEnded,
  type Pod,
  type Revision,
  revisionOf,
  type State,
  slotKey,
  type Workload,
} from '../../../../scheduler/index.ts'
import { rowId } from '../../../encoding/row-id.ts'
import { awaitedPod, isPlain } from './plain.ts'

export type Container = {
  /** 64 hexadecimal digits. */
  readonly id: string
  /** `web.2`, `web.2.log` for a further container, `db` for a plain one; without Docker's leading slash. */
  readonly name: string
  readonly createdAtMs: number
  /** Within its pod: `main`. */
  readonly containerName: string
  readonly pod: Pod
  /** What the pod runs by; null: its workload is gone. */
  readonly revision: Revision | null
  readonly spec: ContainerSpec | null
  /** What its node reported; null: nothing yet. */
  readonly status: ContainerStatus | null
}

const ID_DIGITS = 64
/** As many digits as `docker ps` shows. */
const SHORT_ID_DIGITS = 12

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')

/** Most pods have a container of the same name, and a list needs the hash for each one. */
const nameHashes = new Map<string, string>()
const NAME_HASHES_MAX = 1_000

const hashOfName = (name: string): string => {
  const known = nameHashes.get(name)
  if (known !== undefined) return known
  if (nameHashes.size >= NAME_HASHES_MAX) nameHashes.clear()
  const hash = sha256(name)
  nameHashes.set(name, hash)
  return hash
}

/**
 * The id of a pod's first container begins with the pod's, as in `tutti ps`. The others must differ within the digits
 * that `docker ps` shows.
 */
const containerId = (pod: Pod, name: string, position: number): string =>
  position === 0 ? `${pod.id}${hashOfName(name)}`.slice(0, ID_DIGITS) : sha256(`${pod.id}/${name}`)

/** The containers of a pod, in the order of its template. Of a plain container, only the last pod has it. */
export const containersOf = (state: State, pod: Pod): readonly Container[] => {
  const workload = state.workloads.get(pod.workload)
  const plain = workload !== undefined && isPlain(workload) ? workload : null
  const isLast = isNamesake(state, pod)
  if (plain !== null && !isLast) return []
  // The template of an ended pod may be forgotten. That of a plain container is the present one.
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

/** Of all pods, and those that were made and never started. */
export const allContainers = (state: State): readonly Container[] => [
  ...[...state.pods.values()].flatMap(pod => containersOf(state, pod)),
  ...[...state.workloads.values()].flatMap(workload => unstartedOf(state, workload)),
]

/** The plain container of a workload that has had no pod yet. */
export const unstartedOf = (state: State, workload: Workload): readonly Container[] =>
  isPlain(workload) && !state.podsByWorkload.has(workload.spec.name)
    ? containersOf(state, awaitedPod(workload))
    : []

/** Rows never change, and a list needs the hash for each one. */
const plainIds = new WeakMap<Workload, string>()

const plainId = (state: State, workload: Workload): string => {
  const id = plainIds.get(workload) ?? rowId(state.cluster?.id ?? '', workload)
  plainIds.set(workload, id)
  return id
}

/** The newest live pod of a slot has the slot's name, and the last one when none lives. */
const isNamesake = (state: State, pod: Pod): boolean => {
  const ids = state.podsBySlot.get(slotKey(pod.workload, pod.slot)) ?? []
  const pods = [...ids].map(id => state.pods.get(id)!)
  const namesake = pods.findLast(other => !isEnded(other.state)) ?? pods.at(-1)
  return namesake === undefined || namesake.id === pod.id
}
