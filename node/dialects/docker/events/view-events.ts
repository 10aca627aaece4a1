/** Converts changes of the cluster state to the events of `docker events`. Pure. */
import {
  type ContainerStatus,
  isEnded,
  type Node,
  type Pod,
  podsOfWorkload,
  type RowChange,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import { imageOf, labelsOf } from '../containers/view-list.ts'
import { type Container, containersOf } from '../model/containers.ts'
import { isPlain } from '../model/plain.ts'
import { serviceId } from '../swarm/services/view-services.ts'
import { membershipEvents, objectEvents, plainEvents, type UntimedEvent, useEvents } from './objects.ts'

export type DockerEvent = UntimedEvent & {
  /** Seconds since the epoch. */
  readonly time: number
  readonly timeNano: number
  /** Legacy fields of container and image events, for clients older than API 1.22: the action, the ID and the image. */
  readonly status?: string
  readonly id?: string
  readonly from?: string
}

export const NANOS_PER_MS = 1_000_000
const REMOVED_MAX = 1_000

/**
 * The plain containers (those from `docker create`) that were removed, by name. `hasPod` is set while the last pod
 * still runs. Each event stream has its own map.
 */
export type Removed = Map<string, { readonly workload: Workload; hasPod: boolean }>

/** `state` provides names and labels, and may be newer than the change. */
export const eventsOf = (state: State, change: RowChange, removed: Removed): readonly DockerEvent[] =>
  untimedEventsOf(state, change, removed).map(event => eventAt(event, change.atMs))

export const eventAt = (event: UntimedEvent, atMs: number): DockerEvent => ({
  ...event,
  ...legacyFields(event),
  time: Math.floor(atMs / 1_000),
  timeNano: atMs * NANOS_PER_MS,
})

const legacyFields = ({ Type, Action, Actor }: UntimedEvent): Pick<DockerEvent, 'status' | 'id' | 'from'> => {
  if (Type !== 'container' && Type !== 'image') return {}
  const from = Type === 'container' ? { from: Actor.Attributes.image ?? '' } : {}
  return { status: Action, id: Actor.ID, ...from }
}

const untimedEventsOf = (state: State, change: RowChange, removed: Removed): readonly UntimedEvent[] => {
  switch (change.table) {
    case 'pod':
      return eventsOfPod(state, change, removed)
    case 'workload':
      return workloadEvents(state, change, removed)
    case 'node':
      return nodeEvents(change.before, change.after)
    case 'object':
      return objectEvents(state, change.before, change.after)
    default:
      return []
  }
}

type PodChange = Extract<RowChange, { readonly table: 'pod' }>

/** The container of a removed workload gets its `destroy` event when its pod has terminated. */
const eventsOfPod = (
  state: State,
  { before, after }: PodChange,
  removed: Removed,
): readonly UntimedEvent[] => {
  const { workload: name } = (after ?? before)!
  const known = state.workloads.has(name) ? undefined : removed.get(name)
  if (known === undefined) return podEvents(state, before, after)
  const events = podEvents({ ...state, workloads: new Map([[name, known.workload]]) }, before, after)
  const hasEnded = known.hasPod && (after === null || isEnded(after.state))
  if (hasEnded) known.hasPod = false
  return hasEnded ? [...events, ...plainEvents(state, known.workload, null, 0)] : events
}

const podEvents = (state: State, before: Pod | null, after: Pod | null): readonly UntimedEvent[] => {
  const pod = after ?? before
  if (pod === null) return []
  return containersOf(state, pod).flatMap(container =>
    actionsOf(container.containerName, before, after).flatMap(({ action, attributes = {} }) => {
      // A plain container outlives its pods, so its workload produces these two events.
      if (isPlainContainer(state, container) && (action === 'create' || action === 'destroy')) return []
      const event: UntimedEvent = {
        Type: 'container',
        Action: action,
        Actor: { ID: container.id, Attributes: { ...attributesOf(state, container), ...attributes } },
        scope: 'local',
      }
      if (action === 'start') return [...useEvents(state, container, 'begins'), event]
      return action === 'die' ? [event, ...useEvents(state, container, 'ends')] : [event]
    }),
  )
}

const isPlainContainer = ({ workloads }: State, { pod }: Container): boolean => {
  const workload = workloads.get(pod.workload)
  return workload !== undefined && isPlain(workload)
}

export const attributesOf = (state: State, container: Container): Readonly<Record<string, string>> => ({
  ...labelsOf(state, container),
  image: imageOf(container),
  name: container.name,
})

type Action = { readonly action: string; readonly attributes?: Readonly<Record<string, string>> }

const actionsOf = (name: string, before: Pod | null, after: Pod | null): readonly Action[] => {
  if (before === null) return [{ action: 'create' }]
  if (after === null) return [{ action: 'destroy' }]
  const [was, is] = [statusOf(before, name), statusOf(after, name)]
  const hasRun = was?.state === 'running'
  const runs = is?.state === 'running' && !isEnded(after.state)
  // Status reports may skip the exited state between two runs.
  const isNewRun = runs && hasRun && (was.runtimeId !== is.runtimeId || after.restarts > before.restarts)
  const hasDied = (hasRun && !runs) || isNewRun || (was?.state !== 'exited' && is?.state === 'exited')
  const isStopped = isEnded(after.state) && !isEnded(before.state) && after.desired === 'stopped'
  return [
    ...(hasDied ? [{ action: 'die', attributes: exitOf(isNewRun ? undefined : is) }] : []),
    ...(isStopped ? [{ action: 'stop' }] : []),
    ...(runs && (!hasRun || isNewRun) ? [{ action: 'start' }] : []),
    ...(runs && hasRun && was.isPaused !== is.isPaused
      ? [{ action: is.isPaused ? 'pause' : 'unpause' }]
      : []),
    ...(runs && isKnownHealth(after.health) && after.health !== before.health
      ? [{ action: `health_status: ${after.health}` }]
      : []),
  ]
}

const statusOf = (pod: Pod, name: string): ContainerStatus | undefined =>
  pod.containers.find(status => status.name === name)

const exitOf = (status: ContainerStatus | undefined): Readonly<Record<string, string>> =>
  status?.exitCode == null ? {} : { exitCode: String(status.exitCode) }

const isKnownHealth = (health: Pod['health']): boolean => health === 'healthy' || health === 'unhealthy'

const swarmEvent = (
  Type: 'service' | 'node',
  ID: string,
  Action: string,
  Attributes: Readonly<Record<string, string>>,
): UntimedEvent => ({ Type, Action, Actor: { ID, Attributes }, scope: 'swarm' })

type WorkloadChange = Extract<RowChange, { readonly table: 'workload' }>

const workloadEvents = (
  state: State,
  { before, after, index }: WorkloadChange,
  removed: Removed,
): readonly UntimedEvent[] => {
  if (before !== null && after === null && isPlain(before)) {
    const { name } = before.spec
    const hasPod = podsOfWorkload(state, name).some(pod => !isEnded(pod.state))
    if (removed.size >= REMOVED_MAX) removed.clear()
    removed.set(name, { workload: before, hasPod })
    if (hasPod) return []
  }
  const isContainer = isPlain((after ?? before)!)
  return [
    ...(isContainer ? plainEvents(state, before, after, index) : serviceEvents(state, before, after)),
    ...(before !== null && after !== null ? membershipEvents(state, before, after) : []),
  ]
}

const serviceEvents = (
  state: State,
  before: Workload | null,
  after: Workload | null,
): readonly UntimedEvent[] => {
  const workload = after ?? before
  // Pods and pending slots also change the row, but not its `modifiedIndex`.
  if (workload === null || before?.modifiedIndex === after?.modifiedIndex) return []
  const { name } = workload.spec
  const id = serviceId(state, workload)
  if (before === null) return [swarmEvent('service', id, 'create', { name })]
  if (after === null) return [swarmEvent('service', id, 'remove', { name })]
  return [
    swarmEvent('service', id, 'update', {
      name,
      ...difference('replicas', String(before.spec.count), String(after.spec.count)),
    }),
  ]
}

const nodeEvents = (before: Node | null, after: Node | null): readonly UntimedEvent[] => {
  const node = after ?? before
  if (node === null) return []
  const { id, name } = node
  if (before === null) return [swarmEvent('node', id, 'create', { name })]
  if (after === null) return []
  if (after.state === 'left')
    return before.state === 'left' ? [] : [swarmEvent('node', id, 'remove', { name })]
  const changed = {
    ...difference('state', readiness(before), readiness(after)),
    ...difference('availability', availability(before), availability(after)),
  }
  return Object.keys(changed).length === 0 ? [] : [swarmEvent('node', id, 'update', { name, ...changed })]
}

const readiness = ({ state }: Node): string => (state === 'alive' ? 'ready' : 'down')
const availability = ({ schedulable }: Node): string => (schedulable ? 'active' : 'drain')

const difference = (key: string, before: string, after: string): Readonly<Record<string, string>> =>
  before === after ? {} : { [`${key}.new`]: after, [`${key}.old`]: before }
