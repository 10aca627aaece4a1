/** Translates between one `TaskInfo` and a container spec. Pure. */
import type { ContainerSpec, PodTemplate, Port } from '../../../../scheduler/index.ts'
import { isSame } from '../../../../scheduler/index.ts'
import { readDockerSettings, writeDockerSettings } from '../../../api/manifests/docker-settings.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitEmpty, omitUnset } from '../../../api/manifests/json.ts'
import { containerOfTask } from '../model/names.ts'
import { checkedPortsOf, readHealth, readReadiness, writeHealth, writeReadiness } from './checks.ts'
import {
  readCommand,
  readSecretVariables,
  readUris,
  readVariables,
  taskVariables,
  writeCommand,
  writeUris,
  writeVariables,
} from './command.ts'
import { portNamed, portOfCheck, readPorts, writeDiscovery, writeMappings } from './ports.ts'
import { readLimits, readResources, writeLimits, writeResources } from './resources.ts'
import { readPersistentVolumes, readVolumes, writeVolumes } from './volumes.ts'

/** The settings that all tasks of a workload share. */
export type Owner = {
  readonly framework: string
  readonly role: string
  /**
   * The framework's user. As in Mesos, it is the default for tasks outside the Docker containerizer. Empty means the
   * user of the node or image.
   */
  readonly user: string
  readonly agent: string
}

export const idOf = (task: DocumentReader): string => task.map('task_id').text('value')

export const imageOf = (task: DocumentReader): string | null => {
  const container = task.map('container')
  return (
    container.map('docker').textOrNull('image') ??
    container.map('mesos').map('image').map('docker').textOrNull('name')
  )
}

/** Translates a task into a container. `used` holds the port names that are already taken in the pod. */
export const readTask = (task: DocumentReader, owner: Owner, used: ReadonlySet<string>): ContainerSpec => {
  const container = task.map('container')
  const docker = container.map('docker')
  const command = task.map('command')
  const image = imageOf(task)
  const hasImage = image !== null
  const parameters = readDockerSettings(docker, 'container.docker.parameters', {
    isPrivileged: docker.flag('privileged'),
    hasHostNetwork: false,
  })
  const { security = {}, ulimits } = parameters.container
  const ports = [...readPorts(task, used)]
  for (const number of checkedPortsOf(task))
    if (portNamed(ports, number) === undefined) ports.push(portOfCheck(number, hasImage))
  const id = idOf(task)
  return {
    name: containerOfTask(id),
    image,
    ...readCommand(command, { hasImage, isDocker: docker.has('image') }, parameters.entrypoint),
    env: { ...taskVariables({ ...owner, id, hasImage }), ...readVariables(command), ...parameters.env },
    ports,
    resources: readResources(task),
    limits: readLimits(task),
    health: readHealth(task, ports),
    ...parameters.container,
    ...omitUnset({
      readiness: readReadiness(task, ports),
      downloads: readUris(command),
      envFrom: readSecretVariables(command),
      user: command.text('user', '') || parameters.user || (docker.has('image') ? '' : owner.user),
      ulimits: { ...readUlimits(container), ...ulimits },
      tty: container.has('tty_info') && (true as const),
      pullPolicy:
        (docker.flag('force_pull_image') || container.map('mesos').map('image').value('cached') === false) &&
        ('always' as const),
      mounts: [
        ...readVolumes(task, hasImage),
        ...readPersistentVolumes(task, owner.agent, hasImage),
        ...parameters.mounts,
      ],
      security: omitUnset({
        ...security,
        capAdd: [...readCapabilities(container), ...(security.capAdd ?? [])],
        capDrop: [...readDroppedCapabilities(container), ...(security.capDrop ?? [])],
      }),
    }),
  }
}

/** Translates rlimits into ulimits: `RLMT_NOFILE` becomes `nofile`. */
const readUlimits = (container: DocumentReader): NonNullable<ContainerSpec['ulimits']> =>
  Object.fromEntries(
    container
      .map('rlimit_info')
      .maps('rlimits')
      .map(limit => [
        limit.text('type').replace('RLMT_', '').toLowerCase(),
        [limit.number('soft', -1), limit.number('hard', -1)],
      ]),
  )

const readCapabilities = (container: DocumentReader): readonly string[] => {
  const linux = container.map('linux_info')
  const name = linux.has('effective_capabilities') ? 'effective_capabilities' : 'capability_info'
  return linux.map(name).texts('capabilities')
}

/** The Linux capabilities that Docker grants by default. */
const DEFAULT_CAPABILITIES =
  'AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID SYS_CHROOT'.split(
    ' ',
  )

/**
 * An effective set, even an empty one, replaces all capabilities. A bounding set alone only drops the default
 * capabilities that it lacks.
 */
const readDroppedCapabilities = (container: DocumentReader): readonly string[] => {
  const linux = container.map('linux_info')
  if (linux.has('effective_capabilities') || linux.has('capability_info')) return ['ALL']
  if (!linux.has('bounding_capabilities')) return []
  const bounding = linux.map('bounding_capabilities').texts('capabilities')
  return DEFAULT_CAPABILITIES.filter(name => !bounding.includes(name))
}

/**
 * The inverse of `readTask`, which must later get the same `owner`. `pod` is null for all but the first task of a
 * group.
 */
export const writeTask = (container: ContainerSpec, owner: Owner, pod: PodTemplate | null): JsonMap => {
  const { name, image, env, resources, limits, health, mounts, ports } = container
  const hasImage = image !== null
  const known = env.MESOS_TASK_ID ?? name
  const id = containerOfTask(known) === name ? known : name
  const listed = ports.slice(0, ports.findLastIndex(port => !isOnlyForCheck(port, container)) + 1)
  const defaults = taskVariables({ ...owner, id, hasImage })
  const discovery = writeDiscovery(listed)
  const { entrypoint: _, ...withoutProgram } = container
  const docker = omitEmpty<Json>({
    image,
    network: pod?.networks?.length === 0 ? 'NONE' : null,
    force_pull_image: container.pullPolicy === 'always' ? true : null,
    privileged: container.security?.privileged ?? null,
    port_mappings: writeMappings(listed),
    parameters: writeDockerSettings(
      hasImage ? container : withoutProgram,
      pod ?? { labels: {}, containers: [] },
    ),
  })
  return {
    task_id: { value: id },
    ...omitEmpty<Json>({
      command: omitEmpty<Json>({
        ...writeCommand(container),
        environment: omitEmpty<Json>({ variables: writeVariables(container, defaults) }),
        uris: writeUris(container.downloads),
        user: container.user === owner.user && !hasImage ? null : (container.user ?? null),
      }),
      resources: writeResources(resources, listed),
      limits: writeLimits(limits),
      health_check: writeHealth(health, ports),
      check: writeReadiness(container.readiness, ports),
      discovery: discovery.length === 0 ? null : { ports: { ports: discovery } },
      container: {
        ...omitEmpty<Json>({ docker, volumes: writeVolumes(mounts) }),
        ...(container.tty ? { tty_info: {} } : {}),
      },
    }),
  }
}

const isOnlyForCheck = (port: Port, { health, readiness, image }: ContainerSpec): boolean =>
  [health, readiness].some(check => check && 'port' in check && check.port === port.name) &&
  isSame(port, portOfCheck(port.container, image !== null))
