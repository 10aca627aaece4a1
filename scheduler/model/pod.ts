/**
 * A pod: one scheduled instance of a workload. A pod never moves to another node, and its state only moves forward
 * (lifecycle.ts). Each pod fills a slot, which is a stable replica number that its replacement inherits.
 */
import type { ContainerSpec, ContainerStatus, Resources } from './container.ts'
import type { Labels } from './meta.ts'
import type { NodeId } from './node.ts'

export type PodId = string & { readonly PodId: unique symbol }

/**
 * assigned → preparing → starting → running → stopping → (succeeded | failed | stopped | lost). States may be skipped.
 * The pod's node writes the state, except that the leader writes `assigned` at creation, and `lost` when the node has
 * died.
 */
export type PodState =
  | 'assigned'
  | 'preparing'
  | 'starting'
  | 'running'
  | 'stopping'
  | 'succeeded'
  | 'failed'
  | 'stopped'
  | 'lost'

/** `none` means that the pod has no health check. An unhealthy pod may recover. */
export type Health = 'unknown' | 'none' | 'starting' | 'healthy' | 'unhealthy'

export type PodTemplate = {
  readonly labels: Labels
  /** The pod's containers. There is at least one. */
  readonly containers: readonly ContainerSpec[]
  /**
   * The hostname, with the placeholders `$(SLOT)` (one-based), `$(INDEX)` (zero-based) and `$(NODE)` (the node's name).
   * Defaults to `name`.
   */
  readonly hostname?: string
  /**
   * Gives the pod the FQDN `HOSTNAME.SUBDOMAIN.NAMESPACE.svc.cluster.local`. If absent, the pod has only its short
   * hostname.
   */
  readonly subdomain?: string
  /** If set, the pod's hostname is its FQDN. Requires `subdomain`. */
  readonly fullHostname?: true
  /**
   * The pod name that the containers see, and the default hostname. It accepts the placeholders of `hostname`, and also
   * `$(ID)` (a prefix of the pod's id) and `$(WORKLOAD)`. Defaults to the slot name, such as `web.2`.
   */
  readonly name?: string
  /**
   * Maps each hostname to an IP address for /etc/hosts, or to a workload in the same namespace, which the node's DNS
   * server resolves.
   */
  readonly hostAliases?: Readonly<Record<string, string>>
  /** The resolver settings. Defaults to the node's settings. */
  readonly dns?: Dns
  /** The named networks that the pod joins. Pods in the same network resolve each other by name. */
  readonly networks?: readonly PodNetwork[]
  /** The Linux namespaces that the pod shares with the host. By default it shares none. */
  readonly hostNamespaces?: readonly ('network' | 'pid' | 'ipc' | 'uts' | 'user')[]
  /** If set, the containers share a PID namespace and see each other's processes. */
  readonly sharedPidNamespace?: true
  /** The grace period between the stop signal and SIGKILL. Defaults to the node's setting. */
  readonly stopGraceMs?: number
  /** After running this long, the pod is stopped and marked as failed. By default there is no deadline. */
  readonly activeDeadlineMs?: number
  /** Sysctls for the pod's own Linux namespaces. */
  readonly sysctls?: Readonly<Record<string, string>>
  /** An opaque value. Changing it changes the template, and so forces the pods to be replaced. */
  readonly templateMark?: string
  /**
   * If set, the containers and their writable layers outlive the pod. The slot's next pod reuses them if it has the
   * same template and node. By default, each pod gets new containers.
   */
  readonly keepContainers?: true
  /**
   * A service account in the workload's namespace. The containers get its token, to call their node's API. Absent if
   * there is none.
   */
  readonly serviceAccount?: string
  /**
   * If set, the pod gets the token even if the service account disables automatic token mounting. Requires
   * `serviceAccount`.
   */
  readonly serviceAccountToken?: true
  /** The workload's app id in a hierarchy of groups, such as `/prod/db`. Its containers get environment variables that describe the app. */
  readonly marathonId?: string
  /** If set, the containers get environment variables with the addresses of the services in their namespace. */
  readonly serviceVariables?: true
  /**
   * Records that the template's author had the `host-mounts` permission. Its host commands may then run on nodes with a
   * container engine, and its downloads may reach the node's loopback address. Only the API sets it, from protocol 4
   * on. If absent, host commands run only on process-runtime nodes.
   */
  readonly mayReachNode?: true
}

export type PodNetwork = {
  /** The network's name within the workload's namespace. */
  readonly name: string
  /** The pod's DNS names in this network. Several pods may share an alias. */
  readonly aliases: readonly string[]
  /**
   * An internal network has no outside access. A pod that has only internal networks can reach only the pods in them,
   * and is scheduled only on nodes that enforce this.
   */
  readonly internal?: true
}

