/**
 * The field table of apps. Maps each field to the spec fields that it sets, or marks it as only stored, output only,
 * ignored with a warning, or rejected.
 */
import { type Field, fieldTable } from '../../../api/manifests/fields.ts'

export const MESOS = {
  warned: 'there is no Mesos, and so no roles and reservations',
  // The default role.
  unless: (value: unknown) => String(value) === '*',
} as const
export const KILL_SELECTION = {
  warned: 'the instance in the highest slot stops first',
  unless: 'YOUNGEST_FIRST',
} as const
export const EXPUNGE = { warned: 'a replaced instance is stopped as soon as its node returns' } as const
export const RESIDENCY = { warned: 'an instance always stays with its persistent volume' } as const
export const NO_CACHE = { warned: 'files are fetched before each start' } as const
export const NETWORK_LABELS = { warned: 'there are no network plugins to read them' } as const

const MOUNTS = 'pod.containers[].mounts'
const ANY_DISK = { warned: "a volume is a directory on its node's disk, without a size limit" } as const
const NO_DRIVER = {
  warned: 'there are no volume drivers; the volume is on one node (tutti help volumes)',
} as const

/** The fields of a persistent volume at `path`. */
export const persistentFields = (path: string): Readonly<Record<string, Field>> => ({
  [`${path}.type`]: { ...ANY_DISK, unless: 'root' },
  ...Object.fromEntries(
    ['size', 'maxSize', 'profileName', 'constraints'].map(name => [`${path}.${name}`, ANY_DISK]),
  ),
})

/**
 * Lists each volume field separately, so that an unknown one, such as `readOnly` or `dvdi/encrypted`, is rejected or
 * warned about according to its name.
 */
export const VOLUME_FIELDS: Readonly<Record<string, Field>> = {
  'container.volumes[].containerPath': MOUNTS,
  'container.volumes[].hostPath': MOUNTS,
  'container.volumes[].mode': MOUNTS,
  ...persistentFields('container.volumes[].persistent'),
  'container.volumes[].external.name': MOUNTS,
  'container.volumes[].external.provider': NO_DRIVER,
  'container.volumes[].external.size': ANY_DISK,
  'container.volumes[].external.options.dvdi/driver': NO_DRIVER,
}

const ONE_NETWORK = { warned: 'an app joins only its first network' } as const
const NETWORKS = { refused: 'use networks and container.portMappings' } as const

export const APP_FIELDS = fieldTable({
  id: ['name', 'pod.marathonId'],
  cmd: ['pod.containers[].command', 'pod.containers[].entrypoint'],
  args: 'pod.containers[].command',
  user: 'pod.containers[].user',
  tty: 'pod.containers[].tty',
  env: ['pod.containers[].env', 'pod.containers[].envFrom'],
  secrets: 'pod.containers[].envFrom',
  instances: 'count',
  labels: 'pod.labels',
  dependencies: 'dependsOn',
  cpus: 'pod.containers[].resources.cpuMillis',
  mem: 'pod.containers[].resources.memoryBytes',
  resourceLimits: 'pod.containers[].limits',
  disk: { warned: 'the disk of a node is shared', unless: 0 },
  gpus: { refused: 'choose nodes by a label, and mount their devices', unless: 0 },
  'container.type': 'stored',
  'container.docker.image': 'pod.containers[].image',
  'container.docker.forcePullImage': 'pod.containers[].pullPolicy',
  'container.docker.privileged': 'pod.containers[].security.privileged',
  'container.docker.network': 'pod.containers[].ports',
  hostNetwork: 'pod.hostNamespaces',
  'container.docker.portMappings': 'pod.containers[].ports',
  'container.docker.parameters': ['pod.containers[].dockerOptions', 'pod.containers[].mounts'],
  'container.docker.pullConfig': 'pod.containers[].registryCredentials',
  'container.docker.credential': { refused: 'use pullConfig with a secret, or docker login on the nodes' },
  'container.appc': { refused: 'use a Docker image' },
  ...VOLUME_FIELDS,
  'container.volumes[].secret': MOUNTS,
  'container.portMappings[].networkNames': ONE_NETWORK,
  'container.portMappings': 'pod.containers[].ports',
  'container.linuxInfo': {
    refused:
      'for an image, use the parameter security-opt, such as seccomp=unconfined; a command without one has no such profile',
  },
  ports: 'pod.containers[].ports',
  portDefinitions: 'pod.containers[].ports',
  requirePorts: 'pod.containers[].ports',
  networks: ['networks', 'pod.containers[].ports'],
  'networks[].labels': NETWORK_LABELS,
  'ipAddress.groups': { refused: 'give each group a network of its own, by networks' },
  'ipAddress.networkName': NETWORKS,
  'ipAddress.discovery': NETWORKS,
  'ipAddress.labels': NETWORKS,
  constraints: ['place.constraints', 'place.podAffinity'],
  healthChecks: ['pod.containers[].health', 'pod.containers[].extraHealth'],
  'healthChecks[].ignoreHttp1xx': { warned: 'a check waits for the final status of the response' },
  'healthChecks[].ipProtocol': { warned: 'checks use IPv4', unless: 'IPv4' },
  readinessChecks: 'pod.containers[].readiness',
  'readinessChecks[].httpStatusCodesForReady': {
    warned: 'an app is ready with any status from 200 to 399',
    unless: [200],
  },
  'readinessChecks[].preserveLastResponse': { warned: 'only whether the app is ready is kept' },
  check: { warned: 'use healthChecks, where maxConsecutiveFailures 0 only reports, or readinessChecks' },
  backoffSeconds: 'restart.backoffMs',
  maxLaunchDelaySeconds: 'restart.backoffMsMax',
  backoffFactor: { warned: 'the delay doubles with each failure', unless: 1.15 },
  taskKillGracePeriodSeconds: 'pod.stopGraceMs',
  'upgradeStrategy.minimumHealthCapacity': ['update.parallelismPercent', 'update.order'],
  'upgradeStrategy.maximumOverCapacity': ['update.parallelismPercent', 'update.order'],
  'unreachableStrategy.inactiveAfterSeconds': 'unreachable.replaceAfterMs',
  'unreachableStrategy.expungeAfterSeconds': EXPUNGE,
  fetch: 'pod.containers[].downloads',
  'fetch[].cache': NO_CACHE,
  uris: 'pod.containers[].downloads',
  storeUrls: { refused: 'use fetch' },
  killSelection: KILL_SELECTION,
  role: MESOS,
  acceptedResourceRoles: MESOS,
  residency: RESIDENCY,
  executorResources: MESOS,
  executor: { refused: 'the command runs by itself', unless: '//cmd' },
  version: 'output',
  versionInfo: 'output',
  tasks: 'output',
  tasksStaged: 'output',
  tasksRunning: 'output',
  tasksHealthy: 'output',
  tasksUnhealthy: 'output',
  taskStats: 'output',
  deployments: 'output',
  lastTaskFailure: 'output',
  readinessCheckResults: 'output',
})
