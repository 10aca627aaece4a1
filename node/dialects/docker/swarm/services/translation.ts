/** The two-way translation between a swarm `ServiceSpec` and a workload. */
import type { PodTemplate, WorkloadSpec } from '../../../../../scheduler/index.ts'
import { DocumentReader } from '../../../../api/manifests/document-reader.ts'
import { withApiSocket, withEngineSocket } from '../../../../api/manifests/engine-socket.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty, omitUnset } from '../../../../api/manifests/json.ts'
import { byFields, byPrefix, byValue, mergeRules } from '../../../../api/manifests/merge.ts'
import type { Translation } from '../../../../api/manifests/shared-workload.ts'
import { invalid } from '../../../../diagnostics/errors.ts'
import { mainOf, msOf, nanosOf, readContainer, writeContainer } from './container.ts'
import { portItemKey, readEndpoint, readNetworks, writeEndpoint, writeNetworks } from './endpoint.ts'
import { SERVICE_FIELDS } from './fields.ts'
import { constraintKey, readPlace, writePlace } from './place.ts'
import { readRestart, readUpdate, writeRestart, writeUpdate } from './policies.ts'
import { hostnameFrom, hostnameTo, type Service } from './templates.ts'

const readService = (document: Json, current: WorkloadSpec | null): WorkloadSpec => {
  const fields = new DocumentReader(document)
  const task = fields.map('TaskTemplate')
  const [name, labels] = [fields.text('Name'), fields.textMap('Labels')]
  const service: Service = { name, labels }
  const mode = readMode(fields.map('Mode'))
  const endpoint = readEndpoint(fields)
  const { networks, hostNamespaces } = readNetworks(fields)
  const read = readContainer(task, service, current)
  const mounts = mode.kind === 'global' ? read.mounts : read.mounts && withApiSocket(read.mounts)
  const container = { ...read, ...(mounts === undefined ? {} : { mounts }), ports: endpoint.ports }
  return {
    name,
    ...mode,
    pod: {
      labels: task.map('ContainerSpec').textMap('Labels'),
      containers: [container],
      ...readPod(task, service),
      ...(hostNamespaces === undefined ? {} : { hostNamespaces }),
    },
    place: readPlace(task),
    restart: readRestart(task, mode.kind),
    update: readUpdate(fields),
    ...(Object.keys(labels).length > 0 ? { labels } : {}),
    ...(endpoint.service === undefined ? {} : { service: endpoint.service }),
    ...(networks === undefined ? {} : { networks }),
  }
}

const readMode = (mode: DocumentReader): Pick<WorkloadSpec, 'kind' | 'count' | 'parallelism'> => {
  if (mode.has('GlobalJob'))
    throw invalid({
      message: 'Mode.GlobalJob is not supported',
      why: 'Tutti has no jobs that run once on each node',
      try: '--mode replicated-job with --max-concurrent, or a global service',
    })
  if (mode.has('Global')) return { kind: 'global', count: 1 }
  if (!mode.has('ReplicatedJob'))
    return { kind: 'service', count: mode.map('Replicated').number('Replicas', 1) }
  const job = mode.map('ReplicatedJob')
  const parallelism = job.number('MaxConcurrent', 1)
  return { kind: 'batch', count: job.number('TotalCompletions', parallelism), parallelism }
}

const readPod = (task: DocumentReader, service: Service): Partial<PodTemplate> => {
  const fields = task.map('ContainerSpec')
  const dns = fields.map('DNSConfig')
  const hosts = fields.texts('Hosts').flatMap(line => {
    const [address = '', ...names] = line.trim().split(/\s+/)
    return names.map(host => [host, address] as const)
  })
  const hostname = fields.text('Hostname', '')
  return {
    ...(fields.has('StopGracePeriod') ? { stopGraceMs: msOf(fields, 'StopGracePeriod', 0) } : {}),
    ...omitUnset({
      hostname: hostnameFrom(hostname, 'TaskTemplate.ContainerSpec.Hostname', service),
      hostAliases: Object.fromEntries(hosts),
      dns: omitUnset({
        servers: dns.texts('Nameservers'),
        search: dns.texts('Search'),
        options: dns.texts('Options'),
      }),
      sysctls: fields.textMap('Sysctls'),
      templateMark: String(task.number('ForceUpdate', 0) || ''),
    }),
  }
}

const writeService = (spec: WorkloadSpec): Json => {
  const { name, pod, labels = {}, restart, place, update, kind } = spec
  const found = mainOf(pod)
  const main =
    found?.mounts === undefined || kind === 'global'
      ? found
      : { ...found, mounts: withEngineSocket(found.mounts) }
  const { ContainerSpec, ...ofTask } = main === undefined ? {} : writeContainer(main)
  const force = Number(pod.templateMark)
  const TaskTemplate = omitEmpty({
    ContainerSpec: { ...(ContainerSpec as JsonMap | undefined), ...writePod(pod) },
    ...ofTask,
    RestartPolicy: writeRestart(restart, kind),
    Placement: writePlace(place),
    Networks: writeNetworks(spec),
    // A `templateMark` that another API set may not be a number.
    ForceUpdate: Number.isSafeInteger(force) && force > 0 ? force : null,
  })
  return {
    Name: name,
    ...omitEmpty({
      Labels: labels,
      TaskTemplate,
      UpdateConfig: writeUpdate(update),
      EndpointSpec: writeEndpoint(spec),
    }),
    ...writeMode(spec),
  }
}

const writeMode = ({ kind, count, parallelism = count }: WorkloadSpec): JsonMap => {
  if (kind === 'global') return { Mode: { Global: {} } }
  if (kind === 'service') return count === 1 ? {} : { Mode: { Replicated: { Replicas: count } } }
  const job = omitEmpty({
    MaxConcurrent: omitDefault(parallelism, 1),
    TotalCompletions: omitDefault(count, parallelism),
  })
  return { Mode: { ReplicatedJob: job } }
}

const writePod = ({
  labels,
  hostname,
  hostAliases = {},
  dns = {},
  stopGraceMs,
  sysctls,
}: PodTemplate): JsonMap =>
  omitEmpty({
    Labels: labels,
    Hostname: hostname === undefined ? null : hostnameTo(hostname),
    Hosts: Object.entries(hostAliases).map(([host, address]) => `${address} ${host}`),
    DNSConfig: omitEmpty({ Nameservers: dns.servers, Search: dns.search, Options: dns.options }),
    StopGracePeriod: stopGraceMs === undefined ? null : nanosOf(stopGraceMs),
    Sysctls: sysctls,
  })

const CONTAINER = 'TaskTemplate.ContainerSpec'

export const SERVICES: Translation = {
  name: 'swarm',
  fields: SERVICE_FIELDS,
  rules: mergeRules({
    [`${CONTAINER}.Env`]: byPrefix('='),
    [`${CONTAINER}.Mounts`]: byFields('Target'),
    [`${CONTAINER}.Secrets`]: byFields('SecretName'),
    [`${CONTAINER}.Configs`]: byFields('ConfigName'),
    [`${CONTAINER}.Ulimits`]: byFields('Name'),
    [`${CONTAINER}.Hosts`]: byValue,
    [`${CONTAINER}.Healthcheck`]: 'removed-whole',
    'TaskTemplate.Placement.Constraints': constraintKey,
    'TaskTemplate.Networks': byFields('Target'),
    'EndpointSpec.Ports': portItemKey,
  }),
  read: readService,
  write: writeService,
}
