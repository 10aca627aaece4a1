/**
 * The statuses of a task, from the rows of its workload and pod. They only grow: what a framework has acknowledged stays, and what went by too
 * quickly to be seen is added. Pure.
 */
import { createHash } from 'node:crypto'
import { isEnded, type State, type Workload } from '../../../../scheduler/index.ts'
import { isMap, type Json, type JsonMap, omitEmpty } from '../../../api/manifests/json.ts'
import { checkStatusOf, hasPassed } from './checks.ts'
import { hasCapability, idOfTask, type TaskDocument, type TaskRow } from './document.ts'
import { endOf, hasRun, hasStarted, podOfTask, type Status, type Subject, silentNodeOf } from './ends.ts'
import { containerOfTask } from './names.ts'
import { reviewLaunch } from './review.ts'

/** A check that changes its mind all the time must not fill the log. */
const CHECK_CHANGES_MAX = 20
const WARNINGS_MAX = 10
const SECOND = 1_000
const NANOS_PER_MS = 1_000_000

/** Changes of a running task, which may come again and again. */
const CHANGES: Readonly<Record<string, JsonMap>> = {
  healthy: { state: 'TASK_RUNNING', reason: 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED' },
  unhealthy: { state: 'TASK_RUNNING', reason: 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED' },
  ready: { state: 'TASK_RUNNING', reason: 'REASON_TASK_CHECK_STATUS_UPDATED' },
  unready: { state: 'TASK_RUNNING', reason: 'REASON_TASK_CHECK_STATUS_UPDATED' },
  unreachable: { state: 'TASK_UNREACHABLE', reason: 'REASON_AGENT_REMOVED', source: 'SOURCE_MASTER' },
  reachable: { state: 'TASK_RUNNING', reason: 'REASON_AGENT_REREGISTERED', source: 'SOURCE_MASTER' },
}
const RANKS: Readonly<Record<string, number>> = { TASK_STARTING: 0, TASK_RUNNING: 1, TASK_KILLING: 2 }
const END_RANK = 3

const rankOf = (name: string): number => (name in CHANGES ? RANKS.TASK_RUNNING! : (RANKS[name] ?? END_RANK))

export const isEnd = (name: string): boolean => rankOf(name) === END_RANK

const warnings = new WeakMap<TaskDocument, Pick<Status, 'message'>>()

/** Client libraries hide the headers of a response, and frameworks log the message of a status. */
const warningsIn = (document: TaskDocument): Pick<Status, 'message'> => {
  const known = warnings.get(document)
  if (known !== undefined) return known
  const text = reviewLaunch(document.tasks).warnings.slice(0, WARNINGS_MAX).join('\n')
  const found = text === '' ? {} : { message: text }
  warnings.set(document, found)
  return found
}

/** What the rows tell now, the oldest first. */
const seenOf = (subject: Subject): readonly Status[] => {
  const { row, document, pod, container } = subject
  const end = endOf(subject)
  if (pod === null) return end === null ? [] : [end]
  const isKilled = row.stopped && (pod.state === 'stopped' || !isEnded(pod.state))
  return [
    ...(hasStarted(pod) ? [{ name: 'TASK_STARTING', atMs: pod.createdAtMs, ...warningsIn(document) }] : []),
    ...(hasRun(pod, container)
      ? [{ name: 'TASK_RUNNING', atMs: container?.startedAtMs ?? pod.createdAtMs }]
      : []),
    ...(isKilled && hasCapability(document, 'TASK_KILLING_STATE')
      ? [{ name: 'TASK_KILLING', atMs: Math.max(pod.createdAtMs, row.modifiedAtMs ?? 0) }]
      : []),
    ...(end === null ? [] : [end]),
  ]
}

/** What the framework does not know yet. Null: nothing has changed. */
const changeOf = (subject: Subject, acknowledged: readonly string[]): Status | null => {
  const { pod, row, container } = subject
  if (pod === null || isEnded(pod.state)) return null
  const isAway = lastOf(acknowledged, 'reachable') === false
  const node = silentNodeOf(subject)
  if (node !== null) return isAway ? null : { name: 'unreachable', atMs: node.stateChangedAtMs }
  if (isAway) return { name: 'reachable', atMs: subject.state.nodes.get(pod.node)!.stateChangedAtMs }
  const spec = row.spec.pod.containers.find(({ name }) => name === container?.name)
  const results = [
    spec?.health && (pod.health === 'healthy' || pod.health === 'unhealthy') ? pod.health : null,
    spec?.readiness && container?.ready !== undefined ? (container.ready ? 'ready' : 'unready') : null,
  ]
  const news = results.find(name => {
    const changes = acknowledged.filter(each => name !== null && isOfPair(each, name))
    return name !== null && changes.at(-1) !== name && changes.length < CHECK_CHANGES_MAX
  })
  if (pod.state !== 'running' || !news) return null
  return { name: news, atMs: pod.readyAtMs ?? pod.stateChangedAtMs }
}

/** `healthy` and `unhealthy` are one. */
const isOfPair = (name: string, other: string): boolean =>
  name.replace(/^un/, '') === other.replace(/^un/, '')

/** What the last change of this kind was. Null: there was none. */
const lastOf = (names: readonly string[], kind: 'healthy' | 'ready' | 'reachable'): boolean | null => {
  const last = names.findLast(name => isOfPair(name, kind))
  return last === undefined ? null : last === kind
}

const allOf = (subject: Subject, acknowledged: readonly string[]): readonly Status[] => {
  const seen = seenOf(subject)
  const last = acknowledged.at(-1)
  const known = acknowledged.map(
    name => seen.find(each => each.name === name) ?? { name, atMs: subject.pod?.stateChangedAtMs ?? 0 },
  )
  const all = [...known, ...seen.filter(({ name }) => last === undefined || rankOf(name) > rankOf(last))]
  const rank = rankOf(all.at(-1)?.name ?? 'TASK_STARTING')
  const change = rank > RANKS.TASK_RUNNING! ? null : changeOf(subject, acknowledged)
  return change === null ? all : [...all, change]
}

/** Always the same for the same status. */
const uuidOf = (row: Workload, id: string, at: number, name: string): string =>
  createHash('sha256')
    .update([row.spec.name, row.createdIndex, id, at, name].join('\0'))
    .digest()
    .subarray(0, 16)
    .toString('base64')

/** `names`: of all statuses up to this one, which also has the last results of the checks. */
const viewStatus = (subject: Subject, status: Status, names: readonly string[]): JsonMap => {
  const { state, row, info, pod } = subject
  const { name, atMs, message, reason, source = 'SOURCE_EXECUTOR' } = status
  const node = silentNodeOf(subject)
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

/** By which the document notes that it is acknowledged. */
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
  const all = allOf(subject, found.document.acknowledged[id] ?? [])
  const names = all.map(status => status.name)
  return all.map((status, at) => viewStatus(subject, status, names.slice(0, at + 1)))
}
