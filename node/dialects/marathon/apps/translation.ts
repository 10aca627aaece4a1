/** Translates between the document of a Marathon app and a workload spec. */
import type { ContainerSpec, WorkloadSpec } from '../../../../scheduler/index.ts'
import { bareName, inNamespace, namespaceOf } from '../../../../scheduler/index.ts'
import { readDockerSettings, writeDockerSettings } from '../../../api/manifests/docker-settings.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty, omitUnset } from '../../../api/manifests/json.ts'
import { byFields, byValue, mergeRules } from '../../../api/manifests/merge.ts'
import type { Translation } from '../../../api/manifests/shared-workload.ts'
import { isShellForm } from '../../../api/manifests/shell-form.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { assertAtMost, ID_LENGTH_MAX } from '../limits.ts'
import { appOfWorkload, workloadOfApp } from '../names.ts'
import { declaredPorts, readHealth, readReadiness, writeHealth, writeReadiness } from '../settings/checks.ts'
import { readConstraints, writeConstraints } from '../settings/constraints.ts'
import { readDownloads, writeDownloads } from '../settings/downloads.ts'
import { networkWarnings } from '../settings/host-network.ts'
import { networkModeOf, readPorts, writePorts } from '../settings/ports.ts'
import { MEGABYTE, plainEnv, readLimits, secretEnv, writeEnvFrom, writeLimits } from '../settings/program.ts'
import { reviewApp } from '../settings/review.ts'
import { readUnreachable, readUpdate, writeUnreachable, writeUpdate } from '../settings/strategies.ts'
import {
  nameOfSecret,
  readVolumes,
  repairRefs,
  secretAt,
  sourceOfSecret,
  writeSecrets,
  writeVolumes,
} from '../settings/volumes.ts'
import { APP_FIELDS } from './fields.ts'
import { isSingleInstance } from './normalize.ts'

const SECOND = 1_000
const MILLIS = 1_000
const DEFAULTS = { cpus: 1, mem: 128, backoff: 1, backoffMax: 300, containerName: 'main' } as const

const readApp = (document: Json, current: WorkloadSpec | null): WorkloadSpec => {
  const app = new DocumentReader(document)
  const id = parseId(app.text('id'))
  const docker = app.map('container').map('docker')
  const image = docker.textOrNull('image')
  const hasImage = image !== null
  const parameters = readDockerSettings(docker, 'container.docker.parameters', {
    isPrivileged: docker.flag('privileged'),
    hasHostNetwork: app.flag('hostNetwork'),
  })
  const count = app.number('instances', 1)
  const labels = app.textMap('labels')
  if (count > 1 && isSingleInstance(labels))
    throw invalid({
      message: `instances must be 0 or 1, got ${count}`,
      why: 'the app has the label MARATHON_SINGLE_INSTANCE_APP',
      try: 'remove the label, if several may run',
    })
  const network = networkModeOf(app) === 'container' ? app.maps('networks')[0]?.text('name', '') : ''
  const isOnNode = hasImage ? parameters.pod.hostNamespaces?.includes('network') === true : !network
  const checks = readHealth(app, readPorts(app, hasImage), isOnNode)
  const readiness = readReadiness(app, checks.ports)
  const downloads = readDownloads(app, 'fetch')
  const container: ContainerSpec = {
    name: current?.pod.containers[0]?.name ?? DEFAULTS.containerName,
    image,
    ...readCommand(app, hasImage, parameters.entrypoint),
    env: { ...plainEnv(app.map('env')), ...parameters.env },
    resources: {
      cpuMillis: Math.round(app.number('cpus', DEFAULTS.cpus) * MILLIS),
      memoryBytes: Math.round(app.number('mem', DEFAULTS.mem) * MEGABYTE),
    },
    limits: readLimits(app.map('resourceLimits')),
    ...checks,
    ...parameters.container,
    ...(readiness === undefined ? {} : { readiness }),
    ...omitUnset({
      downloads,
      envFrom: secretEnv(app.map('env'), app),
      user: app.text('user', '') || parameters.user,
      tty: app.flag('tty') && (true as const),
      pullPolicy: docker.flag('forcePullImage') && ('always' as const),
      mounts: [...readVolumes(app, hasImage, downloads.length > 0), ...parameters.mounts],
      registryCredentials: docker.has('pullConfig')
        ? [secretAt(sourceOfSecret(app, docker.map('pullConfig').text('secret'))).config]
        : [],
    }),
  }
  const name = workloadOfApp(id)
  const dependsOn = readDependencies(app, name)
  const unreachable = readUnreachable(app)
  return {
    name,
    // Marathon has no global workloads (one pod on each node), so keep that kind if another API has set it.
    kind: current?.kind === 'global' ? 'global' : 'service',
    count,
    pod: {
      labels,
      containers: [container],
      marathonId: id,
      ...parameters.pod,
      ...(app.has('taskKillGracePeriodSeconds')
        ? { stopGraceMs: app.number('taskKillGracePeriodSeconds') * SECOND }
        : {}),
    },
    place: { strategy: 'spread', spread: [], maxPerNode: null, ...readConstraints(app.value('constraints')) },
    restart: {
      policy: 'always',
      backoffMs: app.number('backoffSeconds', DEFAULTS.backoff) * SECOND,
      backoffMsMax: app.number('maxLaunchDelaySeconds', DEFAULTS.backoffMax) * SECOND,
      attemptsMax: null,
    },
    update: readUpdate(app, 'upgradeStrategy'),
    ...(dependsOn.length === 0 ? {} : { dependsOn }),
    ...(unreachable === undefined ? {} : { unreachable }),
    ...(network ? { networks: [{ name: network, aliases: [] }] } : {}),
  }
}

