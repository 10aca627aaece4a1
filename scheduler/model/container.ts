/** A container of a pod: what it runs, what it needs, how it is checked. */
import type { ConfigKind } from './config.ts'
import type { EnvSource, Mount } from './mount.ts'
import type { Security } from './security.ts'

export type Port = {
  /** Unique within the pod; `http` for the first unnamed one, `port-2`, … after it. */
  readonly name: string
  /** Port inside the container. 0: the process reads its port from the variable PORT. */
  readonly container: number
  /** Host port on the node's address; null: the scheduler chooses a free one from the node's range. */
  readonly host: number | null
  readonly protocol: 'tcp' | 'udp'
  /** On the pod's own address only: it takes no host port. */
  readonly internal?: true
  /** Absent: the node's address. */
  readonly hostAddress?: string
}

export type HealthCheck = {
  readonly intervalMs: number
  readonly timeoutMs: number
  /** Failures within this time after the start do not count; a success ends the period early. */
  readonly startPeriodMs: number
  /** Consecutive failures that make the pod unhealthy, and thereby restart the container. */
  readonly threshold: number
  /** Before the first check. Absent: 0. */
  readonly initialDelayMs?: number
  /** Successes in a row until it counts as healthy again. Absent: 1. */
  readonly successThreshold?: number
  /** The container isn't restarted for it. Absent: it is. */
  readonly onFailure?: 'report'
  /** Of `health` only. False: the container counts as ready before the check has passed. Absent: it does not. */
  readonly delaysReadiness?: false
} & (
  | {
      readonly type: 'http'
      readonly path: string
      readonly port: string
      readonly tls?: true
      readonly headers?: Readonly<Record<string, string>>
    }
  | { readonly type: 'tcp'; readonly port: string }
  | { readonly type: 'exec'; readonly command: readonly string[] }
  /** The standard health service of gRPC; `service` may be empty. */
  | { readonly type: 'grpc'; readonly port: string; readonly service: string }
)

/** Runs in the container, asks one of its ports by HTTP, or only waits. */
export type Hook =
  | { readonly command: readonly string[] }
  | { readonly port: string; readonly path: string }
  | { readonly sleepMs: number }

export type Resources = {
  /** Reserved thousandths of a core; 0 reserves nothing. */
  readonly cpuMillis: number
  /** Reserved, and also the limit if the runtime can enforce one. 0: neither. */
  readonly memoryBytes: number
}

/** A file from elsewhere. */
export type Download = {
  /** `https://files.example.com/app.tgz`. `file:///srv/app.tgz` is a file of the node, and takes the permission `host-mounts`. */
  readonly url: string
  /** `bin/app`. Absent: the last part of the address. */
  readonly name?: string
  readonly isExecutable?: true
  /** An archive is not unpacked. */
  readonly isKept?: true
}

/** Where a container with an image finds its downloads. Stored specs and users' programs depend on this path. */
export const DOWNLOADS_FOLDER = '/mnt/mesos/sandbox'

/** In a container with downloads, the `emptyDir` with this name is the download folder. Stored specs contain the name. */
export const DOWNLOADS_EMPTY_DIR = 'mesos.sandbox'

/** A socket or pipe in the file system of the node. */
export type SocketFile = {
  /** Absent: stream. */
  readonly type?: 'datagram' | 'packet' | 'fifo'
  /** Absent: 0666. */
  readonly mode?: number
  /** Of directories that are missing. Absent: 0755. */
  readonly directoryMode?: number
  /** Absent: the node's. */
  readonly user?: string
  /** Absent: that of `user`. */
  readonly group?: string
  /** Absent: the file stays, and nobody answers. */
  readonly removeOnStop?: true
  /** Among the sockets of the command, from 0. Absent: after the others. */
  readonly position?: number
}

export type SocketStream = 'stdin' | 'stdout' | 'stderr'

