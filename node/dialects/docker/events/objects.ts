/**
 * Derives the events of networks, volumes and plain containers (those from `docker create`) from changes to the cluster
 * state. Pure.
 */
import {
  type ClusterObject,
  isSame,
  podNetworks,
  podsOfWorkload,
  type State,
  volumeNameOf,
  type Workload,
} from '../../../../scheduler/index.ts'
import { rowId } from '../../../encoding/row-id.ts'
import { type Container, containersOf } from '../model/containers.ts'
import { isConnected, membershipsOf } from '../networks/endpoints.ts'
import { unescapeName } from '../networks/names.ts'
import { allNetworks, storedNetwork } from '../networks/networks.ts'

const ALL_NAMESPACES = { namespace: null }

export const objectEvents = (
  state: State,
  before: ClusterObject | null,
  after: ClusterObject | null,
): readonly UntimedEvent[] => {
  const row = after ?? before
  if (row === null || (before !== null && after !== null)) return []
  const Action = before === null ? 'create' : 'destroy'
  const { spec } = row
  if (spec.type === 'volume')
    return [
      {
        Type: 'volume',
        Action,
        Actor: { ID: spec.name, Attributes: { driver: spec.driver ?? 'local' } },
        scope: 'local',
      },
    ]
  if (spec.type !== 'stored' || spec.kind !== 'network') return []
  const { id: ID, name, driver: type, scope } = storedNetwork(state, row)
  return [{ Type: 'network', Action, Actor: { ID, Attributes: { name: unescapeName(name), type } }, scope }]
}

type Use = 'begins' | 'ends'

/** Returns the connect and mount events of a container's start, or the disconnect and unmount events of its exit. */
export const useEvents = (state: State, container: Container, use: Use): readonly UntimedEvent[] => {
  const names = [...membershipsOf(state, container).keys()]
  const networks = networkEvents(state, container, names, use === 'begins' ? 'connect' : 'disconnect')
  const volumes = volumeEvents(container, use)
  return use === 'begins' ? [...volumes, ...networks] : [...networks, ...volumes]
}

const networkEvents = (
  state: State,
  { id: container }: Container,
  names: readonly string[],
  Action: 'connect' | 'disconnect',
): readonly UntimedEvent[] =>
  allNetworks(state, ALL_NAMESPACES)
    .filter(({ name }) => names.includes(name))
    .map(({ id: ID, name, driver: type, scope }) => ({
      Type: 'network',
      Action,
      Actor: { ID, Attributes: { container, name: unescapeName(name), type } },
      scope,
    }))

const volumeEvents = ({ id: container, pod, spec }: Container, use: Use): readonly UntimedEvent[] =>
  (spec?.mounts ?? []).flatMap(({ source, path, readOnly }): readonly UntimedEvent[] => {
    if (!('volume' in source)) return []
    const mount = { destination: path, propagation: '', 'read/write': String(readOnly !== true) }
    const Attributes = { container, driver: 'local', ...(use === 'begins' ? mount : {}) }
    const Actor = { ID: volumeNameOf(pod.workload, pod.slot, source), Attributes }
    return [{ Type: 'volume', Action: use === 'begins' ? 'mount' : 'unmount', Actor, scope: 'local' }]
  })

/** Returns the events of running containers whose workload joins or leaves networks. */
export const membershipEvents = (
  state: State,
  before: Workload,
  after: Workload,
): readonly UntimedEvent[] => {
  const [previous, current] = [before, after].map(({ spec }) => podNetworks(spec))
  if (previous === undefined || current === undefined || isSame(previous, current)) return []
  const { name } = after.spec
  const namesIn = (workload: Workload, container: Container): readonly string[] => {
    const workloads = new Map([[name, workload]])
    return [...membershipsOf({ ...state, workloads }, container).keys()]
  }
  return podsOfWorkload(state, name)
    .flatMap(pod => containersOf(state, pod))
    .filter(isConnected)
    .flatMap(container => {
      const [left, joined] = [namesIn(before, container), namesIn(after, container)]
      const isNew = (others: readonly string[]) => (one: string) => !others.includes(one)
      return [
        ...networkEvents(state, container, left.filter(isNew(joined)), 'disconnect'),
        ...networkEvents(state, container, joined.filter(isNew(left)), 'connect'),
      ]
    })
}

export type UntimedEvent = {
  readonly Type: 'container' | 'image' | 'service' | 'node' | 'network' | 'volume'
  readonly Action: string
  readonly Actor: { readonly ID: string; readonly Attributes: Readonly<Record<string, string>> }
  readonly scope: 'local' | 'swarm'
}

export const plainEvents = (
  state: State,
  before: Workload | null,
  after: Workload | null,
  index: number,
): readonly UntimedEvent[] => {
  const row = after ?? before
  if (row === null) return []
  const event = (Action: string, workload: Workload, attributes = {}): UntimedEvent => ({
    Type: 'container',
    Action,
    Actor: {
      ID: rowId(state.cluster?.id ?? '', workload),
      Attributes: { ...attributesOf(workload), ...attributes },
    },
    scope: 'local',
  })
  // A rename deletes the row and inserts one with the same creation index, which must not appear as destroy and create.
  if (before === null) return row.createdIndex === index ? [event('create', row)] : []
  if (after === null) {
    const renamed = [...state.workloads.values()].find(
      ({ createdIndex, spec }) => createdIndex === row.createdIndex && spec.name !== row.spec.name,
    )
    return renamed === undefined
      ? [event('destroy', row)]
      : [event('rename', renamed, { oldName: `/${row.spec.name}` })]
  }
  const isUpdated = !isSame([before.spec.pod, before.spec.restart], [after.spec.pod, after.spec.restart])
  return isUpdated ? [event('update', after)] : []
}

const attributesOf = ({ spec: { name, pod } }: Workload): Readonly<Record<string, string>> => ({
  ...pod.labels,
  image: pod.containers[0]?.image ?? '',
  name,
})
