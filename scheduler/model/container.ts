/** The spec and status of one container in a pod: its command, resources, ports and health checks. */
import type { ConfigKind } from './config.ts'
import type { EnvSource, Mount } from './mount.ts'
import type { Security } from './security.ts'

export type Port = {
  /**
   * The port's name, unique within the pod. The first unnamed port is called `http`, and later ones `port-2` and so on.
   */
  readonly name: string
  /** The port inside the container. If 0, the process reads its port from the environment variable PORT. */
  readonly container: number
  /** The host port on the node's address. If null, the scheduler allocates a free port from the node's range. */
  readonly host: number | null
  readonly protocol: 'tcp' | 'udp'
  /** If set, the port is reachable only on the pod's IP address, and uses no host port. */
  readonly internal?: true
  /** The address that the host port binds to. Defaults to the node's address. */
  readonly hostAddress?: string
}

export type HealthCheck = {
  readonly intervalMs: number
  readonly timeoutMs: number
  /** A grace period after the start, during which failures are ignored. The first success ends it early. */
  readonly startPeriodMs: number
  /** The number of consecutive failures that make the pod unhealthy and restart the container. */
  readonly threshold: number
  /** The delay before the first check. Defaults to 0. */
  readonly initialDelayMs?: number
  /** The number of consecutive successes needed to become healthy again. Defaults to 1. */
  readonly successThreshold?: number
  /** With `report`, a failed check is only reported. By default, it restarts the container. */
  readonly onFailure?: 'report'
  /**
   * Applies only to the liveness check (`health`). If false, the container is ready even before the check has passed.
   * Defaults to true.
   */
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
  /** Uses the standard gRPC health checking protocol. `service` may be empty. */
  | { readonly type: 'grpc'; readonly port: string; readonly service: string }
)

/** A lifecycle hook: runs a command in the container, sends an HTTP request to one of its ports, or sleeps. */
export type Hook =
  | { readonly command: readonly string[] }
  | { readonly port: string; readonly path: string }
  | { readonly sleepMs: number }

export type Resources = {
  /** The CPU request in millicores. 0 reserves nothing. */
  readonly cpuMillis: number
  /** The memory request, which is also the limit if the runtime can enforce one. 0 means no request and no limit. */
  readonly memoryBytes: number
}

/** A file that is fetched before the container starts. */
export type Download = {
  /**
   * The source, such as `https://files.example.com/app.tgz`. A `file:///` URL reads a file on the node, and requires
   * the `host-mounts` permission.
   */
  readonly url: string
  /** The destination path in the download folder, such as `bin/app`. Defaults to the URL's last path segment. */
  readonly name?: string
  readonly isExecutable?: true
  /** If set, an archive is not extracted. */
  readonly isKept?: true
}

/** The download folder in containers that have an image. Stored specs and users' programs depend on this path. */
export const DOWNLOADS_FOLDER = '/mnt/mesos/sandbox'

/**
 * In a container with downloads, the `emptyDir` with this name is the download folder. The name is in stored specs, so
 * it cannot change.
 */
export const DOWNLOADS_EMPTY_DIR = 'mesos.sandbox'

/** A unix socket or FIFO in the node's file system, for socket activation. */
export type SocketFile = {
  /** Defaults to a stream socket. */
  readonly type?: 'datagram' | 'packet' | 'fifo'
  /** The file mode. Defaults to 0666. */
  readonly mode?: number
  /** The mode of parent directories that have to be created. Defaults to 0755. */
  readonly directoryMode?: number
  /** The file's owner. Defaults to the daemon's user. */
  readonly user?: string
  /** The file's group. Defaults to the primary group of `user`. */
  readonly group?: string
  /** If set, the file is deleted when the pod stops. By default it remains, with no listener. */
  readonly removeOnStop?: true
  /** The socket's zero-based position among those passed to the process. By default it follows the other sockets. */
  readonly position?: number
}

export type SocketStream = 'stdin' | 'stdout' | 'stderr'