/** Validates one segment of an id. A single regular expression for the whole id would backtrack catastrophically. */
const isIdSegment = (part: string): boolean =>
  /^[a-z0-9.-]+$/.test(part) && part.split('.').every(word => word !== '' && !/^-|-$/.test(word))

/** Normalizes an id to an absolute path with a leading slash. Throws E_INVALID. */
export const parseId = (id: string): string => {
  assertAtMost('id', id.length, 'characters', ID_LENGTH_MAX)
  const parts = id.split('/').filter(Boolean)
  if (parts.length > 0 && parts.every(isIdSegment)) return `/${parts.join('/')}`
  throw invalid(
    `id must have names of lowercase letters, digits, dashes and dots between slashes, such as /prod/db, got "${id}"`,
  )
}

/** `cmd` runs in a shell. With `args`, an image keeps its entrypoint. */
const readCommand = (
  app: DocumentReader,
  hasImage: boolean,
  entrypoint: readonly string[],
): Pick<ContainerSpec, 'command' | 'entrypoint'> => {
  const line = app.textOrNull('cmd')
  const args = app.texts('args')
  if (line !== null && args.length > 0) throw invalid('an app has either cmd or args, not both')
  const own = entrypoint.length === 0 ? {} : { entrypoint }
  if (!hasImage) return { command: line === null ? args : ['/bin/sh', '-c', line], ...own }
  if (line !== null) return { entrypoint: ['/bin/sh', '-c'], command: [line] }
  return { command: args, ...own }
}

/**
 * Resolves a dependency to an absolute id. It is absolute (`/prod/db`), or relative to the group of the app `id` (`db`,
 * `../db`).
 */
export const dependencyPath = (text: string, id: string): string => {
  if (text.startsWith('/')) return parseId(text)
  assertAtMost('a dependency', text.length, 'characters', ID_LENGTH_MAX)
  const parts = id.split('/').slice(0, -1)
  for (const part of text.split('/')) {
    if (part === '..') parts.pop()
    else if (part !== '.' && part !== '') parts.push(part)
  }
  return parseId(parts.join('/'))
}

