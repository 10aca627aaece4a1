/**
 * The environment variables that Marathon sets for the containers of an app or pod, and Chronos for a run of a job.
 * Pure.
 */
import { type ContainerSpec, DOWNLOADS_FOLDER, type State, type Workload } from '../../../scheduler/index.ts'
import type { RunSource } from '../../agent/assignments/assignments.ts'
import { checkPortName, taskOf } from './names.ts'

const LENGTH_MAX = 512
const MEGABYTE = 1_024 * 1_024

const toEnvName = (name: string): string => name.replace(/\W/g, '_')

/** The first argument is the scheduled workload that owns the run. Clients identify the run by `mesos_task_id`. */
const jobVariables = (
  { manifests, runs }: Workload,
  { node, pod }: Pick<RunSource, 'node' | 'pod'>,
  { image, resources }: Pick<ContainerSpec, 'image' | 'resources'>,
): Readonly<Record<string, string>> => {
  const text = manifests?.chronos
  if (text === undefined) return {}
  const { name, owner = '' } = JSON.parse(text) as { readonly name: string; readonly owner?: string }
  const run = runs?.recent.find(({ workload }) => workload === pod.workload)
  return {
    HOST: node.address,
    mesos_task_id: pod.workload,
    MESOS_TASK_ID: pod.workload,
    ...(image === null ? {} : { MESOS_SANDBOX: DOWNLOADS_FOLDER }),
    CHRONOS_JOB_NAME: name,
    CHRONOS_JOB_OWNER: owner,
    CHRONOS_JOB_RUN_TIME: String(run?.dueAtMs ?? run?.atMs ?? pod.stateChangedAtMs),
    CHRONOS_RESOURCE_CPU: String(resources.cpuMillis / 1_000),
    CHRONOS_RESOURCE_MEM: String(resources.memoryBytes / MEGABYTE),
    CHRONOS_RESOURCE_DISK: '0',
  }
}

type TaskPort = { readonly name: string; readonly container: number; readonly host: number | null }

/** Lists the ports in document order. `host` is null for a port that is reachable only on the pod's own address. */
const portsOf = ({ pod, template }: Pick<RunSource, 'pod' | 'template'>): readonly TaskPort[] =>
  template.containers
    .flatMap(({ ports }) => ports)
    .filter(({ name, container }) => name !== checkPortName(container))
    .map(({ name, container }) => ({
      name,
      container,
      host: pod.ports.find(port => port.name === name)?.host ?? null,
    }))

/** As in Marathon's TaskGroupBuilder, each container gets the endpoints of all containers. */
const podVariables = (
  { pod, template }: Pick<RunSource, 'pod' | 'template'>,
  { name, image, resources }: ContainerSpec,
): Readonly<Record<string, string>> => {
  const isOnNode = image === null && template.networks === undefined
  return {
    ...Object.fromEntries(
      portsOf({ pod, template }).flatMap(({ name: endpoint, container, host }) => {
        const word = toEnvName(endpoint).toUpperCase()
        return [
          [`ENDPOINT_${word}`, String(isOnNode || container === 0 ? host : container)],
          ...(host === null ? [] : [[`EP_HOST_${word}`, String(host)]]),
          ...(container === 0 ? [] : [[`EP_CONTAINER_${word}`, String(container)]]),
        ]
      }),
    ),
    MARATHON_CONTAINER_ID: name,
    MARATHON_CONTAINER_RESOURCE_CPUS: String(resources.cpuMillis / 1_000),
    MARATHON_CONTAINER_RESOURCE_MEM: String(resources.memoryBytes / MEGABYTE),
    MARATHON_CONTAINER_RESOURCE_DISK: '0',
    MARATHON_CONTAINER_RESOURCE_GPUS: '0',
  }
}

/**
 * The `PORT…` variables have the host ports, which other hosts connect to. A container already knows its container
 * ports.
 */
export const marathonVariables = (
  { node, pod, template }: RunSource,
  spec: ContainerSpec,
  { workloads }: Pick<State, 'workloads'>,
): Readonly<Record<string, string>> => {
  const { image, resources } = spec
  const { marathonId: id, labels } = template
  const row = workloads.get(pod.workload)
  if (id === undefined) {
    const job = workloads.get(row?.owner?.replace(/^workload\//, '') ?? '')
    return job === undefined ? {} : jobVariables(job, { node, pod }, { image, resources })
  }
  const versionMs = row?.origin?.atMs ?? row?.modifiedAtMs
  const exported = Object.entries(labels).filter(each => each.every(text => text.length <= LENGTH_MAX))
  const declared = portsOf({ pod, template })
  const ports = declared.map(({ container, host }) => String(host ?? container))
  const isPod = template.containers.length > 1 || row?.manifests?.['marathon-pod'] !== undefined
  return {
    HOST: node.address,
    ...(ports.length === 0 ? {} : { PORT: ports[0]!, PORTS: ports.join() }),
    ...Object.fromEntries(ports.map((port, at) => [`PORT${at}`, port])),
    ...Object.fromEntries(
      declared.flatMap(({ name, container, host }) => [
        ...(container === 0 ? [] : [[`PORT_${container}`, String(host ?? container)]]),
        [`PORT_${toEnvName(name).toUpperCase()}`, String(host ?? container)],
      ]),
    ),
    ...(isPod ? podVariables({ pod, template }, spec) : {}),
    MARATHON_APP_ID: id,
    ...(versionMs === undefined ? {} : { MARATHON_APP_VERSION: new Date(versionMs).toISOString() }),
    ...(image === null ? {} : { MARATHON_APP_DOCKER_IMAGE: image, MESOS_SANDBOX: DOWNLOADS_FOLDER }),
    MARATHON_APP_RESOURCE_CPUS: String(resources.cpuMillis / 1_000),
    MARATHON_APP_RESOURCE_MEM: String(resources.memoryBytes / MEGABYTE),
    // Tutti allocates neither disk nor GPUs.
    MARATHON_APP_RESOURCE_DISK: '0',
    MARATHON_APP_RESOURCE_GPUS: '0',
    MARATHON_APP_LABELS: exported.map(([name]) => toEnvName(name).toUpperCase()).join(' '),
    ...Object.fromEntries(
      exported.map(([name, value]) => [`MARATHON_APP_LABEL_${toEnvName(name).toUpperCase()}`, value]),
    ),
    MESOS_TASK_ID: taskOf(id, pod),
  }
}
