/**
 * Reviews a launch: warns about settings that have no effect, and rejects security settings that cannot be enforced.
 * Pure.
 */
import { reviewSettings, type SettingsReview, type UnsupportedSetting } from '../../../../scheduler/index.ts'
import { reviewFields } from '../../../api/manifests/fields.ts'
import { isMap, type Json, type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'
import { EXECUTOR_FIELDS, TASK_FIELDS } from './fields.ts'

type Finding = readonly [path: string, setting: UnsupportedSetting]

const RESOURCES: ReadonlySet<Json | undefined> = new Set(['cpus', 'mem', 'disk', 'ports', 'gpus'])
const IGNORED_PARAMETERS: ReadonlySet<Json | undefined> = new Set(['label', 'name', 'log-driver', 'log-opt'])
const POD_PARAMETERS: ReadonlySet<string> = new Set(
  'net network pid ipc uts userns dns dns-search dns-option dns-opt sysctl'.split(' '),
)
const NEEDS_IMAGE = { refused: 'a command without an image is not isolated from its node; give it an image' }

export const hasOwnExecutor = ({ executor }: JsonMap): boolean => {
  const { type, command } = mapOf(executor)
  return type === 'CUSTOM' || (type !== 'DEFAULT' && command !== undefined && command !== null)
}

const capabilitiesIn = (set: Json | undefined): readonly Json[] => {
  const { capabilities } = mapOf(set)
  return Array.isArray(capabilities) ? capabilities : []
}

function* reviewLinux(container: JsonMap, hasImage: boolean, isInGroup: boolean): Generator<Finding> {
  const linux = mapOf(container.linux_info)
  const sets = ['effective_capabilities', 'capability_info', 'bounding_capabilities'].filter(
    name => name in linux,
  )
  for (const name of sets)
    if (!hasImage) yield [name, NEEDS_IMAGE]
    else if (mapOf(container.docker).privileged === true)
      yield [name, { refused: 'a privileged container has all capabilities; remove one of the two' }]
  const bounding = capabilitiesIn(linux.bounding_capabilities)
  const effective = capabilitiesIn(linux.effective_capabilities ?? linux.capability_info)
  if ('bounding_capabilities' in linux && effective.some(name => !bounding.includes(name)))
    yield ['effective_capabilities', { refused: 'they must be a subset of bounding_capabilities' }]
  if (!hasImage && linux.share_pid_namespace === false) yield ['share_pid_namespace = false', NEEDS_IMAGE]
  if (linux.ipc_mode === 'PRIVATE' && !hasImage) yield ['ipc_mode = PRIVATE', NEEDS_IMAGE]
  else if (linux.ipc_mode === 'PRIVATE' && isInGroup)
    yield [
      'ipc_mode = PRIVATE',
      { refused: 'the tasks of a group share one IPC namespace; launch the task alone' },
    ]
  else if (linux.ipc_mode === 'SHARE_PARENT' && hasImage && !isInGroup)
    yield ['ipc_mode = SHARE_PARENT', { warned: 'a pod has its own IPC namespace' }]
}

/** Reviews the settings that tasks and executors share. `program` is a `TaskInfo` or an `ExecutorInfo`. */
function* reviewProgram(program: JsonMap, isInGroup: boolean): Generator<Finding> {
  const container = mapOf(program.container)
  const docker = mapOf(container.docker)
  const image = mapOf(container.mesos).image
  const hasImage = 'image' in docker || 'name' in mapOf(image, 'docker')
  if (!hasImage && (container.type === 'DOCKER' || image !== undefined))
    yield [
      'container',
      { refused: 'it names no Docker image, so the command would run on the node; add the image' },
    ]
  for (const [path, setting] of reviewLinux(container, hasImage, isInGroup))
    yield [`container.linux_info.${path}`, setting]
  for (const { key } of mapsOf(docker.parameters))
    if (IGNORED_PARAMETERS.has(key))
      yield [
        `container.docker.parameters ${key}`,
        { warned: 'Tutti names and labels containers, and keeps their logs' },
      ]
  for (const { name } of mapsOf(program.resources))
    if (!RESOURCES.has(name))
      yield [`resources ${String(name).slice(0, 60)}`, { warned: 'no node offers it' }]
  for (const name of Object.keys(mapOf(program.limits)))
    if (name !== 'cpus' && name !== 'mem')
      yield [`limits.${name.slice(0, 60)}`, { refused: 'only cpus and mem have limits' }]
  if (!hasImage && 'limits' in program)
    yield ['limits', { warned: 'a command without an image may use all CPU and memory of its node' }]
}

const parametersOf = ({ container }: JsonMap): readonly JsonMap[] =>
  mapsOf(mapOf(container, 'docker').parameters)

/** Reviews the pod-level Docker parameters of a task or executor that is not allowed to configure its pod. */
function* reviewPodParameters(program: JsonMap, why: string): Generator<Finding> {
  for (const { key } of parametersOf(program)) {
    const path = `container.docker.parameters ${key}`
    if (key === 'hostname' || key === 'add-host') yield [path, { warned: why }]
    else if (POD_PARAMETERS.has(String(key))) yield [path, { refused: `${why}; remove it` }]
  }
}

/** Reviews a task that runs as its own container, not in a custom executor. */
function* reviewTask(task: JsonMap, at: number, tasks: readonly JsonMap[]): Generator<Finding> {
  yield* reviewProgram(task, tasks.length > 1)
  const container = mapOf(task.container)
  const isNamed = (each: JsonMap): boolean =>
    mapsOf(mapOf(each.container).network_infos).some(({ name }) => name)
  const { network } = mapOf(container.docker)
  if (network === 'HOST')
    yield [
      'container.docker.network = HOST',
      { warned: 'the task has its own network, with the ports of its resources on the node' },
    ]
  if (network === 'NONE' && tasks.some(isNamed))
    yield [
      'container.docker.network = NONE',
      { refused: 'network_infos names a network; remove one of the two' },
    ]
  const isOnHost = ({ key, value }: JsonMap): boolean =>
    (key === 'net' || key === 'network') && value === 'host'
  if (network === 'NONE' && parametersOf(tasks[0] ?? {}).some(isOnHost))
    yield [
      'container.docker.network = NONE',
      { refused: 'a parameter asks for the network of the host; remove one of the two' },
    ]
  if (at === 0) return
  yield* reviewPodParameters(task, 'only the first task of a group configures the pod')
  const firstOnly = { warned: 'a group has that of its first task' }
  if ('max_completion_time' in task) yield ['max_completion_time', firstOnly]
  if ('hostname' in container) yield ['container.hostname', firstOnly]
  if (isNamed(task)) yield ['container.network_infos', firstOnly]
}

/**
 * Finds plaintext secrets. `extractSecrets` has already replaced the supported ones with references, so any that remain
 * are rejected.
 */
function* findSecrets(value: Json | undefined, path: string): Generator<Finding> {
  if (Array.isArray(value))
    for (const [at, item] of value.entries()) yield* findSecrets(item, `${path}[${at}]`)
  if (!isMap(value)) return
  if (value.type === 'SECRET' && 'name' in value && (value.value || !('secret' in value)))
    yield [path, { refused: 'a variable of the type SECRET needs secret, and must not have value' }]
  else if ('data' in mapOf(value.value) || (typeof value.secret === 'string' && 'principal' in value))
    yield [
      path,
      { refused: 'every viewer could read this secret; use a reference to a secret of the cluster' },
    ]
  else for (const [name, inner] of Object.entries(value)) yield* findSecrets(inner, `${path}.${name}`)
}

const within = (path: string, findings: Iterable<Finding>): readonly Finding[] =>
  [...findings].map(([name, setting]) => [`${path}.${name}`, setting])

function* reviewExecutor(executor: JsonMap, tasks: readonly JsonMap[]): Generator<Finding> {
  yield* within('executor', reviewProgram(executor, false))
  yield* within('executor', reviewPodParameters(executor, 'an executor runs in the network of the host'))
  if (parametersOf(executor).some(({ key }) => key === 'stop-signal'))
    yield [
      'executor.container.docker.parameters stop-signal',
      { warned: 'the event SHUTDOWN stops an executor' },
    ]
  if (tasks.some(task => 'limits' in task))
    yield ['tasks[].limits', { warned: 'the tasks of an executor share the sum of their resources' }]
}

/** Applies the value-dependent rules, which the field table cannot express, to tasks without a custom executor. */
export const reviewValues = (tasks: readonly JsonMap[]): SettingsReview =>
  reviewSettings(tasks.flatMap((task, at) => within(`tasks[${at}]`, reviewTask(task, at, tasks))))

/** Reviews a task or task group. Before a launch, extract the secrets first. */
export const reviewLaunch = (tasks: readonly JsonMap[]): SettingsReview => {
  const executor = mapOf(tasks[0]?.executor)
  const reviews = [
    ...(tasks.some(hasOwnExecutor)
      ? [reviewFields(EXECUTOR_FIELDS, { executor }), reviewSettings(reviewExecutor(executor, tasks))]
      : [reviewFields(TASK_FIELDS, { tasks }), reviewValues(tasks)]),
    reviewSettings(findSecrets(tasks, 'tasks')),
  ]
  return {
    warnings: reviews.flatMap(({ warnings }) => warnings),
    rejections: reviews.flatMap(({ rejections }) => rejections),
  }
}
