/** Translates the containers of a Marathon pod. Pure. */
import type { ContainerSpec, HealthCheck, Mount, Port } from '../../../../scheduler/index.ts'
import { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { type Json, type JsonMap, omitDefault, omitEmpty, omitUnset } from '../../../api/manifests/json.ts'
import { sandboxPath } from '../../../api/manifests/sandbox.ts'
import { isShellForm } from '../../../api/manifests/shell-form.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { readTimes, writeTimes } from '../settings/checks.ts'
import { readDownloads, writeDownloads } from '../settings/downloads.ts'
import { isInternalPort } from '../settings/ports.ts'
import { MEGABYTE, plainEnv, readLimits, secretEnv, writeEnvFrom, writeLimits } from '../settings/program.ts'
import { nameOfSecret, secretAt, sourceOfSecret } from '../settings/volumes.ts'

const MILLIS = 1_000
const DEFAULTS = { cpus: 0.1, mem: 32 } as const

/** `pod` is the whole pod document, which has the shared variables, secrets and volumes. */
export const readPodContainer = (container: DocumentReader, pod: DocumentReader): ContainerSpec => {
  const image = container.map('image')
  const name = container.text('name')
  const ports = readEndpoints(container, pod)
  const resources = container.map('resources')
  return {
    name,
    image: image.textOrNull('id'),
    ...readExec(container.map('exec'), image.has('id')),
    env: { ...plainEnv(pod.map('environment')), ...plainEnv(container.map('environment')) },
    ports,
    resources: {
      cpuMillis: Math.round(resources.number('cpus', DEFAULTS.cpus) * MILLIS),
      memoryBytes: Math.round(resources.number('mem', DEFAULTS.mem) * MEGABYTE),
    },
    limits: readLimits(container.map('resourceLimits')),
    health: readCheck(container, ports),
    ...omitUnset({
      envFrom: [...secretEnv(pod.map('environment'), pod), ...secretEnv(container.map('environment'), pod)],
      user: container.text('user', '') || pod.text('user', ''),
      tty: container.flag('tty') && (true as const),
      downloads: readDownloads(container, 'artifacts'),
      pullPolicy: image.flag('forcePull') && ('always' as const),
      mounts: container.maps('volumeMounts').map(mount => readMount(mount, pod, image.has('id'))),
      registryCredentials: image.has('pullConfig')
        ? [secretAt(sourceOfSecret(pod, image.map('pullConfig').text('secret'))).config]
        : [],
    }),
  }
}

const readExec = (exec: DocumentReader, hasImage: boolean): Pick<ContainerSpec, 'command' | 'entrypoint'> => {
  // Old clients send the command as a string.
  const isString = typeof exec.value('command') === 'string'
  const command = isString ? new DocumentReader({ shell: exec.text('command') }) : exec.map('command')
  const line = command.textOrNull('shell')
  const words = command.texts('argv')
  if (line !== null)
    return hasImage
      ? { entrypoint: ['/bin/sh', '-c'], command: [line] }
      : { command: ['/bin/sh', '-c', line] }
  return hasImage && exec.flag('overrideEntrypoint')
    ? { entrypoint: words.slice(0, 1), command: words.slice(1) }
    : { command: words }
}

/** Some clients name an application protocol (http, https), which means TCP. */
const protocolsOf = (endpoint: DocumentReader): readonly Port['protocol'][] => {
  const value = endpoint.value('protocol')
  const words = typeof value === 'string' ? value.split(',') : endpoint.texts('protocol')
  const protocols = words.map(word => {
    const protocol = word
      .trim()
      .toLowerCase()
      .replace(/^https?$/, 'tcp')
    if (protocol === 'tcp' || protocol === 'udp') return protocol
    throw invalid(`the protocol of an endpoint must be tcp or udp, got "${word}"`)
  })
  return protocols.length === 0 ? ['tcp'] : [...new Set(protocols)]
}

const readEndpoints = (container: DocumentReader, pod: DocumentReader): readonly Port[] =>
  container.maps('endpoints').flatMap(endpoint => {
    const host = endpoint.number('hostPort', 0)
    const own = endpoint.number('containerPort', 0)
    const isInternal = isInternalPort(pod, endpoint, container.map('image').has('id'))
    return protocolsOf(endpoint).map((protocol, at) => {
      const name = endpoint.text('name')
      return {
        name: at === 0 ? name : `${name}-${protocol}`,
        // On the host network, a container listens on the host port.
        container: pod.flag('hostNetwork') && own !== host ? 0 : own,
        host: host === 0 ? null : host,
        protocol,
        ...(isInternal ? { internal: true as const } : {}),
      }
    })
  })

const readMount = (mount: DocumentReader, pod: DocumentReader, hasImage: boolean): Mount => {
  const name = mount.text('name')
  const volume = pod.maps('volumes').find(each => each.text('name') === name)
  if (volume === undefined) throw invalid(`the volume ${name} is mounted, but not defined in volumes`)
  const path = sandboxPath(mount.text('mountPath'), hasImage)
  const access = mount.flag('readOnly') ? { readOnly: true as const } : {}
  if (volume.has('host'))
    return { path, source: { hostPath: volume.text('host'), create: 'directory' }, ...access }
  if (volume.has('persistent')) return { path, source: { volume: name, perSlot: true }, ...access }
  if (!volume.has('secret')) return { path, source: { emptyDir: name }, ...access }
  const { config, key } = secretAt(sourceOfSecret(pod, volume.text('secret')))
  return { path, source: { config, kind: 'secret' }, subPath: key }
}

const readCheck = (container: DocumentReader, ports: readonly Port[]): HealthCheck | null => {
  const check = container.map('healthCheck')
  if (check.names().length === 0) return null
  const common = readTimes(check)
  const portOf = (kind: DocumentReader): string => {
    const name = kind.text('endpoint')
    if (ports.some(port => port.name === name)) return name
    throw invalid(`a health check names the endpoint "${name}", which the container lacks`)
  }
  if (check.has('http')) {
    const http = check.map('http')
    const tls = http.text('scheme', 'HTTP').toUpperCase() === 'HTTPS' ? { tls: true as const } : {}
    return { ...common, type: 'http', path: http.text('path', '/'), port: portOf(http), ...tls }
  }
  if (check.has('tcp')) return { ...common, type: 'tcp', port: portOf(check.map('tcp')) }
  const command = check.map('exec').map('command')
  const line = command.textOrNull('shell')
  return { ...common, type: 'exec', command: line === null ? command.texts('argv') : ['/bin/sh', '-c', line] }
}

export const writePodContainer = (container: ContainerSpec): JsonMap => {
  const { name, image, command, entrypoint = [], ports, resources, mounts = [] } = container
  const [credentials] = container.registryCredentials ?? []
  const words = isShellForm(container) ? { shell: command.at(-1)! } : { argv: [...entrypoint, ...command] }
  return {
    name,
    ...omitEmpty<Json>({
      exec: omitEmpty<Json>({
        command: omitEmpty<Json>(words),
        overrideEntrypoint: !isShellForm(container) && entrypoint.length > 0 ? true : null,
      }),
      resources: omitEmpty({
        cpus: omitDefault(resources.cpuMillis / MILLIS, DEFAULTS.cpus),
        mem: omitDefault(resources.memoryBytes / MEGABYTE, DEFAULTS.mem),
      }),
      resourceLimits: writeLimits(container.limits),
      image:
        image === null
          ? null
          : omitEmpty<Json>({
              id: image,
              forcePull: container.pullPolicy === 'always' ? true : null,
              pullConfig: credentials === undefined ? null : { secret: nameOfSecret(credentials) },
            }),
      environment: { ...container.env, ...writeEnvFrom(container) },
      user: container.user ?? null,
      tty: container.tty ?? null,
      endpoints: ports.map(port =>
        omitEmpty<Json>({
          name: port.name,
          containerPort: omitDefault(port.container, 0),
          hostPort: port.host,
          protocol: port.protocol === 'tcp' ? null : [port.protocol],
        }),
      ),
      artifacts: writeDownloads(container.downloads),
      healthCheck: writeCheck(container.health),
      volumeMounts: mounts.flatMap((mount): readonly JsonMap[] => {
        const volume = volumeNameOf(mount)
        return volume === null
          ? []
          : [{ name: volume, mountPath: mount.path, ...(mount.readOnly ? { readOnly: true } : {}) }]
      }),
    }),
  }
}

/** Null if a Marathon pod cannot express the mount. */
const volumeNameOf = ({ source, subPath }: Mount): string | null => {
  if ('volume' in source) return source.volume
  if ('emptyDir' in source) return source.emptyDir
  if ('hostPath' in source) return `host${source.hostPath.replace(/[^A-Za-z0-9]+/g, '-')}`
  return 'config' in source ? nameOfSecret(source.config, subPath) : null
}

export const writePodVolumes = (containers: readonly ContainerSpec[]): readonly JsonMap[] => {
  const volumes = new Map<string, JsonMap>()
  for (const mount of containers.flatMap(({ mounts = [] }) => mounts)) {
    const name = volumeNameOf(mount)
    const { source } = mount
    if (name === null) continue
    if ('volume' in source) volumes.set(name, { name, persistent: {} })
    else if ('hostPath' in source) volumes.set(name, { name, host: source.hostPath })
    else if ('config' in source) volumes.set(name, { name, secret: name })
    else volumes.set(name, { name })
  }
  return [...volumes.values()]
}

const writeCheck = (health: HealthCheck | null): JsonMap | null => {
  if (health === null || health.type === 'grpc') return null
  const common = writeTimes(health)
  if (health.type === 'tcp') return { ...common, tcp: { endpoint: health.port } }
  if (health.type === 'exec') {
    const [shell, flag, line, more] = health.command
    const isShell = shell === '/bin/sh' && flag === '-c' && line !== undefined && more === undefined
    return { ...common, exec: { command: isShell ? { shell: line } : { argv: health.command } } }
  }
  const http = omitEmpty<Json>({
    endpoint: health.port,
    path: omitDefault(health.path, '/'),
    scheme: health.tls ? 'HTTPS' : null,
  })
  return { ...common, http }
}
