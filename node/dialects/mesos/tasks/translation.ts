/**
 * Translates between a task or task group and the workload that runs it: a batch workload with one pod and no retries.
 */
import { LABEL_KEY, namespaceOf, type PodTemplate, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { readDockerSettings } from '../../../api/manifests/docker-settings.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import {
  isMap,
  type Json,
  type JsonMap,
  mapOf,
  mapsOf,
  omitEmpty,
  omitUnset,
} from '../../../api/manifests/json.ts'
import { byFields, type KeyOf, mergeRules } from '../../../api/manifests/merge.ts'
import type { Translation } from '../../../api/manifests/shared-workload.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { containerOfTask, workloadOfTask } from '../model/names.ts'
import { idOf, type Owner, readTask, writeTask } from './container.ts'
import { TASK_FIELDS } from './fields.ts'
import { reviewValues } from './review.ts'

const NANOS_PER_MS = 1_000_000
const NODE = 'node.id'

/** Converts a `DurationInfo` to milliseconds. Frameworks may send 64-bit integers as strings. */
const msOf = (duration: DocumentReader): number => {
  const value = duration.value('nanoseconds')
  const nanos =
    typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : duration.number('nanoseconds', 0)
  return Math.ceil(nanos / NANOS_PER_MS)
}

/** Returns the grace period of a `KillPolicy`, or undefined if it has none. */
export const graceMsOf = (policy: DocumentReader): number | undefined =>
  policy.has('grace_period') ? msOf(policy.map('grace_period')) : undefined

const durationOf = (ms: number | undefined): JsonMap =>
  ms === undefined ? {} : { nanoseconds: ms * NANOS_PER_MS }

/** Treats `root` as unset, because a node that does not run as root could not switch to that user. */
const userOf = (framework: DocumentReader): string => framework.text('user', '').replace(/^root$/, '')

/** Returns the role of the task's allocation, which multi-role frameworks copy from the offer. */
const roleOf = (task: DocumentReader): string =>
  task.maps('resources')[0]?.map('allocation_info').text('role', '') ?? ''

const readTasks = (document: Json): WorkloadSpec => {
  const root = new DocumentReader(document)
  const framework = root.map('framework')
  const tasks = root.maps('tasks')
  const [first] = tasks
  if (first === undefined) throw invalid('tasks is empty: there is nothing to run')
  const owner: Owner = {
    framework: framework.map('id').text('value'),
    role: framework.text('role', '') || roleOf(first),
    user: userOf(framework),
    agent: first.map('agent_id').text('value', ''),
  }
  const used = new Set<string>()
  const containers = tasks.map(task => {
    const container = readTask(task, owner, used)
    for (const { name } of container.ports) used.add(name)
    return container
  })
  const container = first.map('container')
  const parameters = readDockerSettings(container.map('docker'), 'container.docker.parameters', {
    isPrivileged: false,
    hasHostNetwork: false,
  })
  const networks = container
    .maps('network_infos')
    .flatMap(network =>
      network.text('name', '') === '' ? [] : [{ name: network.text('name'), aliases: [] }],
    )
  const grace = tasks.map(task => graceMsOf(task.map('kill_policy'))).filter(ms => ms !== undefined)
  return {
    name: root.text('name', '') || workloadOfTask(owner.framework, idOf(first)),
    kind: 'batch',
    count: 1,
    pod: {
      labels: readLabels(first),
      containers,
      ...parameters.pod,
      ...omitUnset({
        hostname: container.text('hostname', ''),
        activeDeadlineMs: msOf(first.map('max_completion_time')),
      }),
      ...(tasks.some(task => task.map('container').map('docker').value('network') === 'NONE')
        ? { networks: [] }
        : {}),
      ...(grace.length === 0 ? {} : { stopGraceMs: Math.max(...grace) }),
    },
    place: {
      strategy: 'spread',
      spread: [],
      maxPerNode: null,
      constraints:
        owner.agent === ''
          ? []
          : [{ attribute: NODE, operator: '==', values: [owner.agent], hard: true, weight: 1 }],
    },
    restart: { policy: 'never', backoffMs: 1_000, backoffMsMax: 60_000, attemptsMax: 0 },
    update: { parallelism: 1, order: 'stop-first' },
    // Never replace the pod, because it may still be running on an unreachable node.
    unreachable: { replaceAfterMs: null },
    ...(networks.length === 0 ? {} : { networks }),
  }
}

/**
 * Mesos allows any string as a label key. Labels with keys that Tutti does not allow stay only in the stored document.
 */
const readLabels = (task: DocumentReader): PodTemplate['labels'] =>
  Object.fromEntries(
    task
      .map('labels')
      .maps('labels')
      .map(label => [label.text('key'), label.text('value', '')] as const)
      .filter(([key]) => LABEL_KEY.test(key)),
  )

const writeTasks = ({ name, pod, place, networks = [] }: WorkloadSpec): Json => {
  const { hostname, ...unnamed } = pod
  const { MESOS_ALLOCATION_ROLE: role = '' } = pod.containers[0]?.env ?? {}
  const agent = place.constraints.find(
    ({ attribute, operator, hard, negated }) => attribute === NODE && operator === '==' && hard && !negated,
  )
  const framework = namespaceOf(name)
  const owner: Owner = { framework, role, user: '', agent: agent?.values[0] ?? '' }
  const tasks = pod.containers.map((container, at) => writeTask(container, owner, at === 0 ? unnamed : null))
  const [first = {}, ...others] = tasks
  const container: JsonMap = {
    ...mapOf(first.container),
    ...(hostname === undefined ? {} : { hostname }),
    ...(networks.length === 0 ? {} : { network_infos: networks.map(network => ({ name: network.name })) }),
  }
  const id = String(mapOf(first.task_id).value ?? '')
  return {
    ...(workloadOfTask(framework, id) === name ? {} : { name }),
    framework: { id: { value: framework }, ...(role === '' ? {} : { role }) },
    tasks: [
      {
        ...first,
        ...omitEmpty<Json>({
          agent_id: owner.agent === '' ? null : { value: owner.agent },
          container,
          labels: omitEmpty<Json>({
            labels: Object.entries(pod.labels).map(([key, value]) =>
              value === '' ? { key } : { key, value },
            ),
          }),
          kill_policy: omitEmpty<Json>({ grace_period: durationOf(pod.stopGraceMs) }),
          max_completion_time: durationOf(pod.activeDeadlineMs),
        }),
      },
      ...others,
    ],
  }
}

/** Merges tasks by container name, because a client of another API may know a task only by that name. */
const byContainer: KeyOf = task =>
  containerOfTask(String(isMap(task) ? (mapOf(task.task_id).value ?? '') : ''))

export const TASKS: Translation = {
  name: 'mesos',
  fields: TASK_FIELDS,
  rules: mergeRules({
    tasks: byContainer,
    'tasks[].command.arguments': 'atomic',
    'tasks[].command.uris': byFields('value'),
    'tasks[].container.volumes': byFields('container_path'),
    'tasks[].container.docker.port_mappings': byFields('host_port', 'protocol'),
    'tasks[].discovery.ports.ports': byFields('number', 'protocol'),
    'tasks[].labels.labels': byFields('key'),
    'tasks[].health_check': 'removed-whole',
  }),
  read: readTasks,
  warningsOf: document => reviewValues(mapsOf(mapOf(document).tasks)).warnings,
  write: writeTasks,
}
