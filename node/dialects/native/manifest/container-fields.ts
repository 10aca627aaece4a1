/** The workload file fields for a container, and their conversion to a container spec. */
import * as z from 'zod'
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
  /** The port's name. Default: `http`, then `port-2` and so on. */
  name: name.optional(),
  /** The port in the container. With 0, the process gets a free port in `PORT`. */
  container: int(0, 65_535),
  /** The port on the node. Default: any free one. */
  host: int(1, 65_535).nullable().optional(),
  /** Default: `tcp`. */
  protocol: z.enum(['tcp', 'udp']).optional(),
  /** If true, the port uses no host port. */
  internal: flag,
  /** The node's IP address that the host port is bound to. */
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

const resources = z.strictObject({
  /** Cores, such as `0.5` or `500m`. */
  cpu: read(parseCpu).optional(),
  /** Bytes, such as `128M` or `1.5G`. Units are binary. */
  memory: read(parseMemory).optional(),
})

const deviceShape = {
  /** The device on the node. */
  hostPath: matching(/^\/.+/, 'a path that begins with /'),
  /** The device in the container. Default: `hostPath`. */
  path: matching(/^\/.+/, 'a path that begins with /').optional(),
  /** Read, write and mknod. Default: `rwm`. */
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
      /** The URL of the file. */
      url: loose,
      /** Another file name, such as `bin/tool`. */
      name: loose.optional(),
      /** If true, the file is made executable, and is not extracted. */
      isExecutable: flag,
      /** If false, an archive is not extracted. */
      extract: bool.optional(),
      /** The opposite of `extract`, as it is stored. */
      isKept: bool.optional(),
    }),
  )
  .transform(({ extract, isKept = extract === false, ...fields }, context): Download => {
    if (extract === isKept)
      context.addIssue({ code: 'custom', path: ['extract'], message: 'contradicts isKept: remove isKept' })
    return omitUndefined({ ...fields, isKept: isKept || undefined })
  })

const socketFileShape = {
  /** The type of the socket. Default: `stream`. */
  type: z.enum(['stream', 'datagram', 'packet', 'fifo']).optional(),
  /** The permissions of the file, such as `"0660"`. */
  mode: mode.optional(),
  /** The permissions of directories that are created for it. */
  directoryMode: mode.optional(),
  /** The owner of the file. */
  user: loose.optional(),
  /** The group of the file. */
  group: loose.optional(),
  /** If true, the file is removed when the pod stops. */
  removeOnStop: flag,
  /** The zero-based position of the socket among the file descriptors that the command gets. */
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
  /** If true, the container has all capabilities and devices. */
  privileged: flag,
  /** If true, processes may gain privileges, as through setuid programs. */
  allowPrivilegeEscalation: flag,
  /** If true, only mounts can be written. */
  readOnlyRootFilesystem: flag,
  /** If true, the container does not start as root. */
  runAsNonRoot: flag,
  /** Linux capabilities to add, such as `NET_ADMIN`. */
  capAdd: textOrList(capability).optional(),
  /** Linux capabilities to drop, such as `ALL`. */
  capDrop: textOrList(capability).optional(),
  /** Devices of the node, such as `/dev/fuse` or `"/dev/sda:/dev/xvda:r"`. */
  devices: textOrList(device).optional(),
  /** Options for seccomp, AppArmor and SELinux, such as `seccomp=unconfined`. */
  profiles: textOrList(loose).optional(),
}