export type ContainerSpec = {
  /** Unique within the pod. */
  readonly name: string
  /** Null: `command` runs directly in the process runtime. */
  readonly image: string | null
  /** Empty: the image's own command. */
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly ports: readonly Port[]
  readonly resources: Resources
  /** Liveness: a failure restarts the container. */
  readonly health: HealthCheck | null
  /** Further liveness checks by name, each with its own times. The container is healthy when all of them and `health` pass. */
  readonly extraHealth?: Readonly<Record<string, HealthCheck>>
  /** A failure only takes the pod out of its services. Absent: `health` decides. */
  readonly readiness?: HealthCheck
  /** The other two checks wait until it passes. */
  readonly startup?: HealthCheck
  /** `init`: it ends before the next one starts. `sidecar`: it starts before the others, stops after them, and does not keep the pod from ending. */
  readonly role?: 'init' | 'sidecar'
  /** Comes before `command`. Absent: the image's. */
  readonly entrypoint?: readonly string[]
  readonly workingDir?: string
  /** `app`, `1000:1000`. */
  readonly user?: string
  /** Further groups of its processes. */
  readonly groups?: readonly string[]
  /** `env` takes precedence. */
  readonly envFrom?: readonly EnvSource[]
  /** `$(NAME)` in `command`, `entrypoint` and `env` is replaced by the value of the variable. */
  readonly expandVariables?: true
  readonly mounts?: readonly Mount[]
  /** They are there when it starts: in DOWNLOADS_FOLDER, and in the working folder of a command. */
  readonly downloads?: readonly Download[]
  /** Most that it may use; 0: unlimited. Absent: what `resources` reserves. */
  readonly limits?: Partial<Resources>
  readonly hooks?: { readonly postStart?: Hook; readonly preStop?: Hook }
  /** Absent: the image's, else SIGTERM. */
  readonly stopSignal?: string
  /**
   * The node listens on its TCP ports and hands the sockets over (sd_listen_fds), so that a restart refuses no connection. `all`: on its
   * UDP ports, too.
   */
  readonly socketActivation?: true | 'all'
  /** Further sockets that the node opens, by path: `/run/shop.sock`. `@shop` has no file (unix(7)). Only with `socketActivation`. */
  readonly socketFiles?: Readonly<Record<string, SocketFile>>
  /** `accept` waits for the next connection. Absent: it fails with EAGAIN. Only with `socketActivation`. */
  readonly blockingSockets?: true
  /** Its program starts with the first connection. Only with `socketActivation`. */
  readonly startsOnConnection?: true
  /** A process for each TCP connection, which is its only socket. Only with `socketActivation`. */
  readonly startsForEachConnection?: true
  /** At once; more are closed. Absent: 64. Only with `startsForEachConnection`. */
  readonly connectionsMax?: number
  /** From one address. Absent: any number. */
  readonly connectionsMaxPerSource?: number
  /** Which of its streams are its only socket. Absent: none, and sockets are the files from 3 on. Only with `socketActivation`. */
  readonly socketStreams?: readonly SocketStream[]
  readonly tty?: true
  /** `open`: for any number of attaches, `once`: for one. Absent: closed. */
  readonly stdin?: 'open' | 'once'
  /** Absent: when the image is missing. */
  readonly pullPolicy?: 'always' | 'never'
  /** `sha256:…` of `image`, so that every node runs the same. Absent: unknown when it was applied. */
  readonly imageDigest?: string
  /** Configs that hold the credentials of registries. */
  readonly registryCredentials?: readonly string[]
  /** `nofile`: soft and hard limit. -1: unlimited. */
  readonly ulimits?: Readonly<Record<string, readonly [soft: number, hard: number]>>
  readonly security?: Security
  /** `HostConfig` fields that only Docker Engine supports. DOCKER_OPTIONS lists them. */
  readonly dockerOptions?: Readonly<Record<string, unknown>>
}

/** What keeps a container from running, or which of its checks fails. `text`: a sentence about it. */
export type Trouble =
  /** `creation`: the runtime cannot make or start it for another reason. */
  | { readonly type: 'image-name' | 'image-never' | 'image' | 'command' | 'creation'; readonly text: string }
  | { readonly type: 'startup' | 'health' | 'readiness'; readonly text: string }
  /** A config or secret is missing, or a key of it. `isFile`: it is to be mounted. */
  | {
      readonly type: 'config'
      readonly config: string
      readonly kind?: ConfigKind
      readonly key?: string
      readonly isFile?: true
    }

export type ContainerStatus = {
  readonly name: string
  readonly image: string | null
  /** The runtime's own id (container id, process id), null before it exists. */
  readonly runtimeId: string | null
  readonly state: 'waiting' | 'running' | 'exited'
  readonly exitCode: number | null
  readonly startedAtMs?: number
  readonly endedAtMs?: number
  /** Absent: 0. */
  readonly restarts?: number
  /** A check had found the last run ready before it failed, so it fails for no lack of something that comes late. Absent: it runs well, or none had. */
  readonly wasProven?: true
  /** Absent: as its pod. */
  readonly ready?: boolean
  /** It was killed for using too much memory. */
  readonly outOfMemory?: true
  /** What kept the last start from giving a run: the image cannot be had, or the command not be run. Absent: nothing did. */
  readonly refusedFor?: 'image' | 'command'
  /** Absent: there is none, or the node runs an earlier version. */
  readonly trouble?: Trouble
  /** A client has frozen its processes. */
  readonly isPaused?: true
  /** The TCP ports of its image. Only in a pod that asks for the image's port (services/image-port.ts). */
  readonly exposedPorts?: readonly number[]
}
