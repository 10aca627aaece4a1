/** The workload file fields for a container, and their conversion to a container spec. */
import { z } from 'zod'
import type {
  ContainerSpec,
  Download,
  HealthCheck,
  Hook,
  Port,
  Security,
  SocketFile,
} from '../../../../scheduler/index.ts'
import { parseDevice, parseUlimit } from '../../../api/manifests/docker-flags.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { parseCpu, parseMemory, parsePort } from '../../../api/manifests/quantities.ts'
import { check, completeCheck, completeHook, hook } from './check-fields.ts'
import { envSource, mode, mount } from './mount-fields.ts'
import {
  bool,
  command,
  type FieldError,
  filled,
  flag,
  int,
  loose,
  matching,
  name,
  namesOf,
  type Report,
  read,
  shorthand,
  textOrList,
} from './readers.ts'

const PORTS_MAX = 64
const MOUNTS_MAX = 256
const ENV_KEY = /^[A-Za-z_][\w.-]{0,255}$/
const IMAGE = /^[A-Za-z0-9][\w.:/@-]{0,254}$/

const portShape = {
  name: name.optional(),
  container: int(0, 65_535),
  host: int(1, 65_535).nullable().optional(),
  protocol: z.enum(['tcp', 'udp']).optional(),
  internal: flag,
  hostAddress: matching(/^[\da-fA-F.:]{2,45}$/, 'an IP address').optional(),
}

const port = z.preprocess(
  shorthand(value => {
    const parsed = parsePort(value)
    if (!parsed.ok) return parsed
    const { container, host, protocol, hostAddress } = parsed.value
    return { ok: true, value: omitUndefined({ container, host, protocol, hostAddress }) }
  }),
  z.strictObject(portShape),
)

const resources = z.strictObject({ cpu: read(parseCpu).optional(), memory: read(parseMemory).optional() })

const deviceShape = {
  hostPath: matching(/^\/.+/, 'a path that begins with /'),
  path: matching(/^\/.+/, 'a path that begins with /').optional(),
  permissions: matching(/^[rwm]{1,3}$/, 'letters of rwm').optional(),
}
const device = z
  .preprocess(shorthand(parseDevice), z.strictObject(deviceShape))
  .transform(({ hostPath, path = hostPath, permissions = 'rwm' }) => ({ hostPath, path, permissions }))

const capability = matching(/^(?:CAP_)?[A-Za-z_]{2,40}$/, 'a capability such as NET_ADMIN')

/** `extract: false` is stored as `isKept: true`. Files may use that name too, because specs have it. */
const download = z
  .preprocess(
    value => (typeof value === 'string' ? { url: value } : value),
    z.strictObject({
      url: loose,
      name: loose.optional(),
      isExecutable: flag,
      extract: bool.optional(),
      isKept: bool.optional(),
    }),
  )
  .transform(({ extract, isKept = extract === false, ...fields }, context): Download => {
    if (extract === isKept)
      context.addIssue({ code: 'custom', path: ['extract'], message: 'contradicts isKept: remove isKept' })
    return omitUndefined({ ...fields, isKept: isKept || undefined })
  })

const socketFileShape = {
  type: z.enum(['stream', 'datagram', 'packet', 'fifo']).optional(),
  mode: mode.optional(),
  directoryMode: mode.optional(),
  user: loose.optional(),
  group: loose.optional(),
  removeOnStop: flag,
  position: int(0, 9).optional(),
}
const socketFile = z
  .strictObject(socketFileShape)
  .transform(
    ({ type, ...fields }): SocketFile =>
      omitUndefined({ ...fields, type: type === 'stream' ? undefined : type }),
  )
/** Accepts a map from path to options, or just the paths. */
const socketFiles = z.preprocess(
  value =>
    typeof value === 'string' || Array.isArray(value)
      ? Object.fromEntries([value].flat().map(path => [String(path), {}]))
      : value,
  z.record(z.string(), socketFile),
)

const securityShape = {
  privileged: flag,
  allowPrivilegeEscalation: flag,
  readOnlyRootFilesystem: flag,
  runAsNonRoot: flag,
  capAdd: textOrList(capability).optional(),
  capDrop: textOrList(capability).optional(),
  devices: textOrList(device).optional(),
  profiles: textOrList(loose).optional(),
}

export const containerFields = z.strictObject({
  name: name.optional(),
  role: z.enum(['init', 'sidecar']).optional(),
  image: matching(IMAGE, 'an image such as nginx:1.27').nullable().optional(),
  imageDigest: matching(/^sha256:[\da-f]{64}$/, 'a digest such as sha256:…').optional(),
  pullPolicy: z.enum(['missing', 'always', 'never']).optional(),
  registryCredentials: textOrList(loose).optional(),
  entrypoint: command.optional(),
  command: command.optional(),
  workingDir: loose.optional(),
  user: loose.optional(),
  groups: textOrList(loose).optional(),
  ports: z.array(port).max(PORTS_MAX).optional(),
  env: namesOf(ENV_KEY, 'a variable name').optional(),
  envFrom: textOrList(envSource).optional(),
  expandVariables: flag,
  mounts: textOrList(mount).optional(),
  volumes: textOrList(mount).optional(),
  downloads: textOrList(download).optional(),
  resources: resources.optional(),
  limits: resources.optional(),
  ulimits: z
    .record(z.string().regex(/^[a-z]{2,20}$/, 'must be a limit such as nofile'), read(parseUlimit))
    .optional(),
  health: check.nullable().optional(),
  extraHealth: z.record(name, check).optional(),
  readiness: check.nullable().optional(),
  startup: check.nullable().optional(),
  hooks: z.strictObject({ postStart: hook.optional(), preStop: hook.optional() }).optional(),
  stopSignal: matching(/^(?:SIG)?[A-Z\d+-]{1,12}$/, 'a signal such as SIGTERM').optional(),
  socketActivation: z.union([z.literal('all'), flag]).optional(),
  socketFiles: socketFiles.optional(),
  blockingSockets: flag,
  startsOnConnection: flag,
  startsForEachConnection: flag,
  connectionsMax: int(1, 100_000).optional(),
  connectionsMaxPerSource: int(1, 100_000).optional(),
  socketStreams: textOrList(z.enum(['stdin', 'stdout', 'stderr'])).optional(),
  tty: flag,
  stdin: z.enum(['open', 'once']).optional(),
  security: z.strictObject(securityShape).optional(),
  dockerOptions: z.record(z.string(), z.unknown()).optional(),
})
export type ContainerFields = z.infer<typeof containerFields>

