/**
 * Derives a task's status updates from its workload and pod. The list only grows: acknowledged statuses stay, and
 * states that passed too quickly to be observed are filled in. Pure.
 */

import { createHash } from 'node:crypto'
import { isEnded, type Pod, type State, type Workload } from '../../../../scheduler/index.ts'
import { isMap, type Json, type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { hasCapability } from '../model/frameworks.ts'
import { containerOfTask } from '../model/names.ts'
import { checkStatusOf, hasPassed } from './checks.ts'
import { idOfTask, type TaskDocument, type TaskRow } from './document.ts'
import { reviewLaunch } from './review.ts'
import { deadNodeOf, hasRun, podOfTask, type Status, type Subject, terminalStatus } from './terminal.ts'

/** Caps the status updates per check, so that a flapping check cannot fill the Raft log. */
const CHECK_CHANGES_MAX = 20
const WARNINGS_MAX = 10
const SECOND = 1_000
const NANOS_PER_MS = 1_000_000

/** The transitions of a running task. Unlike task states, they can repeat. */
const CHANGES: Readonly<Record<string, JsonMap>> = {
  healthy: { state: 'TASK_RUNNING', reason: 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED' },
  unhealthy: { state: 'TASK_RUNNING', reason: 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED' },
  ready: { state: 'TASK_RUNNING', reason: 'REASON_TASK_CHECK_STATUS_UPDATED' },
  unready: { state: 'TASK_RUNNING', reason: 'REASON_TASK_CHECK_STATUS_UPDATED' },
  unreachable: { state: 'TASK_UNREACHABLE', reason: 'REASON_AGENT_REMOVED', source: 'SOURCE_MASTER' },
  reachable: { state: 'TASK_RUNNING', reason: 'REASON_AGENT_REREGISTERED', source: 'SOURCE_MASTER' },
}
const RANKS: Readonly<Record<string, number>> = { TASK_STARTING: 0, TASK_RUNNING: 1, TASK_KILLING: 2 }
const TERMINAL_RANK = 3

const rankOf = (name: string): number =>
  name in CHANGES ? RANKS.TASK_RUNNING! : (RANKS[name] ?? TERMINAL_RANK)

export const isTerminal = (name: string): boolean => rankOf(name) === TERMINAL_RANK

const hasStarted = ({ state, containers }: Pod): boolean =>
  state === 'lost' ? containers.length > 0 : state !== 'assigned' && state !== 'preparing'

const warnings = new WeakMap<TaskDocument, Pick<Status, 'message'>>()

/**
 * Returns the launch warnings as a status message, because client libraries hide response headers, while frameworks log
 * status messages.
 */
const warningsIn = (document: TaskDocument): Pick<Status, 'message'> => {
  const known = warnings.get(document)
  if (known !== undefined) return known
  const text = reviewLaunch(document.tasks).warnings.slice(0, WARNINGS_MAX).join('\n')
  const found = text === '' ? {} : { message: text }
  warnings.set(document, found)
  return found
}

/** Returns the task states that the workload and pod currently imply, oldest first. */
const observedStatuses = (subject: Subject): readonly Status[] => {
  const { row, document, pod, container } = subject
  const end = terminalStatus(subject)
  if (pod === null) return end === null ? [] : [end]
  const isKilled = row.stopped && (pod.state === 'stopped' || !isEnded(pod.state))
  return [
    ...(hasStarted(pod) ? [{ name: 'TASK_STARTING', atMs: pod.createdAtMs, ...warningsIn(document) }] : []),
    ...(hasRun(pod, container)
      ? [{ name: 'TASK_RUNNING', atMs: container?.startedAtMs ?? pod.createdAtMs }]
      : []),
    ...(isKilled && hasCapability(document.framework, 'TASK_KILLING_STATE')
      ? [{ name: 'TASK_KILLING', atMs: Math.max(pod.createdAtMs, row.modifiedAtMs ?? 0) }]
      : []),
    ...(end === null ? [] : [end]),
  ]
}

/** Returns the next unacknowledged reachability or check transition, or null if there is none. */
const nextChange = (subject: Subject, acknowledged: readonly string[]): Status | null => {
  const { pod, row, container } = subject
  if (pod === null || isEnded(pod.state)) return null
  const wasUnreachable = lastOf(acknowledged, 'reachable') === false
  const node = deadNodeOf(subject)
  if (node !== null) return wasUnreachable ? null : { name: 'unreachable', atMs: node.stateChangedAtMs }
  if (wasUnreachable) return { name: 'reachable', atMs: subject.state.nodes.get(pod.node)!.stateChangedAtMs }
  const spec = row.spec.pod.containers.find(({ name }) => name === container?.name)
  const results = [
    spec?.health && (pod.health === 'healthy' || pod.health === 'unhealthy') ? pod.health : null,
    spec?.readiness && container?.ready !== undefined ? (container.ready ? 'ready' : 'unready') : null,
  ]
  const next = results.find(name => {
    const changes = acknowledged.filter(each => name !== null && isSameKind(each, name))
    return name !== null && changes.at(-1) !== name && changes.length < CHECK_CHANGES_MAX
  })
  if (pod.state !== 'running' || !next) return null
  return { name: next, atMs: pod.readyAtMs ?? pod.stateChangedAtMs }
}

/** Whether two transitions are of the same kind, as `healthy` and `unhealthy` are. */
const isSameKind = (name: string, other: string): boolean =>
  name.replace(/^un/, '') === other.replace(/^un/, '')

/** Returns whether the last transition of this kind was positive, or null if there was none. */
const lastOf = (names: readonly string[], kind: 'healthy' | 'ready' | 'reachable'): boolean | null => {
  const last = names.findLast(name => isSameKind(name, kind))
  return last === undefined ? null : last === kind
}

const listStatuses = (subject: Subject, acknowledged: readonly string[]): readonly Status[] => {
  const seen = observedStatuses(subject)
  const last = acknowledged.at(-1)
  const known = acknowledged.map(
    name => seen.find(each => each.name === name) ?? { name, atMs: subject.pod?.stateChangedAtMs ?? 0 },
  )
  const all = [...known, ...seen.filter(({ name }) => last === undefined || rankOf(name) > rankOf(last))]
  const rank = rankOf(all.at(-1)?.name ?? 'TASK_STARTING')
  const change = rank > RANKS.TASK_RUNNING! ? null : nextChange(subject, acknowledged)
  return change === null ? all : [...all, change]
}

/** Derives a deterministic UUID, so that a status has the same one on every node and in every retry. */
const uuidOf = (row: Workload, id: string, at: number, name: string): string =>
  createHash('sha256')
    .update([row.spec.name, row.createdIndex, id, at, name].join('\0'))
    .digest()
    .subarray(0, 16)
    .toString('base64')

/** Renders a `TaskStatus`. `names` lists all statuses up to this one, and supplies the latest check results. */
const viewStatus = (subject: Subject, status: Status, names: readonly string[]): JsonMap => {
  const { state, row, info, pod } = subject
  const { name, atMs, message, reason, source = 'SOURCE_EXECUTOR' } = status
  const node = deadNodeOf(subject)
  const address = pod?.address ?? (pod === null ? undefined : state.nodes.get(pod.node)?.address)
  return {
    task_id: info.task_id ?? {},
    source,
    ...(CHANGES[name] ?? { state: name }),
    ...(name === 'unreachable' && node !== null
      ? { unreachable_time: { nanoseconds: node.stateChangedAtMs * NANOS_PER_MS } }
      : {}),
    ...omitEmpty<Json>({
      message: message ?? null,
      reason: reason ?? null,
      healthy: status.healthy ?? lastOf(names, 'healthy'),
      check_status: isMap(info.check) ? checkStatusOf(info.check, lastOf(names, 'ready')) : null,
      agent_id: info.agent_id ?? null,
      container_status:
        address === undefined
          ? null
          : {
              container_id: { value: pod!.id },
              network_infos: [{ ip_addresses: [{ protocol: 'IPv4', ip_address: address }] }],
            },
    }),
    timestamp: atMs / SECOND,
    uuid: uuidOf(row, idOfTask(info), names.length, name),
  }
}

/** Returns the name under which the task's document records the acknowledgement of this status. */
export const nameOfStatus = (status: JsonMap): string => {
  const { state, reason = null, healthy = null, check_status } = status
  const names = Object.keys(CHANGES).filter(
    name => CHANGES[name]!.state === state && CHANGES[name]!.reason === reason,
  )
  const isGood = reason === CHANGES.ready!.reason ? hasPassed(check_status) : healthy !== false
  return names.find(name => names.length === 1 || name.startsWith('un') !== isGood) ?? String(state)
}

export const statusesOf = (
  state: State,
  found: TaskRow,
  info: JsonMap,
  nowMs: number,
): readonly JsonMap[] => {
  const pod = podOfTask(state, found.row)
  const id = idOfTask(info)
  const name = containerOfTask(id)
  const container = pod?.containers.find(each => each.name === name)
  const subject: Subject = { ...found, state, info, pod, container, nowMs }
  const all = listStatuses(subject, found.document.acknowledged[id] ?? [])
  const names = all.map(status => status.name)
  return all.map((status, at) => viewStatus(subject, status, names.slice(0, at + 1)))
}
