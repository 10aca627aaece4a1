/**
 * The container runtime interface, comparable to Kubernetes' CRI. The node's agent decides what runs, and a runtime
 * carries that out. There are three implementations with one contract test suite: docker, process and fake. Containers
 * outlive the daemon, and `list` finds them again after a restart. Every method is idempotent for the same pod and
 * container, so it may be retried.
 *
 * A run is one execution of a container. Normally each run gets a new container. A kept container is instead restarted
 * in place with its files, as with `docker start`, and outlives its pod.
 *
 * E_RUNTIME_UNAVAILABLE means that the engine does not respond, and a later retry may succeed. E_IMAGE_MISSING,
 * E_COMMAND_INVALID and E_PORT_IN_USE need a different spec. A kept container remains after a failed start: the error's
 * facts then include the `container` and its `exitCode`, and `why` has the engine's message.
 */
import type { ContainerSpec, HealthTimes, PodNetwork, PodPort } from '../../scheduler/index.ts'
import type { EngineProxy } from './engine-proxy.ts'
import type { ImageStore, RegistryConfig } from './image-store.ts'
import type { MountedFiles, PodSandbox, RunMount, VolumeStore } from './pod-sandbox.ts'
import type { Session, SessionRequest } from './session.ts'

/**
 * Identifies a container of a pod. It is stored in the container's labels, or on disk for a process, so that a
 * restarted daemon finds the container.
 */
export type ContainerKey = {
  readonly cluster: string
  readonly node: string
  readonly pod: string
  /** For messages: `web.2`. */
  readonly podName: string
  readonly container: string
}

export type PodKey = Omit<ContainerKey, 'container'>

export type ContainerRun = {
  readonly key: ContainerKey
  readonly spec: ContainerSpec
  /**
   * The host ports that the scheduler reserved for this container, on `address`. If another program holds a dynamic
   * port, the start fails, and the leader assigns a different one.
   */
  readonly ports: readonly PodPort[]
  /** The address that ports are published on. */
  readonly address: string
  /**
   * Pod-wide settings. `firstContainer` publishes all of the pod's ports, and the other containers share its network if
   * the runtime supports that.
   */
  readonly pod: {
    readonly firstContainer: string
    readonly ports: readonly PodPort[]
    /** The host address, by port name, of each port that is not published on `address`. */
    readonly addresses?: Readonly<Record<string, string>>
    /**
     * Gives host commands their own network namespace, if the node has a pod network. By default they use the host's
     * network.
     */
    readonly hasOwnNetwork?: true
    /** The settings that all containers of the pod share. The first start creates the sandbox. */
    readonly sandbox?: PodSandbox
    /**
     * Makes the containers kept: each start reuses the previous container and its files. They remain after the pod is
     * closed, until they are removed. By default, each start creates a new container.
     */
    readonly keepsContainers?: true
    /** If the image exposes exactly one TCP port, that port replaces port 80. By default, the ports are as declared. */
    readonly takesImagePort?: true
  }
  /** The container's mounts, with configs and secrets already resolved. */
  readonly mounts?: readonly RunMount[]
  /**
   * Set if the author of the downloads lacks the permission `host-mounts`. The downloads may then reach neither this
   * node's loopback nor the CIDR ranges of pods and services.
   */
  readonly confinement?: { readonly clusterRanges: readonly string[] }
  /**
   * Identifies the pod's template. The first time that a revision runs on this node, its image tag is pulled again. If
   * absent, only a missing image is pulled.
   */
  readonly revision?: string
  /** The workload's registry credentials. */
  readonly registryConfigs?: readonly RegistryConfig[]
  /**
   * Marks a one-off command. The first attach with `fromStart` must get all of its output, even after it has exited.
   */
  readonly awaitsClient?: true
  /** Extra environment variables (PORT, TUTTI_POD, TUTTI_NODE, …). Those of the spec take precedence. */
  readonly env: Readonly<Record<string, string>>
  /**
   * Environment variables that must not be visible outside the container, either in `docker inspect` or in a process
   * list.
   */
  readonly secretEnv?: Readonly<Record<string, string>>
}