/** Fills in defaults. The paths of reported errors are relative to the list of containers. */
export const completeContainers = (
  containers: readonly ContainerFields[],
  report: Report,
): readonly ContainerSpec[] => {
  const nextPortName = portNames(containers)
  return containers.map((container, at) => {
    const image = container.image ?? null
    // A host process has no container port to declare. It gets a free port, passed in the PORT variable.
    const hasPort = image === null && container.role !== 'init' && container.socketFiles === undefined
    const declared = container.ports ?? (hasPort ? [{ container: 0 }] : [])
    const ports = declared.map((each): Port => completePort(each, nextPortName))
    const accept = <Value extends object>(name: string, value: Value | FieldError): Value | undefined => {
      if (!isError(value)) return value
      report([at, ...name.split('.')], value)
      return undefined
    }
    const checkOf = (name: 'health' | 'readiness' | 'startup'): HealthCheck | undefined =>
      container[name] ? accept(name, completeCheck(container[name], ports)) : undefined
    const hookOf = (name: 'postStart' | 'preStop'): Hook | undefined => {
      const fields = container.hooks?.[name]
      return fields && accept(`hooks.${name}`, completeHook(fields, ports))
    }
    const mounts = [...(container.mounts ?? []), ...(container.volumes ?? [])]
    if (mounts.length > MOUNTS_MAX)
      report([at, 'mounts'], { message: `must have at most ${MOUNTS_MAX} items` })
    return {
      name: container.name ?? (at === 0 ? 'main' : `container-${at + 1}`),
      image,
      command: container.command ?? [],
      env: container.env ?? {},
      ports,
      resources: {
        cpuMillis: container.resources?.cpu ?? 0,
        memoryBytes: container.resources?.memory ?? 0,
      },
      health: checkOf('health') ?? null,
      ...omitUndefined({
        extraHealth: filled(
          Object.fromEntries(
            Object.entries(container.extraHealth ?? {}).flatMap(([key, fields]) => {
              const extra = accept(`extraHealth.${key}`, completeCheck(fields, ports))
              return extra === undefined ? [] : [[key, extra] as const]
            }),
          ),
        ),
        readiness: checkOf('readiness'),
        startup: checkOf('startup'),
        role: container.role,
        entrypoint: container.entrypoint,
        workingDir: container.workingDir,
        user: container.user,
        groups: filled(container.groups),
        envFrom: filled(container.envFrom),
        expandVariables: container.expandVariables,
        mounts: filled(mounts),
        downloads: filled(container.downloads),
        limits: limitsOf(container.limits),
        hooks: filled(omitUndefined({ postStart: hookOf('postStart'), preStop: hookOf('preStop') })),
        stopSignal: container.stopSignal?.replace(/^(?!SIG)/, 'SIG'),
        socketActivation: container.socketActivation,
        socketFiles: filled(container.socketFiles),
        blockingSockets: container.blockingSockets,
        startsOnConnection: container.startsOnConnection,
        startsForEachConnection: container.startsForEachConnection,
        connectionsMax: container.connectionsMax,
        connectionsMaxPerSource: container.connectionsMaxPerSource,
        socketStreams: filled(container.socketStreams),
        tty: container.tty,
        stdin: container.stdin,
        pullPolicy: container.pullPolicy === 'missing' ? undefined : container.pullPolicy,
        imageDigest: container.imageDigest,
        registryCredentials: filled(container.registryCredentials),
        ulimits: filled(container.ulimits),
        security: securityOf(container.security),
        dockerOptions: filled(container.dockerOptions),
      }),
    }
  })
}

const isError = (value: object): value is FieldError => 'message' in value

/** Returns a generator of default port names: `http`, then `port-2` and so on, skipping names that are taken. */
const portNames = (containers: readonly ContainerFields[]): (() => string) => {
  const taken = new Set(
    containers.flatMap(container => (container.ports ?? []).flatMap(each => each.name ?? [])),
  )
  let count = 0
  return () => {
    let next = ''
    do next = ++count === 1 ? 'http' : `port-${count}`
    while (taken.has(next))
    return next
  }
}

const completePort = (fields: z.infer<typeof port>, nextName: () => string): Port => ({
  name: fields.name ?? nextName(),
  container: fields.container,
  host: fields.host ?? null,
  protocol: fields.protocol ?? 'tcp',
  ...omitUndefined({ internal: fields.internal, hostAddress: fields.hostAddress }),
})

const limitsOf = (limits: z.infer<typeof resources> | undefined): ContainerSpec['limits'] =>
  filled(omitUndefined({ cpuMillis: limits?.cpu, memoryBytes: limits?.memory }))

const securityOf = (fields: ContainerFields['security']): Security | undefined =>
  fields &&
  filled(
    omitUndefined({
      ...fields,
      capAdd: filled(fields.capAdd),
      capDrop: filled(fields.capDrop),
      devices: filled(fields.devices),
      profiles: filled(fields.profiles),
    }),
  )
