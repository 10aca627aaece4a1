/** One placed instance of a workload. It never moves to another node, and its state only goes forward (lifecycle.ts). */
import type { ContainerSpec, ContainerStatus, Resources } from './container.ts'
import type { Labels } from './meta.ts'
import type { NodeId } from './node.ts'

export type PodId = string & { readonly PodId: unique symbol }

/**
 * assigned → preparing → starting → running → stopping → (succeeded | failed | stopped | lost); any state may skip
 * forward. Written by the pod's node, except `assigned` (leader, at creation) and `lost` (leader, when the node died).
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

/** `none`: the pod has no health check. An unhealthy pod may recover. */
export type Health = 'unknown' | 'none' | 'starting' | 'healthy' | 'unhealthy'

export type PodTemplate = {
  readonly labels: Labels
  /** At least one. */
  readonly containers: readonly ContainerSpec[]
  /** `$(SLOT)` counts from 1, `$(INDEX)` from 0, and `$(NODE)` is the name of the node. Absent: `name`. */
  readonly hostname?: string
  /** The whole name of the host is `HOSTNAME.SUBDOMAIN.NAMESPACE.svc.cluster.local`. Absent: it has no other. */
  readonly subdomain?: string
  /** The host name is the whole one. Only with `subdomain`. */
  readonly fullHostname?: true
  /**
   * What programs learn as the name of their pod. Beside those of `hostname`, `$(ID)` is the beginning of the pod's id, and `$(WORKLOAD)` the
   * name of the workload. It is the host name, too, where there is no other. Absent: `web.2`.
   */
  readonly name?: string
  /** By host name: an address, for /etc/hosts, or the name of a workload in the same namespace, which the node's DNS leads to. */
  readonly hostAliases?: Readonly<Record<string, string>>
  /** Absent: the node's. */
  readonly dns?: Dns
  /** In which pods find each other by name. Absent: none. */
  readonly networks?: readonly PodNetwork[]
  /** Shared with the node. Absent: none. */
  readonly hostNamespaces?: readonly ('network' | 'pid' | 'ipc' | 'uts' | 'user')[]
  /** The containers see each other's processes. */
  readonly sharedPidNamespace?: true
  /** Between the stop signal and SIGKILL. Absent: the node's setting. */
  readonly stopGraceMs?: number
  /** The pod is stopped and has failed after running this long. Absent: never. */
  readonly activeDeadlineMs?: number
  /** Kernel settings of the pod's own namespaces. */
  readonly sysctls?: Readonly<Record<string, string>>
  /** Has no meaning, but a change replaces the pods. */
  readonly templateMark?: string
  /**
   * The containers outlive the pod, with all that they have written. The next pod of the slot with the same template goes on with them
   * when it runs on the same node. Absent: each pod has new ones.
   */
  readonly keepContainers?: true
  /** Of the workload's namespace. The containers get a token of it, to call the API of their node. Absent: none. */
  readonly serviceAccount?: string
  /** Also when the account says that pods get no token by themselves. Only with `serviceAccount`. */
  readonly serviceAccountToken?: true
  /** The workload's app id in a hierarchy of groups, such as `/prod/db`. Its containers get environment variables that describe the app. */
  readonly marathonId?: string
  /** The containers get variables with the addresses of the services in their namespace. */
  readonly serviceVariables?: true
  /**
   * Its commands of the host may run on nodes with an engine, and its downloads may reach the node's loopback: who wrote them has the
   * permission `host-mounts`. Only the API sets it, once all members speak protocol 4. Absent: the commands run on nodes that run nothing else.
   */
  readonly mayReachNode?: true
}

export type PodNetwork = {
  /** In the namespace of the workload. */
  readonly name: string
  /** What the others call the pod. Several pods may have one name. */
  readonly aliases: readonly string[]
  /** A pod with only such networks reaches only their pods, and runs only on nodes that enforce that. */
  readonly internal?: true
}

export type Dns = {
  readonly servers?: readonly string[]
  readonly search?: readonly string[]
  readonly options?: readonly string[]
}

export type PodPort = {
  readonly name: string
  /** Name of the container that declares the port. */
  readonly owner: string
  readonly container: number
  /** The host port that placement reserved on the node's address. */
  readonly host: number
  readonly protocol: 'tcp' | 'udp'
}

/** The score of a node, or why it was ruled out, when the decision was made. */
export type Candidate = {
  readonly node: NodeId
  readonly name: string
  /** 0 to 1, higher is better; null when refused. */
  readonly score: number | null
  /** Each score's part, such as `{ spread: 0.4, fit: 0.2 }`. */
  readonly parts: Readonly<Record<string, number>>
  /** A sentence when ruled out, null otherwise. */
  readonly refusal: string | null
}

/** The record behind `tutti explain`: bounded by CANDIDATES_KEPT_MAX of scheduler/place. */
export type Decision = {
  readonly strategy: string
  /** Index of the state that the decision was made on. */
  readonly index: number
  readonly atMs: number
  /** Why the pod was started: `scale`, `replace dead node ash`, `drain`, `update`, `failed`, … */
  readonly cause: string
  /** Best first; the chosen node is the first. Empty for most of many pods that were placed at once. */
  readonly candidates: readonly Candidate[]
  /** How many nodes were considered in all. */
  readonly consideredCount: number
}

/** How long a pod may run without contact of its node with the cluster (lease.ts). */
export type PodLease = {
  readonly stopAfterMs: number
  /** Between the stop signal and SIGKILL. */
  readonly graceMs: number
}

export type Pod = {
  readonly id: PodId
  readonly workload: string
  /** 1-based; `web.2` is slot 2 of `web`. */
  readonly slot: number
  readonly generation: number
  readonly node: NodeId
  /** Written by the leader. `stopped`: the node ends the pod. */
  readonly desired: 'running' | 'stopped'
  /** How long its containers may take to stop, as a client or a plan has asked; absent: as long as the node gives them. */
  readonly stopGraceMs?: number
  readonly state: PodState
  readonly health: Health
  /** Container restarts inside this pod. */
  readonly restarts: number
  /** Failed starts and early exits in a row since it last ran well; absent: 0. */
  readonly failures?: number
  /** When it became ready, with no restart since, by its node's clock; absent: `stateChangedAtMs`. */
  readonly readyAtMs?: number
  /** A sentence for people: why it is not running, or how it ended. */
  readonly reason: string | null
  readonly ports: readonly PodPort[]
  /** Its own IP address, which its node gave it. Absent: it has only ports of its node. */
  readonly address?: string
  /** `8094/tcp`: ports that another program had in use when a container was to start. Absent: none. */
  readonly blockedPorts?: readonly string[]
  /** It gives way to another pod of its slot on this node, for a more even load. Absent: it stays. */
  readonly movesTo?: NodeId
  /** `db.1`: it was stopped to make room for that pod, which has a higher priority. Absent: it was not. */
  readonly gaveWayTo?: string
  /** What it reserves until it ends. `apply` copies it from the spec, which may change earlier. */
  readonly resources: Resources
  /** Volumes that only its node has, by their whole names (volumes.ts). `apply` copies them from the spec, too. Absent: none. */
  readonly volumes?: readonly string[]
  /** The first pod that had its containers. Only with `keepContainers`. Absent: they are its own. */
  readonly resumes?: PodId
  /** Its node ends it when the lease runs out. `apply` copies it from the spec, too. Absent: it runs on. */
  readonly lease?: PodLease
  readonly containers: readonly ContainerStatus[]
  readonly decision: Decision
  readonly createdIndex: number
  readonly modifiedIndex: number
  readonly createdAtMs: number
  readonly stateChangedAtMs: number
}