export const containerFields = z.strictObject({
  /** The container's name. Default: `main`, then `container-2` and so on. */
  name: name.optional(),
  /** `init` exits before the next container starts. `sidecar` starts first and stops last. */
  role: z.enum(['init', 'sidecar']).optional(),
  /** The image, such as `nginx:1.27`. Without one, `command` runs on the host. */
  image: matching(IMAGE, 'an image such as nginx:1.27').nullable().optional(),
  /** The version of the image that all nodes run. Default: what `image` resolves to. */
  imageDigest: matching(/^sha256:[\da-f]{64}$/, 'a digest such as sha256:…').optional(),
  /** When the image is pulled. Default: `missing`. */
  pullPolicy: z.enum(['missing', 'always', 'never']).optional(),
  /** Configs with registry credentials. */
  registryCredentials: textOrList(loose).optional(),
  /** The program before `command`. Default: that of the image. */
  entrypoint: command.optional(),
  /** A list of arguments, or a string that is split into them. No shell runs it. */
  command: command.optional(),
  /** The working directory. */
  workingDir: loose.optional(),
  /** The user and optionally the group, such as `1000:1000`. */
  user: loose.optional(),
  /** Supplementary groups. */
  groups: textOrList(loose).optional(),
  /** Ports, such as `80`, `"8080:80"` (host port 8080) or `"53/udp"`. */
  ports: z.array(port).max(PORTS_MAX).optional(),
  /** Environment variables. */
  env: namesOf(ENV_KEY, 'a variable name').optional(),
  /** Environment variables from configs, secrets and fields of the pod. */
  envFrom: textOrList(envSource).optional(),
  /** If true, expands `$(NAME)` in commands and environment variables. */
  expandVariables: flag,
  /** Volumes, host paths and configs, such as `"data:/var/lib/data"` or `"/srv/www:/www:ro"`. */
  mounts: textOrList(mount).optional(),
  /** An alias of `mounts`. */
  volumes: textOrList(mount).optional(),
  /** Files to fetch by HTTP before each start. Archives are extracted. */
  downloads: textOrList(download).optional(),
  /** The CPU and memory to reserve. */
  resources: resources.optional(),
  /** Resource limits. 0 is no limit. Default: as reserved. */
  limits: resources.optional(),
  /** Process limits, such as `nofile: 1024` or `nofile: "1024:unlimited"`. */
  ulimits: z
    .record(z.string().regex(/^[a-z]{2,20}$/, 'must be a limit such as nofile'), read(parseUlimit))
    .optional(),
  /** The health check. A failure restarts the container. */
  health: check.nullable().optional(),
  /** Further health checks, by name. The container is healthy when all pass. */
  extraHealth: z.record(name, check).optional(),
  /** A check whose failure only takes the pod out of its services. Default: `health`. */
  readiness: check.nullable().optional(),
  /** A check that must pass before the other checks begin. */
  startup: check.nullable().optional(),
  /** Lifecycle hooks. */
  hooks: z
    .strictObject({
      /** Runs after the container has started: a command, or a map. */
      postStart: hook.optional(),
      /** Runs before the stop signal: a command, or a map. */
      preStop: hook.optional(),
    })
    .optional(),
  /** The signal that stops the container. Default: that of the image, or `SIGTERM`. */
  stopSignal: matching(/^(?:SIG)?[A-Z\d+-]{1,12}$/, 'a signal such as SIGTERM').optional(),
  /** If true, a host command gets its listening TCP sockets. `all` adds those of UDP ports. */
  socketActivation: z.union([z.literal('all'), flag]).optional(),
  /** With socket activation, Unix sockets to listen on: paths, or a map from path to options. */
  socketFiles: socketFiles.optional(),
  /** With socket activation, true lets the command block in `accept`. */
  blockingSockets: flag,
  /** With socket activation, true starts the command on the first connection. */
  startsOnConnection: flag,
  /** With socket activation, true starts a process for each connection. */
  startsForEachConnection: flag,
  /** The maximum number of concurrent connections. Default: 64. */
  connectionsMax: int(1, 100_000).optional(),
  /** The maximum number of concurrent connections from one address. */
  connectionsMaxPerSource: int(1, 100_000).optional(),
  /** The standard streams of the command that are its socket. */
  socketStreams: textOrList(z.enum(['stdin', 'stdout', 'stderr'])).optional(),
  /** If true, the container gets a terminal. */
  tty: flag,
  /** Keeps standard input open, for any number of attaches (`open`) or for one (`once`). */
  stdin: z.enum(['open', 'once']).optional(),
  /** Privileges, capabilities and devices. */
  security: z.strictObject(securityShape).optional(),
  /** Fields of Docker's `HostConfig`, such as `ShmSize`. */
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
    const mounts = [...(container.mounts ?? []), ...(container.volumes ?? [])].map(
      ({ policy: _, ...each }) => each,
    )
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
