/** The two-way translation between the body of `POST /containers/create` and a workload. */

import type { ContainerSpec, RestartPolicy, State, WorkloadSpec } from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitUnset } from '../../../../api/manifests/json.ts'
import { byFields, byPrefix, byValue, mergeRules } from '../../../../api/manifests/merge.ts'
import { renderDocument, type Translation } from '../../../../api/manifests/shared-workload.ts'
import { isKnownTmpfsOption } from '../../../../api/manifests/tmpfs-options.ts'
import type { Container } from '../../model/containers.ts'
import { pathOfBind } from './bind.ts'
import { CONTAINER_FIELDS } from './fields.ts'
import { writeHealth } from './health.ts'
import { writeMounts } from './mounts.ts'
import { writeNetworking } from './networks.ts'
import { writePorts } from './ports.ts'
import { readContainer } from './read.ts'
import { writeOptions, writeResources } from './resources.ts'
import { writeSecurity } from './security.ts'

type Warn = (body: DocumentReader, host: DocumentReader) => readonly string[]

const WARNINGS: readonly Warn[] = [
  // The first two warnings use Docker's wording.
  (_, host) =>
    host.text('NetworkMode', '') === 'host' && host.map('PortBindings').names().length > 0
      ? ['Published ports are discarded when using host network mode']
      : [],
  (_, host) =>
    host.flag('OomKillDisable') && host.number('Memory', 0) === 0
      ? [
          'OOM killer is disabled for the container, but no memory limit is set, this can result in the system running out of resources.',
        ]
      : [],
  (_, host) => {
    const bindings = host.map('PortBindings')
    const ranges = bindings
      .names()
      .flatMap(name => bindings.maps(name).map(binding => binding.text('HostPort', '')))
      .filter(port => port.includes('-'))
    return ranges.map(
      range => `the host port is any free one of the node, not one from ${range.replace('-', ' to ')}`,
    )
  },
  (_, host) =>
    host.text('IpcMode', '') === 'none' ? ['IpcMode none has no effect: the container has /dev/shm'] : [],
  (_, host) =>
    host
      .texts('Binds')
      .filter(text => /[:,]nocopy(?:,|$)/.test(text))
      .map(text => `nocopy of ${text} has no effect: a new volume has the files of the image`),
  (_, host) =>
    Object.entries(host.textMap('Tmpfs')).flatMap(([path, options]) =>
      options
        .split(',')
        .filter(option => !isKnownTmpfsOption(option))
        .map(option => `${option} of the tmpfs ${path} has no effect: Tutti does not know this option`),
    ),
]

const warningsOf = (document: Json): readonly string[] => {
  const body = new DocumentReader(document)
  const host = body.map('HostConfig')
  return WARNINGS.flatMap(warn => warn(body, host))
}

const writeContainer = ({ pod, restart, ttlAfterEndMs }: WorkloadSpec): Json => {
  const main = pod.containers[0]
  const networking = writeNetworking(pod)
  return {
    Image: main?.image ?? '',
    ...(main?.entrypoint === undefined ? {} : { Entrypoint: main.entrypoint }),
    ...(pod.stopGraceMs === undefined ? {} : { StopTimeout: Math.ceil(pod.stopGraceMs / 1_000) }),
    ...(omitUnset({
      ...(main && writeMain(main)),
      Labels: pod.labels,
      Hostname: pod.hostname,
      HostConfig: {
        ...(main && writeHost(main)),
        ...networking.host,
        ...omitUnset({ RestartPolicy: writeRestart(restart), AutoRemove: ttlAfterEndMs === 0 }),
      },
      NetworkingConfig: omitUnset({ EndpointsConfig: networking.endpoints }),
    }) as JsonMap),
  }
}

const writeMain = ({ command, env, ports, mounts, ...main }: ContainerSpec) => ({
  Cmd: command,
  Env: Object.entries(env).map(entry => entry.join('=')),
  WorkingDir: main.workingDir,
  User: main.user,
  StopSignal: main.stopSignal,
  Tty: main.tty,
  OpenStdin: main.stdin !== undefined,
  StdinOnce: main.stdin === 'once',
  ExposedPorts: writePorts(ports).exposed,
  Volumes: writeMounts(mounts).volumes,
  Healthcheck: writeHealth(main.health),
})

const writeHost = (main: ContainerSpec): JsonMap =>
  ({
    ...writeMounts(main.mounts).host,
    ...writeResources(main),
    ...writeSecurity(main.security),
    ...writeOptions(main),
    ...omitUnset({
      PortBindings: writePorts(main.ports).bindings,
      GroupAdd: main.groups,
      Ulimits: Object.entries(main.ulimits ?? {}).map(([Name, [Soft, Hard]]) => ({ Name, Soft, Hard })),
    }),
  }) as JsonMap

const writeRestart = ({ policy, attemptsMax }: RestartPolicy) =>
  omitUnset({ Name: policy === 'never' ? '' : policy, MaximumRetryCount: attemptsMax })

export const CONTAINERS: Translation = {
  name: 'docker',
  fields: CONTAINER_FIELDS,
  rules: mergeRules({
    Env: byPrefix('='),
    Healthcheck: 'removed-whole',
    'HostConfig.Binds': (item: Json) => pathOfBind(String(item)),
    'HostConfig.Mounts': byFields('Target'),
    'HostConfig.PortBindings.*': 'atomic',
    'HostConfig.ExtraHosts': byPrefix(':'),
    'HostConfig.Links': byValue,
    'HostConfig.CapAdd': byValue,
    'HostConfig.CapDrop': byValue,
    'HostConfig.SecurityOpt': byValue,
    'HostConfig.GroupAdd': byValue,
    'HostConfig.Devices': byFields('PathOnHost'),
    'HostConfig.Ulimits': byFields('Name'),
    'HostConfig.LogConfig': 'atomic',
  }),
  read: readContainer,
  write: writeContainer,
  warningsOf,
}

/** Returns the container's create body. Empty if its workload was removed. */
export const documentOf = (state: State, { pod, revision, spec }: Container): JsonMap => {
  const workload = state.workloads.get(pod.workload)
  if (workload === undefined || revision === null || spec === null) return {}
  const isCurrent = revision.generation === workload.generation && revision.pod.containers[0] === spec
  if (isCurrent) return renderDocument(CONTAINERS, workload) as JsonMap
  const template = { ...revision.pod, containers: [spec] }
  return CONTAINERS.write({ ...workload.spec, restart: revision.restart, pod: template }) as JsonMap
}