export type Dns = {
  readonly servers?: readonly string[]
  readonly search?: readonly string[]
  readonly options?: readonly string[]
}

export type PodPort = {
  readonly name: string
  /** The name of the container that declares the port. */
  readonly owner: string
  readonly container: number
  /** The host port that the scheduler reserved on the node's address. */
  readonly host: number
  readonly protocol: 'tcp' | 'udp'
}

/** A node that was considered for a pod, with its score or the reason why it was filtered out. */
export type Candidate = {
  readonly node: NodeId
  readonly name: string
  /** From 0 to 1, where higher is better. Null if the node was filtered out. */
  readonly score: number | null
  /** The components of the score, such as `{ spread: 0.4, fit: 0.2 }`. */
  readonly parts: Readonly<Record<string, number>>
  /** Why the node was filtered out. Null if it was eligible. */
  readonly refusal: string | null
}

/**
 * The leader's scheduling decision for a pod, which `tutti explain` shows. It lists at most CANDIDATES_KEPT_MAX
 * candidates (place/decision.ts).
 */
export type Decision = {
  readonly strategy: string
  /** The log index of the state on which the decision was based. */
  readonly index: number
  readonly atMs: number
  /** Why the pod was created, such as `scale`, `replace dead node ash`, `drain`, `update` or `failed`. */
  readonly cause: string
  /**
   * The candidates, best first, so the first is the chosen node. When many pods are scheduled at once, the list is
   * empty for most of them.
   */
  readonly candidates: readonly Candidate[]
  /** The total number of nodes that were considered. */
  readonly consideredCount: number
}

/**
 * A fencing lease: how long a pod may keep running while its node is cut off from the cluster (rules/pods/lease.ts).
 */
export type PodLease = {
  readonly stopAfterMs: number
  /** The grace period between the stop signal and SIGKILL. */
  readonly graceMs: number
}

export type Pod = {
  readonly id: PodId
  readonly workload: string
  /** The one-based replica number: `web.2` is slot 2 of `web`. */
  readonly slot: number
  readonly generation: number
  readonly node: NodeId
  /**
   * The desired state, written by the leader's plans and by client commands. `stopped` makes the node terminate the
   * pod.
   */
  readonly desired: 'running' | 'stopped'
  /** The grace period that a client or a plan requested for this stop. If absent, the node applies the default. */
  readonly stopGraceMs?: number
  readonly state: PodState
  readonly health: Health
  /** The number of container restarts in this pod. */
  readonly restarts: number
  /**
   * The number of consecutive failed starts and early exits since the pod last ran stably. Reported by the node.
   * Defaults to 0.
   */
  readonly failures?: number
  /** When the pod last became ready, by its node's clock. A restart resets it. Defaults to `stateChangedAtMs`. */
  readonly readyAtMs?: number
  /** Why the pod is not running, or how it terminated, as a message for users. */
  readonly reason: string | null
  readonly ports: readonly PodPort[]
  /** The pod's IP address, allocated by its node. Absent if the pod has only host ports. */
  readonly address?: string
  /**
   * Host ports, such as `8094/tcp`, that another process was using when a container tried to start. Reported by the
   * node.
   */
  readonly blockedPorts?: readonly string[]
  /** Set while the pod is being rebalanced: the node on which its replacement will start. */
  readonly movesTo?: NodeId
  /** Set if the pod was preempted: the slot name of the higher-priority pod that preempted it, such as `db.1`. */
  readonly gaveWayTo?: string
  /**
   * The resources that the pod reserves until it terminates. `apply` copies them from the spec, because the spec may
   * change before then.
   */
  readonly resources: Resources
  /**
   * The full names of the pod's node-local volumes (rules/workloads/volumes.ts), which `apply` derives from the spec.
   * Absent if there are none.
   */
  readonly volumes?: readonly string[]
  /** The full names of its exclusive shared volumes. No pod on another node may mount them until this pod has ended. */
  readonly attached?: readonly string[]
  /**
   * With `keepContainers`: the pod that first created the containers that this pod reuses. Absent if this pod created
   * them.
   */
  readonly resumes?: PodId
  /**
   * The node stops the pod when this lease expires. `apply` derives it from the spec. If absent, the pod keeps running
   * during a network partition.
   */
  readonly lease?: PodLease
  readonly containers: readonly ContainerStatus[]
  readonly decision: Decision
  readonly createdIndex: number
  readonly modifiedIndex: number
  readonly createdAtMs: number
  readonly stateChangedAtMs: number
}
