/** Translates between the document of a Chronos job and the spec of a scheduled batch workload. */
import type { ContainerSpec, WorkloadSpec } from '../../../../scheduler/index.ts'
import { readDockerSettings, writeDockerSettings } from '../../../api/manifests/docker-settings.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty, omitUnset } from '../../../api/manifests/json.ts'
import { byFields, byValue, mergeRules } from '../../../api/manifests/merge.ts'
import type { Translation } from '../../../api/manifests/shared-workload.ts'
import { isShellForm } from '../../../api/manifests/shell-form.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { readConstraints, writeConstraints } from '../settings/constraints.ts'
import { readDownloads, writeDownloads } from '../settings/downloads.ts'
import { MEGABYTE, MILLIS } from '../settings/program.ts'
import { reviewJob } from '../settings/review.ts'
import { readVolumes, writeVolumes } from '../settings/volumes.ts'
import { JOB_FIELDS } from './fields.ts'
import { jobName, readSchedule, writeSchedule } from './times.ts'

const SECOND = 1_000
const DEFAULTS = { cpus: 0.1, mem: 128, retries: 2 } as const
const BACKOFF = { backoffMs: 1_000, backoffMsMax: 60_000 } as const
const HIGH_PRIORITY = 100

const readJob = (document: Json, current: WorkloadSpec | null): WorkloadSpec => {
  const job = new DocumentReader(document)
  const name = job.text('name')
  if (!/^(?:[a-z0-9-]+\/)?[\w\s.#-]+$/.test(name))
    throw invalid(`name must have only letters, digits, spaces and the characters - _ # ., got "${name}"`)
  const container = job.map('container')
  const image = container.textOrNull('image')
  const parameters = readDockerSettings(container, 'container.parameters', {
    isPrivileged: false,
    hasHostNetwork: image !== null && container.text('network', '').toUpperCase() === 'HOST',
  })
  const downloads = readDownloads(job, 'fetch')
  const retries = readNumber(job, 'retries', DEFAULTS.retries)
  const schedule = readSchedule(job)
  const limit = readNumber(job, 'maxCompletionTime', 0)
  const variables = job.maps('environmentVariables')
  return {
    name: jobName(name),
    kind: 'batch',
    count: 1,
    pod: {
      labels: {},
      containers: [
        {
          name: current?.pod.containers[0]?.name ?? 'main',
          image,
          ...readCommand(job, image !== null, parameters.entrypoint),
          env: {
            ...Object.fromEntries(variables.map(each => [each.text('name'), each.text('value', '')])),
            ...parameters.env,
          },
          ports: [],
          resources: {
            cpuMillis: Math.round(readNumber(job, 'cpus', DEFAULTS.cpus) * MILLIS),
            memoryBytes: Math.round(readNumber(job, 'mem', DEFAULTS.mem) * MEGABYTE),
          },
          limits: { cpuMillis: 0 },
          health: null,
          ...parameters.container,
          ...omitUnset({
            user: job.text('runAsUser', '') || parameters.user,
            downloads,
            pullPolicy: container.flag('forcePullImage') && ('always' as const),
            mounts: [...readVolumes(job, image !== null, downloads.length > 0), ...parameters.mounts],
          }),
        },
      ],
      ...parameters.pod,
      ...(limit > 0 ? { activeDeadlineMs: limit * SECOND } : {}),
    },
    place: {
      strategy: 'spread',
      spread: [],
      maxPerNode: null,
      ...readConstraints(toMarathonConstraints(job.value('constraints'))),
    },
    restart: {
      policy: retries === 0 ? 'never' : 'on-failure',
      ...BACKOFF,
      attemptsMax: retries === 0 ? (current?.restart.attemptsMax ?? DEFAULTS.retries) : retries,
    },
    update: { parallelism: 1, order: 'stop-first' },
    ...(job.flag('highPriority') ? { priority: HIGH_PRIORITY } : {}),
    ...(schedule === null ? {} : { schedule }),
  }
}

/** Also accepts a numeric string, which old clients send. */
const readNumber = (job: DocumentReader, name: string, fallback: number): number => {
  const value = job.value(name)
  return typeof value === 'string' && /^\d+(\.\d+)?$/.test(value) ? Number(value) : job.number(name, fallback)
}

const toMarathonConstraints = (value: Json | undefined): Json =>
  (Array.isArray(value) ? value : []).map((item: Json) => {
    const [field, word, ...rest] = Array.isArray(item) ? item : []
    return [field ?? '', word === 'EQUALS' ? 'IS' : (word ?? ''), ...rest]
  })

const readCommand = (
  job: DocumentReader,
  hasImage: boolean,
  program: readonly string[],
): Pick<ContainerSpec, 'command' | 'entrypoint'> => {
  const command = job.text('command', '')
  // In Chronos, `shell` defaults to true.
  const entrypoint = program.length === 0 ? {} : { entrypoint: program }
  if (job.value('shell') === false) return { command: [command, ...job.texts('arguments')], ...entrypoint }
  if (command === '') return { command: [], ...entrypoint }
  return hasImage
    ? { entrypoint: ['/bin/sh', '-c'], command: [command] }
    : { command: ['/bin/sh', '-c', command] }
}

const writeJob = ({ name, pod, place, restart, priority, schedule }: WorkloadSpec): Json => {
  const [container] = pod.containers
  if (container === undefined) return { name }
  const { image, command, resources, env } = container
  const [first = '', ...others] = command
  const commandFields: JsonMap = isShellForm(container)
    ? { command: command.at(-1)! }
    : command.length === 0
      ? {}
      : { command: first, shell: false, ...(others.length === 0 ? {} : { arguments: others }) }
  const parameters = writeDockerSettings(container, pod)
  return {
    name,
    ...commandFields,
    ...omitEmpty<Json>({
      ...writeSchedule(schedule),
      environmentVariables: Object.entries(env).map(([key, value]) => ({ name: key, value })),
      runAsUser: container.user ?? null,
      cpus: omitDefault(resources.cpuMillis / MILLIS, DEFAULTS.cpus),
      mem: omitDefault(resources.memoryBytes / MEGABYTE, DEFAULTS.mem),
      retries: omitDefault(
        restart.policy === 'never' ? 0 : (restart.attemptsMax ?? DEFAULTS.retries),
        DEFAULTS.retries,
      ),
      maxCompletionTime: pod.activeDeadlineMs === undefined ? null : pod.activeDeadlineMs / SECOND,
      highPriority: priority === undefined || priority < HIGH_PRIORITY ? null : true,
      fetch: writeDownloads(container.downloads),
      constraints: writeConstraints(place).map(constraint =>
        (constraint as readonly string[]).map(word => (word === 'IS' ? 'EQUALS' : word)),
      ),
      container: omitEmpty<Json>({
        image,
        forcePullImage: container.pullPolicy === 'always' ? true : null,
        network: image !== null && pod.hostNamespaces?.includes('network') ? 'HOST' : null,
        volumes: writeVolumes(container.mounts),
        parameters,
      }),
    }),
  }
}

export const JOBS: Translation = {
  name: 'chronos',
  fields: JOB_FIELDS,
  rules: mergeRules({
    'container.parameters': byFields('key', 'value'),
    arguments: 'atomic',
    fetch: byFields('uri'),
    parents: byValue,
    constraints: byValue,
    environmentVariables: byFields('name'),
  }),
  read: readJob,
  write: writeJob,
  warningsOf: document => reviewJob(document).warnings,
}