const readDependencies = (app: DocumentReader, name: string): readonly string[] =>
  app.texts('dependencies').map(text => {
    const other = workloadOfApp(dependencyPath(text, app.text('id')))
    if (namespaceOf(other) === namespaceOf(name)) return bareName(other)
    throw invalid({
      message: `the dependency ${text} is in another top-level group`,
      why: 'an app can depend only on apps in its own namespace, which is the first part of the id',
    })
  })

const writeApp = (spec: WorkloadSpec): Json => {
  const { name, count, pod, place, restart, update, dependsOn = [], unreachable, kind } = spec
  const [container] = pod.containers
  const id = appOfWorkload({ spec })
  if (container === undefined) return { id }
  const { image, resources, readiness, mounts, security } = container
  const ports = declaredPorts(container)
  const seconds = (ms: number, fallback: number) => omitDefault(ms / SECOND, fallback)
  const isHost = image === null
  const [credentials] = container.registryCredentials ?? []
  const [network] = spec.networks ?? []
  const { portMappings, ...hostPorts } = writePorts(ports, isHost) as {
    readonly portMappings?: readonly JsonMap[]
  }
  const docker = omitEmpty({
    image,
    forcePullImage: container.pullPolicy === 'always' ? true : null,
    privileged: security?.privileged ?? null,
    pullConfig: credentials === undefined ? null : { secret: nameOfSecret(credentials) },
    parameters: writeDockerSettings(container, pod),
  })
  return {
    id,
    ...omitEmpty<Json>({
      ...writeCommand(container),
      env: { ...container.env, ...writeEnvFrom(container) },
      secrets: writeSecrets(container),
      instances: kind === 'global' ? null : omitDefault(count, 1),
      cpus: omitDefault(resources.cpuMillis / MILLIS, DEFAULTS.cpus),
      mem: omitDefault(resources.memoryBytes / MEGABYTE, DEFAULTS.mem),
      resourceLimits: writeLimits(container.limits),
      user: container.user ?? null,
      tty: container.tty ?? null,
      labels: pod.labels,
      container: omitEmpty<Json>({
        docker,
        portMappings: portMappings ?? null,
        volumes: writeVolumes(mounts),
      }),
      networks: network ? [{ name: network.name }] : isHost || ports.length > 0 ? null : [{}],
      hostNetwork: pod.hostNamespaces?.includes('network') || null,
      ...hostPorts,
      fetch: writeDownloads(container.downloads),
      constraints: writeConstraints(place),
      healthChecks: writeHealth(container),
      readinessChecks: writeReadiness(readiness),
      backoffSeconds: seconds(restart.backoffMs, DEFAULTS.backoff),
      maxLaunchDelaySeconds: seconds(restart.backoffMsMax, DEFAULTS.backoffMax),
      taskKillGracePeriodSeconds: pod.stopGraceMs === undefined ? null : pod.stopGraceMs / SECOND,
      upgradeStrategy: writeUpdate(update, count),
      unreachableStrategy: writeUnreachable(unreachable),
      dependencies: dependsOn.map(other => `/${inNamespace(namespaceOf(name), other)}`),
    }),
  }
}

const writeCommand = (container: ContainerSpec): JsonMap =>
  isShellForm(container) ? { cmd: container.command.at(-1)! } : { args: container.command }

export const APPS: Translation = {
  name: 'marathon',
  fields: APP_FIELDS,
  rules: mergeRules({
    fetch: byFields('uri'),
    'container.docker.parameters': byFields('key', 'value'),
    args: 'atomic',
    constraints: byValue,
    healthChecks: 'atomic',
    readinessChecks: 'atomic',
  }),
  read: readApp,
  write: writeApp,
  warningsOf: document => [
    ...reviewApp(document).warnings,
    ...networkWarnings(document as JsonMap, readApp(document, null), 'set container.docker.network to HOST'),
  ],
  repair: repairRefs,
}
