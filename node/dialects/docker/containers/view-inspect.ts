/**
 * Builds the result of `docker inspect` from the cluster state. engine-facts.ts adds what only the engine knows. Pure.
 */
import { isEnded, type State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { nameOfNode } from '../../../api/requests/names.ts'
import type { Container } from '../model/containers.ts'
import { hasPod } from '../model/plain.ts'
import {
  endedAtMsOf,
  exitCodeOf,
  hasFailedToStart,
  healthOf,
  isPlainContainer,
  startedAtMsOf,
  stateOf,
} from '../model/state.ts'
import { networkSettingsOf } from '../networks/endpoints.ts'
import { settingsOf } from '../networks/settings.ts'
import type { ClientApi } from '../protocol/versions.ts'
import { documentOf } from './documents/translation.ts'
import { formatLinks } from './links.ts'
import { configOf, hostConfigOf } from './view-config.ts'
import { argvOf, imageOf, labelsOf, portsOf } from './view-list.ts'
import { mountPointsOf } from './view-mounts.ts'

/** Go's zero time, which marks an event that has not happened. */
const NEVER = '0001-01-01T00:00:00Z'
const SHORT_ID_LENGTH = 12

const formatTime = (atMs: number | null): string => (atMs === null ? NEVER : new Date(atMs).toISOString())

/** The fields are in Docker's order. */
export const inspectionOf = (state: State, container: Container, client: ClientApi): JsonMap => {
  const { id, name, pod } = container
  const [Path = '', ...Args] = argvOf(container)
  const document = documentOf(state, container)
  return {
    Id: id,
    Created: formatTime(container.createdAtMs),
    Path,
    Args,
    State: buildState(container),
    Image: container.spec?.imageDigest ?? '',
    ResolvConfPath: '',
    HostnamePath: '',
    HostsPath: '',
    LogPath: '',
    Name: `/${name}`,
    RestartCount: container.status?.restarts ?? (pod.containers.length > 1 ? 0 : pod.restarts),
    Driver: '',
    Platform: 'linux',
    MountLabel: '',
    ProcessLabel: '',
    AppArmorProfile: '',
    ExecIDs: null,
    HostConfig: hostConfigOf(withLinks(state, container, document), client),
    GraphDriver: { Data: null, Name: '' },
    Mounts: mountPointsOf(container),
    Config: configOf(
      {
        ...document,
        Hostname: document.Hostname || hostnameOf(container),
        Image: imageOf(container),
        ExposedPorts: exposedPorts(container),
        Labels: labelsOf(state, container),
      },
      client,
    ),
    NetworkSettings: {
      Ports: hasPod(container) && !isEnded(pod.state) ? openPorts(state, container) : {},
      ...networkSettingsOf(state, container, {
        client,
        settings: settingsOf(state.workloads.get(pod.workload), document),
      }),
    },
    Node: nodeOf(state, pod.node),
  } as JsonMap
}

const withLinks = (state: State, { pod }: Container, document: JsonMap): JsonMap => {
  const workload = state.workloads.get(pod.workload)
  const texts = workload === undefined ? [] : formatLinks(workload)
  const Links = texts.length === 0 ? null : texts
  return { ...document, HostConfig: { ...(document.HostConfig as JsonMap | undefined), Links } }
}

const hostnameOf = (container: Container): string =>
  isPlainContainer(container) ? container.id.slice(0, SHORT_ID_LENGTH) : container.name.replace(/^.*\//, '')

const buildState = (container: Container): object => {
  const { pod, status } = container
  const state = stateOf(container)
  const health = healthOf(container)
  const hasEnded = isEnded(pod.state) || state === 'exited'
  const isLive = state === 'running' || state === 'paused'
  // Docker reports an error only when a container failed to start.
  const isErrorShown = !isPlainContainer(container) || hasFailedToStart(container)
  return {
    Status: state,
    Running: isLive || state === 'restarting',
    Paused: state === 'paused',
    Restarting: state === 'restarting',
    OOMKilled: status?.outOfMemory === true,
    Dead: state === 'dead',
    Pid: 0,
    ExitCode: isLive || (state === 'created' && !hasFailedToStart(container)) ? 0 : exitCodeOf(container),
    Error: isErrorShown ? (pod.reason ?? '') : '',
    StartedAt: formatTime(state === 'created' ? null : startedAtMsOf(container)),
    FinishedAt: formatTime(hasEnded && state !== 'created' ? endedAtMsOf(container) : null),
    ...(health === 'none' ? {} : { Health: { Status: health, FailingStreak: 0, Log: [] } }),
  }
}

const exposedPorts = ({ spec }: Container): JsonMap =>
  Object.fromEntries((spec?.ports ?? []).map(({ container, protocol }) => [`${container}/${protocol}`, {}]))

type Binding = { readonly HostIp: string; readonly HostPort: string }

/** Returns the host bindings of each port. Null marks a port that is exposed but not published. */
const openPorts = (
  state: State,
  container: Container,
): Readonly<Record<string, readonly Binding[] | null>> => {
  const ports: Record<string, readonly Binding[] | null> = {}
  for (const { IP, PrivatePort, PublicPort, Type } of portsOf(state, container)) {
    const key = `${PrivatePort}/${Type}`
    if (IP === undefined || PublicPort === undefined) ports[key] ??= null
    else ports[key] = [...(ports[key] ?? []), { HostIp: IP, HostPort: String(PublicPort) }]
  }
  return ports
}

/** Builds classic Swarm's `Node` field, as used by `docker inspect -f '{{.Node.Name}}'`. */
const nodeOf = (state: State, id: Container['pod']['node']): object => {
  const node = state.nodes.get(id)
  return {
    ID: id,
    Name: nameOfNode(state, id),
    IP: node?.address ?? '',
    Addr: node?.apiAddress ?? '',
    Cpus: Math.floor((node?.capacity.cpuMillis ?? 0) / 1_000),
    Memory: node?.capacity.memoryBytes ?? 0,
    Labels: node?.labels ?? {},
  }
}