/** The HEALTHCHECK of an image. `command` includes the image's shell. */
export type ImageHealth = HealthTimes & { readonly command: readonly string[] }

export type ImageFacts = {
  /** Absent if the image has no health check. */
  readonly health?: ImageHealth
  /** TCP only, in ascending order. Set only with `takesImagePort`. */
  readonly exposedPorts?: readonly number[]
}

export type ContainerState = {
  readonly key: ContainerKey
  /**
   * Identifies this run: the container ID, or a PID with its start time. For a kept container, it is the container ID
   * followed by the start time.
   */
  readonly runtimeId: string
  readonly state: 'running' | 'exited'
  readonly exitCode: number | null
  /** Whether the container was OOM-killed. */
  readonly outOfMemory: boolean
  readonly startedAtMs: number
  /**
   * Set if the pod's other containers use this container's network, and so must stop with it. Such a pod predates
   * sandboxes.
   */
  readonly ownsNetwork?: true
  /** Set for a kept container, which outlives its pod. */
  readonly isKept?: true
  /** Set if a client has paused the container. */
  readonly isPaused?: true
  /** The pod's own IP address. Absent if the pod has only host ports. */
  readonly address?: string
  /**
   * Set only while the container runs. Absent if the image has no such facts, or an earlier version created the
   * container.
   */
  readonly image?: ImageFacts
  /** Where probes reach the container: an address, and the port number for each port name. */
  readonly probe: {
    readonly address: string
    readonly ports: Readonly<Record<string, number>>
    /** Set if a proxy accepts connections even while the container is not listening, and then closes them. */
    readonly isProxied?: true
  }
}

/** `exitCode` is null if it is unknown. */
export type RunEnd = Pick<ContainerState, 'exitCode' | 'outOfMemory'>

/**
 * Cumulative since the container's start, except for the memory fields and `processes`. A field is null if this machine
 * does not report it.
 */
export type ContainerStats = {
  readonly key: ContainerKey
  readonly cpuMs: number | null
  readonly memoryBytes: number | null
  readonly memoryLimitBytes: number | null
  readonly receivedBytes: number | null
  readonly sentBytes: number | null
  readonly readBytes: number | null
  readonly writtenBytes: number | null
  readonly processes: number | null
  /** Reported only for a pod with its own IP address. */
  readonly acceptedConnections?: number | null
}

export type RuntimeEvent =
  | {
      readonly type: 'exited'
      readonly key: ContainerKey
      readonly runtimeId: string
      readonly exitCode: number | null
      readonly outOfMemory: boolean
    }
  /** A client has paused or unpaused a running container. */
  | { readonly type: 'paused'; readonly key: ContainerKey; readonly isPaused: boolean }
  /** The engine has stopped responding, or has recovered. The subscriber should then list all containers. */
  | { readonly type: 'unavailable'; readonly reason: string }
  | { readonly type: 'available' }

/**
 * A log line, whose timestamp is the same on every read. The stream `gap` marks missing lines: `line` then explains the
 * gap, and `lostCount` is their number, if known.
 */
export type LogLine = {
  readonly atMs: number
  readonly stream: 'stdout' | 'stderr' | 'gap'
  readonly line: string
  readonly lostCount?: number
}

