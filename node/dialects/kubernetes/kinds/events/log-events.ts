/** Derives Kubernetes events from the changes that a log entry made to pods, workloads and nodes. Pure. */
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
import type { EventRecord, Reference } from './event.ts'
import { podEvents } from './pod-events.ts'
import { workloadEvents } from './workload-events.ts'

type NodeChange = Extract<RowChange, { readonly table: 'node' }>

const FROM = 'node-controller'

const isReady = (node: Node): boolean => unreadySinceMs(node) === null

/** Whether the node accepts new pods. */
const isSchedulable = ({ cordoned, schedulable }: Node): boolean => cordoned !== true && schedulable

const nodeEvents = (state: State, { before, after }: NodeChange): readonly EventRecord[] => {
  const { name, id, joinedIndex } = (after ?? before)!
  const uid = uidOf(state, { createdIndex: joinedIndex }, `nodes ${id}`)
  const about: Reference = { apiVersion: 'v1', kind: 'Node', namespace: 'default', name, uid }
  const event = (reason: string, message: string): EventRecord => ({ about, reason, message, from: FROM })
  const status = (reason: string) => event(reason, `Node ${name} status is now: ${reason}`)
  if (after === null)
    return [event('RemovingNode', `Node ${name} event: Removing Node ${name} from Controller`)]
  if (before === null)
    return [event('RegisteredNode', `Node ${name} event: Registered Node ${name} in Controller`)]
  return [
    ...(isReady(after) === isReady(before) ? [] : [status(isReady(after) ? 'NodeReady' : 'NodeNotReady')]),
    ...(isSchedulable(after) === isSchedulable(before)
      ? []
      : [status(isSchedulable(after) ? 'NodeSchedulable' : 'NodeNotSchedulable')]),
  ]
}

type WorkloadChange = Extract<RowChange, { readonly table: 'workload' }>

const autoscalerEvents = (state: State, { before, after }: WorkloadChange): readonly EventRecord[] => {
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

const changeEvents = (state: State, change: RowChange): readonly EventRecord[] => {
  switch (change.table) {
    case 'node':
      return nodeEvents(state, change)
    case 'pod':
      return podEvents(state, change)
    case 'workload':
      return [...workloadEvents(state, change), ...autoscalerEvents(state, change)]
    default:
      return []
  }
}

export const logEventsOf = (state: State, { index, changes }: EntryChanges): readonly KubernetesObject[] =>
  changes
    .flatMap(change => changeEvents(state, change).map(event => ({ told: event, atMs: change.atMs })))
    .map(({ told: event, atMs }, position) => eventObject(event, { index, position, atMs }))

const hex = (number: number, length: number): string =>
  number.toString(16).padStart(length, '0').slice(-length)

type Origin = { readonly index: number; readonly position: number; readonly atMs: number }

const eventObject = (
  { about, reason, message, isWarning, from, repeated }: EventRecord,
  { index, position, atMs }: Origin,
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
