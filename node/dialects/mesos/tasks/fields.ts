/**
 * Tables that map each field of a task or executor to the workload settings that it controls, or mark it as only
 * stored, ignored with a warning, or rejected. `review.ts` has the rules that depend on values.
 */
import { type Field, fieldTable } from '../../../api/manifests/fields.ts'

type Rows = Readonly<Record<string, Field>>

const below = (prefix: string, rows: Rows): Rows =>
  Object.fromEntries(Object.entries(rows).map(([path, field]) => [`${prefix}.${path}`, field]))

const NO_LOGIN = { refused: 'use docker login on the nodes' } as const
const NO_DRIVER = { refused: 'volumes are directories of one node; remove it', unless: 'local' } as const
const NO_GROUPS = { refused: 'restrict the traffic with a network policy; tutti help networking' } as const
const NO_NETWORK_LABELS = { warned: 'networks have no plugins that could read them' } as const
const ON_EACH_TASK = { refused: 'the default executor has no process here; set it on each task' } as const

const CHECK_COMMAND: Rows = {
  user: { refused: 'a check runs as the user of its task; remove it' },
  environment: { warned: 'a check has the environment variables of its task' },
  uris: { warned: 'a check downloads nothing' },
}

/** The fields that `TaskInfo` and `ExecutorInfo` share. */
const SHARED_FIELDS: Rows = {
  resources: [
    'pod.containers[].resources.cpuMillis',
    'pod.containers[].resources.memoryBytes',
    'pod.containers[].ports',
    'pod.containers[].mounts',
  ],
  'resources[].disk.source': { refused: 'each node has one disk; use the resource as an offer has it' },
  'command.value': ['pod.containers[].command', 'pod.containers[].entrypoint'],
  'command.shell': ['pod.containers[].command', 'pod.containers[].entrypoint'],
  'command.arguments': 'pod.containers[].command',
  'command.environment': ['pod.containers[].env', 'pod.containers[].envFrom'],
  'command.uris': 'pod.containers[].downloads',
  'command.user': 'pod.containers[].user',
  // The type is ignored: a task runs in a container if it has an image.
  'container.type': 'stored',
  'container.volumes': 'pod.containers[].mounts',
  'container.volumes[].image': { refused: 'copy the files into the image of the task' },
  'container.volumes[].source.csi_volume': { refused: 'use a persistent volume, or docker_volume' },
  'container.volumes[].source.docker_volume.driver': NO_DRIVER,
  'container.volumes[].source.docker_volume.driver_options': NO_DRIVER,
  'container.volumes[].source.host_path.mount_propagation': { warned: 'mounts do not propagate' },
  'container.docker.image': 'pod.containers[].image',
  'container.docker.network': 'pod.networks',
  'container.docker.port_mappings': 'pod.containers[].ports',
  'container.docker.privileged': 'pod.containers[].security.privileged',
  'container.docker.parameters': ['pod.containers[].dockerOptions', 'pod.containers[].mounts'],
  'container.docker.force_pull_image': 'pod.containers[].pullPolicy',
  'container.docker.volume_driver': NO_DRIVER,
  'container.mesos.image.type': 'stored',
  'container.mesos.image.cached': 'pod.containers[].pullPolicy',
  'container.mesos.image.appc': { refused: 'use a Docker image' },
  'container.mesos.image.docker.name': 'pod.containers[].image',
  'container.mesos.image.docker.config': NO_LOGIN,
  'container.mesos.image.docker.credential': NO_LOGIN,
  'container.network_infos': ['networks', 'pod.containers[].ports'],
  'container.network_infos[].groups': NO_GROUPS,
  'container.network_infos[].labels': NO_NETWORK_LABELS,
  'container.network_infos[].ip_addresses[].ip_address': { warned: 'the node assigns the address' },
  'container.linux_info': ['pod.containers[].security.capAdd', 'pod.containers[].security.capDrop'],
  'container.linux_info.seccomp.profile_name': {
    refused: 'nodes have no named profiles; use the Docker parameter security-opt',
  },
  'container.linux_info.seccomp.unconfined': { warned: "the engine's default profile applies" },
  'container.linux_info.share_pid_namespace': { warned: 'each container has its own PID namespace' },
  'container.linux_info.shm_size': { warned: "/dev/shm has the engine's default size" },
  'container.rlimit_info': 'pod.containers[].ulimits',
  'container.tty_info': 'pod.containers[].tty',
  discovery: 'pod.containers[].ports',
}

export const TASK_FIELDS = fieldTable({
  name: 'name',
  'framework.id': ['name', 'pod.containers[].env'],
  'framework.user': 'pod.containers[].user',
  'framework.role': 'pod.containers[].env',
  // These three fields determine which status updates the framework gets.
  'framework.capabilities': 'stored',
  acknowledged: 'stored',
  forgotten: 'stored',
  ...below('tasks[]', {
    name: 'stored',
    task_id: ['pod.containers[].name', 'pod.containers[].env'],
    agent_id: ['place.constraints', 'pod.containers[].env'],
    ...SHARED_FIELDS,
    limits: 'pod.containers[].limits',
    'container.hostname': 'pod.hostname',
    health_check: 'pod.containers[].health',
    ...below('health_check.command', CHECK_COMMAND),
    'health_check.http.statuses': { warned: 'every status from 200 to 399 is healthy' },
    'health_check.http.protocol': { warned: 'checks use IPv4', unless: 'IPv4' },
    'health_check.tcp.protocol': { warned: 'checks use IPv4', unless: 'IPv4' },
    check: 'pod.containers[].readiness',
    ...below('check.command.command', CHECK_COMMAND),
    kill_policy: 'pod.stopGraceMs',
    max_completion_time: 'pod.activeDeadlineMs',
    // The default executor of a task group. At launch, its networks are copied to the first task.
    executor: 'stored',
    'executor.command': ON_EACH_TASK,
    'executor.container.linux_info': ON_EACH_TASK,
    'executor.container.rlimit_info': ON_EACH_TASK,
    'executor.container.docker': ON_EACH_TASK,
    'executor.container.mesos': ON_EACH_TASK,
    'executor.container.volumes': ON_EACH_TASK,
    'executor.resources[].disk.persistence': ON_EACH_TASK,
    'executor.container.hostname': { warned: 'the pod has the hostname of its first task' },
    'executor.container.network_infos[].groups': NO_GROUPS,
    'executor.container.network_infos[].labels': NO_NETWORK_LABELS,
    'executor.container.network_infos[].port_mappings': { warned: 'only tasks have port mappings' },
    'executor.shutdown_grace_period': { warned: 'the kill_policy of the tasks applies' },
    // As in Mesos, only a custom executor reads `data`.
    data: 'stored',
    labels: 'pod.labels',
  }),
})

/** The fields of a custom executor. Its tasks have no table, because the executor interprets them itself. */
export const EXECUTOR_FIELDS = fieldTable(
  below('executor', {
    ...SHARED_FIELDS,
    ...Object.fromEntries(
      ['type', 'executor_id', 'framework_id', 'name', 'source', 'data', 'labels'].map(
        name => [name, 'stored'] as const,
      ),
    ),
    shutdown_grace_period: 'pod.stopGraceMs',
    'container.hostname': { warned: 'an executor runs in the network of the host' },
    'container.network_infos[].name': { refused: 'an executor runs in the network of the host; remove it' },
  }),
)
