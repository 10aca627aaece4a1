/**
 * What runs containers. Three implementations with one contract suite: docker, process, fake. All methods may be
 * retried: each is idempotent for the same pod and container. Failures: E_RUNTIME_UNAVAILABLE (the engine does not
 * answer; try again later), E_IMAGE_MISSING, E_COMMAND_INVALID, E_PORT_IN_USE (a better try needs another spec). A kept container stays
 * when it cannot be started: the facts then name the `container` and its `exitCode`, and `why` has the engine's words.
 */
import type { ContainerSpec, HealthTimes, PodNetwork, PodPort } from '../../scheduler/index.ts'
import type { EngineProxy } from './engine-proxy.ts'
import type { ImageStore, RegistryConfig } from './image-store.ts'
import type { MountedFiles, PodSandbox, RunMount, VolumeStore } from './pod-sandbox.ts'
import type { Session, SessionRequest } from './session.ts'

/** Which container of which pod. Written on the container as labels (or beside the process), so that a restarted node finds it. */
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
   * The host ports that placement reserved for this container, on `address`. A dynamic one that any program of the machine has is refused:
   * the leader gives the container another one.
   */
  readonly ports: readonly PodPort[]
  /** The address that ports are published on. */
  readonly address: string
  /** The pod's first container, whose network the others share where the runtime can; it publishes all ports of the pod. */
  readonly pod: {
    readonly firstContainer: string
    readonly ports: readonly PodPort[]
    /** By name of a port that is published on another address than `address`. */
    readonly addresses?: Readonly<Record<string, string>>
    /** Commands of the machine get a network of their own for it, where the node has one for pods. Absent: the machine's. */
    readonly hasOwnNetwork?: true
    /** What all containers of the pod share. The first start makes it. */
    readonly sandbox?: PodSandbox
    /**
     * Each start goes on with the container of the one before, with its files. It stays when the pod is closed, until it is removed. Absent:
     * each start makes a new one.
     */
    readonly keepsContainers?: true
    /** The only TCP port that the image exposes replaces port 80. Absent: the ports are as declared. */
    readonly takesImagePort?: true
  }
  /** With all that the node had to look up. Absent: none. */
  readonly mounts?: readonly RunMount[]
  /**
   * The author of the downloads lacks the permission `host-mounts`, so they reach neither this node's loopback nor the CIDR ranges of pods and
   * services. Absent: the author has it, or there are no downloads.
   */
  readonly confinement?: { readonly clusterRanges: readonly string[] }
  /** Names what the pod is made from. The first time that it runs here, its image is asked for again. Absent: only a missing one. */
  readonly revision?: string
  /** Credentials of the workload for the registry of its image. Absent: none. */
  readonly registryConfigs?: readonly RegistryConfig[]
  /** A one-off command: the first attach with `fromStart` must get all of its output, also after its end. */
  readonly awaitsClient?: true
  /** Extra variables (PORT, TUTTI_POD, TUTTI_NODE, …) below those of the spec. */
  readonly env: Readonly<Record<string, string>>
  /** Variables that nobody may see outside the container: not in the engine's description, not in a list of processes. */
  readonly secretEnv?: Readonly<Record<string, string>>
}

/** The HEALTHCHECK of an image. `command` includes the image's shell. */
export type ImageHealth = HealthTimes & { readonly command: readonly string[] }

export type ImageFacts = {
  /** Absent: the image has none. */
  readonly health?: ImageHealth
  /** TCP only, in ascending order. Only with `takesImagePort`. */
  readonly exposedPorts?: readonly number[]
}

export type ContainerState = {
  readonly key: ContainerKey
  /** Container id, or pid with start time; names this very run. That of a kept container begins with the engine's id of it. */
  readonly runtimeId: string
  readonly state: 'running' | 'exited'
  readonly exitCode: number | null
  /** Killed for using too much memory. */
  readonly outOfMemory: boolean
  readonly startedAtMs: number
  /** The other containers of the pod use its network, so its end is theirs: the pod is from before pods had a sandbox. */
  readonly ownsNetwork?: true
  /** It outlives its pod. */
  readonly isKept?: true
  /** A client has frozen its processes. */
  readonly isPaused?: true
  /** The pod's own IP address. Absent: it has only ports of this node. */
  readonly address?: string
  /** Only while it runs. Absent: there are none, or an earlier version has made the container. */
  readonly image?: ImageFacts
  /** Where the container's own ports answer for probes: its address and, by port name, the port there. */
  readonly probe: {
    readonly address: string
    readonly ports: Readonly<Record<string, number>>
    /** Connections are taken there even while the container does not listen, and then closed. */
    readonly isProxied?: true
  }
}

/** `exitCode` null: it is not known. */
export type RunEnd = Pick<ContainerState, 'exitCode' | 'outOfMemory'>