export type Runtime = {
  /** This machine's CPU in millicores, and its memory in bytes. */
  capacity(): Promise<{ readonly cpuMillis: number; readonly memoryBytes: number }>
  /**
   * Prepares what `start` needs, such as the image and directories. May take minutes, and `signal` cancels it. Reports
   * progress as messages. Returns a warning about the run, if there is one.
   */
  prepare(
    run: ContainerRun,
    options: { readonly signal: AbortSignal; progress(text: string): void },
  ): Promise<string | undefined>
  /**
   * Starts a new run. If a run with the same key is still running, returns its state instead. An exited run is removed
   * first, except for its logs. A kept container is reused.
   */
  start(run: ContainerRun): Promise<ContainerState>
  /**
   * Sends the stop signal, and kills the container after `graceMs`. Resolves when it has exited. Returns null if it
   * does not exist.
   */
  stop(key: ContainerKey, graceMs: number): Promise<RunEnd | null>
  /** Kills the container if necessary, and deletes it with its logs. Succeeds if it does not exist. */
  remove(key: ContainerKey): Promise<void>
  /**
   * Releases a pod's shared resources, such as its ports, after its last container has exited. Logs remain. If the pod
   * has kept containers, releases only what other pods could use. Succeeds if there is nothing to release.
   */
  closePod(key: PodKey): Promise<void>
  /**
   * The pods of this cluster and node that still hold resources for `closePod` to release, with or without containers.
   */
  openPods(): Promise<readonly PodKey[]>
  /**
   * Counts the running pod's active connections on these ports. Idle keep-alive connections are excluded. Returns null
   * if this machine cannot determine the count.
   */
  connections?(key: PodKey, ports: readonly PodPort[]): Promise<number | null>
  /**
   * Updates a container's resource limits in place. Succeeds if the container does not exist. Absent if the runtime
   * enforces no limits.
   */
  adjust?(key: ContainerKey, spec: ContainerSpec): Promise<void>
  /**
   * Replaces the files of the mount at `position` atomically, even in a container that an earlier version started. Does
   * nothing if the container is not running. Absent if the runtime has no real files.
   */
  updateFiles?(key: ContainerKey, position: number, source: MountedFiles): Promise<void>
  /**
   * Connects a running pod that has no pod IP to these engine networks, and disconnects it from all others. Absent if
   * the runtime has no such networks.
   */
  joinNetworks?(key: PodKey, networks: readonly PodNetwork[]): Promise<void>
  readonly volumes?: VolumeStore
  /** Absent if the runtime runs no images. */
  readonly images?: ImageStore
  /** Absent if the runtime has no container engine. */
  readonly engineProxy?: EngineProxy
  /**
   * The current resource usage of the running containers of this cluster and node. With `isBrief`, only `cpuMs` and
   * `memoryBytes` are required, which may be much cheaper.
   */
  stats?(options?: { readonly isBrief: boolean }): Promise<readonly ContainerStats[]>
  /** All containers of this cluster and node that the runtime still knows, running or exited. */
  list(): Promise<readonly ContainerState[]>
  /** Runs a command inside a running container for a health check. The output is truncated at 4 KiB. */
  exec(
    key: ContainerKey,
    command: readonly string[],
    options: { readonly timeoutMs: number },
  ): Promise<{ readonly exitCode: number; readonly output: string }>
  /**
   * Opens a session with the container that `key` identifies. The pod and container in the request are ignored. The
   * signal closes the session, after which an exec'd command continues without input. If the first frame ends `stdin`,
   * the container accepts no input. Output and files stay readable after a container exits, until it is removed. Throws
   * E_NOT_FOUND for a container that is not running, a missing path or a closed port, and E_INVALID for an unsupported
   * request.
   */
  open(
    key: ContainerKey,
    request: SessionRequest,
    options: { readonly signal: AbortSignal },
  ): Promise<Session>
  /**
   * The IDs of the runs whose logs are retained, oldest first. The last may still be running. Some earlier runs may
   * have been dropped.
   */
  runs(key: ContainerKey): Promise<readonly string[]>
  /**
   * Starts with the last `tail` lines, or all lines if `tail` is null. With `follow`, continues until the container
   * exits or `signal` aborts.
   */
  logs(
    key: ContainerKey,
    options: {
      /** An ID from `runs`. Defaults to the latest run. */
      readonly run?: string
      readonly follow: boolean
      readonly tail: number | null
      /** A hint to skip older lines. A runtime may still return some. */
      readonly sinceMs?: number
      readonly signal: AbortSignal
    },
  ): AsyncIterable<LogLine>
  /** Calls `listener` for each event, until the returned function is called. */
  subscribe(listener: (event: RuntimeEvent) => void): () => void
  /** Releases sockets and watchers. The containers keep running. */
  close(): Promise<void>
}