/** The desired state of a container. Clients write it as part of a pod template. */
export type ContainerSpec = {
  /** The container's name, unique within the pod. */
  readonly name: string
  /** The image. If null, `command` runs directly on the host, in the process runtime. */
  readonly image: string | null
  /** The command and its arguments. If empty, the image's default command runs. */
  readonly command: readonly string[]
  readonly env: Readonly<Record<string, string>>
  readonly ports: readonly Port[]
  readonly resources: Resources
  /** The liveness check. A failure restarts the container. */
  readonly health: HealthCheck | null
  /**
   * Additional liveness checks by name, each with its own timing. The container is healthy when `health` and all of
   * these pass.
   */
  readonly extraHealth?: Readonly<Record<string, HealthCheck>>
  /**
   * The readiness check. A failure only removes the pod from its services' endpoints. If absent, `health` decides
   * readiness.
   */
  readonly readiness?: HealthCheck
  /** The startup check. Liveness and readiness checks begin only after it has passed. */
  readonly startup?: HealthCheck
  /**
   * An `init` container runs to completion before the next container starts. A `sidecar` starts before the main
   * containers, stops after them, and does not keep the pod from completing. Absent for a main container.
   */
  readonly role?: 'init' | 'sidecar'
  /** The arguments that precede `command`. Defaults to the image's entrypoint. */
  readonly entrypoint?: readonly string[]
  readonly workingDir?: string
  /** The user to run as, with an optional group: `app` or `1000:1000`. */
  readonly user?: string
  /** The supplementary groups of the container's processes. */
  readonly groups?: readonly string[]
  /** Environment variables from configs, secrets and pod metadata. `env` takes precedence. */
  readonly envFrom?: readonly EnvSource[]
  /** If set, `$(NAME)` in `command`, `entrypoint` and `env` expands to the value of that environment variable. */
  readonly expandVariables?: true
  readonly mounts?: readonly Mount[]
  /**
   * Files fetched before the start: into DOWNLOADS_FOLDER for an image, or into the working directory for a host
   * command.
   */
  readonly downloads?: readonly Download[]
  /** The resource limits, where 0 means unlimited. Each defaults to the request in `resources`. */
  readonly limits?: Partial<Resources>
  readonly hooks?: { readonly postStart?: Hook; readonly preStop?: Hook }
  /** The signal that stops the container. Defaults to the image's stop signal, or else SIGTERM. */
  readonly stopSignal?: string
  /**
   * Socket activation: the node listens on the container's TCP ports and passes the sockets to the process
   * (sd_listen_fds), so no connection is refused during a restart. `all` includes the UDP ports.
   */
  readonly socketActivation?: true | 'all'
  /**
   * Unix sockets that the node also opens, by path (`/run/shop.sock`), or by abstract name (`@shop`, see unix(7)).
   * Requires `socketActivation`.
   */
  readonly socketFiles?: Readonly<Record<string, SocketFile>>
  /**
   * If set, `accept` blocks until a connection arrives. By default it fails with EAGAIN. Requires `socketActivation`.
   */
  readonly blockingSockets?: true
  /** If set, the process starts on demand, at the first connection. Requires `socketActivation`. */
  readonly startsOnConnection?: true
  /**
   * If set, each TCP connection starts its own process, which gets only that connection (inetd style). Requires
   * `socketActivation`.
   */
  readonly startsForEachConnection?: true
  /**
   * The maximum number of concurrent connections. Further ones are closed. Defaults to 64. Requires
   * `startsForEachConnection`.
   */
  readonly connectionsMax?: number
  /** The maximum number of concurrent connections from one source address. Unlimited by default. */
  readonly connectionsMaxPerSource?: number
  /**
   * The standard streams to connect to the process's single socket. By default, sockets are passed as file descriptors
   * from 3 up. Requires `socketActivation`.
   */
  readonly socketStreams?: readonly SocketStream[]
  readonly tty?: true
  /**
   * `open` keeps stdin open across any number of attach sessions, and `once` for only one. By default, stdin is closed.
   */
  readonly stdin?: 'open' | 'once'
  /** When to pull the image. By default, it is pulled only if the node lacks it. */
  readonly pullPolicy?: 'always' | 'never'
  /**
   * The digest (`sha256:…`) that pins `image`, so every node runs the same image. Absent if it could not be resolved
   * when the spec was applied.
   */
  readonly imageDigest?: string
  /** The names of configs that hold registry credentials. */
  readonly registryCredentials?: readonly string[]
  /** The soft and hard limit for each ulimit name, such as `nofile`. -1 means unlimited. */
  readonly ulimits?: Readonly<Record<string, readonly [soft: number, hard: number]>>
  readonly security?: Security
  /** `HostConfig` fields that only Docker Engine supports. DOCKER_OPTIONS lists them. */
  readonly dockerOptions?: Readonly<Record<string, unknown>>
}

/**
 * Why a container is not running (its waiting reason), or which of its checks is failing. `text` is a message for
 * users.
 */
export type WaitReason =
  /** The container cannot start. `creation` covers every runtime error that is not about the image or the command. */
  | { readonly type: 'image-name' | 'image-never' | 'image' | 'command' | 'creation'; readonly text: string }
  | { readonly type: 'startup' | 'health' | 'readiness'; readonly text: string }
  /** A config, a secret or one of its keys is missing. `isFile` is set if a mount needs it. */
  | {
      readonly type: 'config'
      readonly config: string
      readonly kind?: ConfigKind
      readonly key?: string
      readonly isFile?: true
    }

/** The observed state of a container. The pod's node reports it. */
export type ContainerStatus = {
  readonly name: string
  readonly image: string | null
  /** The runtime's id for the container: a container id or a process id. Null until the container is created. */
  readonly runtimeId: string | null
  readonly state: 'waiting' | 'running' | 'exited'
  readonly exitCode: number | null
  readonly startedAtMs?: number
  readonly endedAtMs?: number
  /** The restart count. Defaults to 0. */
  readonly restarts?: number
  /**
   * Set when the last run passed a health or readiness check and then failed. Such a failure is not caused by a
   * dependency that starts late.
   */
  readonly wasProven?: true
  /** The container's own readiness. If absent, the pod's state and health decide. */
  readonly ready?: boolean
  /** Set if the container was OOM-killed. */
  readonly outOfMemory?: true
  /**
   * Why the last start failed: the image could not be pulled, or the command could not be executed. Absent if neither
   * happened.
   */
  readonly refusedFor?: 'image' | 'command'
  /** The waiting reason or failing check. Absent if there is none, or if the node runs an older version. */
  readonly trouble?: WaitReason
  /** Set while a client has paused (frozen) the container's processes. */
  readonly isPaused?: true
  /**
   * The TCP ports that the image exposes. Reported only for pods whose port is taken from the image
   * (services/image-port.ts).
   */
  readonly exposedPorts?: readonly number[]
}