/** Sums since the start of the container, but for `memoryBytes` and `processes`. Null: this machine does not tell. */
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
  /** By a pod with an address of its own. Absent: unknown. */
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
  /** A client has frozen the processes of a running container, or lets them go on. */
  | { readonly type: 'paused'; readonly key: ContainerKey; readonly isPaused: boolean }
  /** The engine stopped answering, or answers again. List all containers then. */
  | { readonly type: 'unavailable'; readonly reason: string }
  | { readonly type: 'available' }

/**
 * `gap`: lines are missing here, `lostCount` of them if that is known. `line` is a sentence about it. A line has the same time at
 * each reading.
 */
export type LogLine = {
  readonly atMs: number
  readonly stream: 'stdout' | 'stderr' | 'gap'
  readonly line: string
  readonly lostCount?: number
}

export type Runtime = {
  /** Cores in thousandths and bytes that this machine offers. */
  capacity(): Promise<{ readonly cpuMillis: number; readonly memoryBytes: number }>
  /** Provides what `start` needs (image, directories). May take minutes; `signal` cancels it. Reports progress in sentences. Returns a remark about the run, if there is one. */
  prepare(
    run: ContainerRun,
    options: { readonly signal: AbortSignal; progress(text: string): void },
  ): Promise<string | undefined>
  /**
   * Starts a new run; a former run of the same key that has exited is removed first, but for its output and for kept containers; one that
   * still runs is returned as it is.
   */
  start(run: ContainerRun): Promise<ContainerState>
  /** Asks it to end, and kills it after `graceMs`. Done when it has ended. Null: it never existed. */
  stop(key: ContainerKey, graceMs: number): Promise<RunEnd | null>
  /** Stops it hard if needed and forgets it with its logs; fine when it never existed. */
  remove(key: ContainerKey): Promise<void>
  /**
   * Removes what the containers of a pod shared, such as its ports, after the last of them has ended. Their logs stay. While there are kept
   * containers, only what other pods could use goes. Fine when there is nothing.
   */
  closePod(key: PodKey): Promise<void>
  /** The pods of this cluster and node that have something to close, with containers or without. */
  openPods(): Promise<readonly PodKey[]>
  /** How many connections the running pod serves now, on these ports of it. Kept ones without a question don't count. Null: this machine cannot tell. */
  connections?(key: PodKey, ports: readonly PodPort[]): Promise<number | null>
  /** Changes what a container may use to what the spec says now. Fine when there is none. Absent: this runtime limits nothing. */
  adjust?(key: ContainerKey, spec: ContainerSpec): Promise<void>
  /**
   * Replaces the files of the mount at `position` atomically, also in a container that an earlier version has started. Fine when the container
   * does not run. Absent: this runtime has no real files.
   */
  updateFiles?(key: ContainerKey, position: number, source: MountedFiles): Promise<void>
  /** Brings a running pod without an address of its own into these networks, and out of all others. Absent: this runtime has none. */
  joinNetworks?(key: PodKey, networks: readonly PodNetwork[]): Promise<void>
  readonly volumes?: VolumeStore
  /** Absent: this runtime runs no images. */
  readonly images?: ImageStore
  /** Absent: it is no engine. */
  readonly engineProxy?: EngineProxy
  /** What the running containers of this cluster and node use now. */
  stats?(): Promise<readonly ContainerStats[]>
  /** All containers of this cluster and node that the runtime still knows, running or exited. */
  list(): Promise<readonly ContainerState[]>
  /** Runs a command inside a running container for a health check; output is cut at 4 KiB. */
  exec(
    key: ContainerKey,
    command: readonly string[],
    options: { readonly timeoutMs: number },
  ): Promise<{ readonly exitCode: number; readonly output: string }>
  /**
   * Opens a session with a container. The key names the container, not the request. The signal closes the session; a command
   * then goes on without input. A first frame that ends `stdin` means that the container takes no input. Output and files can be
   * read after the end of a container, until it is removed. Throws E_NOT_FOUND for a container that does not run, a missing path
   * or a closed port, and E_INVALID for what this runtime cannot do.
   */
  open(
    key: ContainerKey,
    request: SessionRequest,
    options: { readonly signal: AbortSignal },
  ): Promise<Session>
  /** The runs whose output is kept, oldest first. The last one may still run; of the earlier ones some may be gone. */
  runs(key: ContainerKey): Promise<readonly string[]>
  /** `follow` ends when the container does or `signal` aborts. `tail` lines from the end first; null: all. */
  logs(
    key: ContainerKey,
    options: {
      /** One of `runs`; absent: the latest. */
      readonly run?: string
      readonly follow: boolean
      readonly tail: number | null
      /** Older lines are not wanted. A runtime may still give some. */
      readonly sinceMs?: number
      readonly signal: AbortSignal
    },
  ): AsyncIterable<LogLine>
  /** Called for every later event until the returned function is called. */
  subscribe(listener: (event: RuntimeEvent) => void): () => void
  /** Releases sockets and watchers; containers run on. */
  close(): Promise<void>
}
