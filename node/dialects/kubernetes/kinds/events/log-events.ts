/** What the log says about pods, workloads and nodes, as events of Kubernetes. Pure. */
import {
  type EntryChanges,
  type Node,
  namespaceOf,
  type RowChange,
  type State,
} from '../../../../../scheduler/index.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { timeOf, uidOf } from '../../core/row-metadata.ts'
import { AUTOSCALERS, autoscalersOf } from '../autoscale/targets.ts'
import { unreadySinceMs } from '../cluster/nodes/conditions.ts'
import type { Reference, Told } from './event.ts'
import { toldOfPod } from './pod-events.ts'
import { toldOfWorkload } from './workload-events.ts'

type NodeChange = Extract<RowChange, { readonly table: 'node' }>

const FROM = 'node-controller'

const isReady = (node: Node): boolean => unreadySinceMs(node) === null

/** Whether it gets new pods. */
const isOpen = ({ cordoned, schedulable }: Node): boolean => cordoned !== true && schedulable

const toldOfNode = (state: State, { before, after }: NodeChange): readonly Told[] => {
  const { name, id, joinedIndex } = (after ?? before)!
  const uid = uidOf(state, { createdIndex: joinedIndex }, `nodes ${id}`)
  const about: Reference = { apiVersion: 'v1', kind: 'Node', namespace: 'default', name, uid }
  const told = (reason: string, message: string): Told => ({ about, reason, message, from: FROM })
  const status = (reason: string) => told(reason, `Node ${name} status is now: ${reason}`)
  if (after === null)
    return [told('RemovingNode', `Node ${name} event: Removing Node ${name} from Controller`)]
  if (before === null)
    return [told('RegisteredNode', `Node ${name} event: Registered Node ${name} in Controller`)]
  return [
    ...(isReady(after) === isReady(before) ? [] : [status(isReady(after) ? 'NodeReady' : 'NodeNotReady')]),
    ...(isOpen(after) === isOpen(before)
      ? []
      : [status(isOpen(after) ? 'NodeSchedulable' : 'NodeNotSchedulable')]),
  ]
}

type WorkloadChange = Extract<RowChange, { readonly table: 'workload' }>

const toldOfAutoscalers = (state: State, { before, after }: WorkloadChange): readonly Told[] => {
  const { autoscaled } = after ?? {}
  if (after === null || autoscaled === undefined || autoscaled.atMs === before?.autoscaled?.atMs) return []
  return autoscalersOf(state, after).map(({ row, object }) => ({
    about: {
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      namespace: namespaceOf(row.spec.name),
      name: object.metadata.name,
      uid: uidOf(state, row, AUTOSCALERS),
    },
    reason: 'SuccessfulRescale',
    message: `New size: ${autoscaled.to}; reason: ${autoscaled.reason}`,
    from: 'horizontal-pod-autoscaler',
  }))
}

const toldOf = (state: State, change: RowChange): readonly Told[] => {
  switch (change.table) {
    case 'node':
      return toldOfNode(state, change)
    case 'pod':
      return toldOfPod(state, change)
    case 'workload':
      return [...toldOfWorkload(state, change), ...toldOfAutoscalers(state, change)]
    default:
      return []
  }
}

export const logEventsOf = (state: State, { index, changes }: EntryChanges): readonly KubernetesObject[] =>
  changes
    .flatMap(change => toldOf(state, change).map(told => ({ told, atMs: change.atMs })))
    .map(({ told, atMs }, position) => eventObject(told, { index, position, atMs }))

const hex = (number: number, length: number): string =>
  number.toString(16).padStart(length, '0').slice(-length)

type Place = { readonly index: number; readonly position: number; readonly atMs: number }

const eventObject = (
  { about, reason, message, isWarning, from, repeated }: Told,
  { index, position, atMs }: Place,
): KubernetesObject => {
  const time = timeOf(atMs)
  return {
    apiVersion: 'v1',
    kind: 'Event',
    metadata: {
      name: `${about.name}.${hex(index, 10)}${hex(position, 6)}`,
      namespace: about.namespace,
      uid: `${about.uid.slice(0, 19)}8${hex(position, 3)}-${hex(index, 12)}`,
      resourceVersion: String(index),
      creationTimestamp: time,
    },
    involvedObject: about,
    reason,
    message,
    source: { component: from },
    firstTimestamp: repeated === undefined ? time : timeOf(repeated.sinceMs),
    lastTimestamp: time,
    count: repeated?.count ?? 1,
    type: isWarning ? 'Warning' : 'Normal',
    eventTime: null,
    reportingComponent: from,
    reportingInstance: '',
  }
}
