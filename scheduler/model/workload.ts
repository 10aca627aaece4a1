/**
 * Workloads: the spec that a client writes, and the row in which `apply` stores it with its status. Clients fill in the
 * defaults of all required fields. A slot is a stable replica number, and a pod is "available" once it has been ready
 * for `minReadyMs`.
 */

import type { Labels, Manifests, Meta } from './meta.ts'
import type { PlacePolicy } from './placement.ts'
import type { PodNetwork, PodTemplate } from './pod.ts'
import type { AssignedService, ServiceSpec } from './service.ts'
import type { Site } from './site.ts'
import type { DeclaredVolumePolicy } from './volume.ts'
import type { Autoscale, Autoscaled } from './workload-parts/autoscale.ts'
import type { BatchStatus } from './workload-parts/batch.ts'
import type { Rollout } from './workload-parts/rollout.ts'
import type { Runs, Schedule } from './workload-parts/schedule.ts'

/**
 * A `service` keeps `count` pods running, a `global` workload keeps one pod on each matching node, and a `batch` runs
 * `count` pods to completion.
 */
export type WorkloadKind = 'service' | 'global' | 'batch'

export type RestartPolicy = {
  /**
   * Whether containers restart after they exit. If they do not, a service's slot stays empty: after a clean exit with
   * `on-failure`, and after any exit with `never`. A pod that is lost with its node is always replaced.
   */
  readonly policy: 'always' | 'on-failure' | 'never'
  /**
   * The initial restart delay. It doubles with each restart up to `backoffMsMax`, and resets after the pod has run
   * stably for `backoffMsMax`.
   */
  readonly backoffMs: number
  readonly backoffMsMax: number
  /**
   * How often a pod may restart before it fails and is replaced. Null means no limit. For a batch, a slot fails after
   * this many retries, including the restarts inside its pods.
   */
  readonly attemptsMax: number | null
}

export type UpdatePolicy = {
  /** How many pods may be replaced at once. */
  readonly parallelism: number
  readonly order: 'stop-first' | 'start-first'
  /** How long a new pod must stay ready before the next pod is replaced. Defaults to MIN_READY_MS_DEFAULT. */
  readonly minReadyMs?: number
  /** The percentage of pods, from 1 to 100, that may be replaced at once. Takes precedence over `parallelism`. */
  readonly parallelismPercent?: number
  /**
   * The maximum surge: how many old pods may run beside their replacements. The other old pods stop first. Defaults to
   * all with `start-first`, and none with `stop-first`.
   */
  readonly surge?: number
  /** The pause after each new pod becomes available. Defaults to 0. */
  readonly delayMs?: number
  /**
   * What happens when the rollout fails: roll back, pause with the pods as they are, or continue. With `wait`, the
   * rollout never fails, and continues once its new pods are ready. A leader of an older version treats `wait` as
   * `pause`. Defaults to `rollback`.
   */
  readonly onFailure?: 'rollback' | 'pause' | 'continue' | 'wait'
  /** The fraction of new pods, from 0 to 1, that may fail before the rollout fails. Defaults to 0. */
  readonly maxFailureRatio?: number
  /**
   * The rollout fails if no further pod becomes available within this time. Null means no deadline. Defaults to
   * PROGRESS_DEADLINE_MS_DEFAULT, or to TRIED_MS_MAX for crash-looping pods.
   */
  readonly progressDeadlineMs?: number | null
  /**
   * The number of canary pods, after which the rollout waits until a client promotes it. If absent, the rollout does
   * not wait.
   */
  readonly canary?: number
  /**
   * Blue-green deployment: all new pods start beside the old ones. When a client promotes the rollout, traffic switches
   * to the new pods and the old ones stop.
   */
  readonly blueGreen?: true
  /** The pods in slots 1 to `partition` keep their current version. Defaults to 0. */
  readonly partition?: number
  /** If set, a change of pod labels is applied to the running pods in place. By default, it replaces them. */
  readonly keepsRelabelled?: true
}

export type WorkloadSpec = {
  /** The unique name: `web` in the default namespace, or `prod/web` in another (names/namespace.ts). */
  readonly name: string
  readonly kind: WorkloadKind
  /** The desired number of pods, which may be 0. Ignored for `global` workloads. */
  readonly count: number
  readonly pod: PodTemplate
  readonly place: PlacePolicy
  readonly restart: RestartPolicy
  readonly update: UpdatePolicy
  /** The labels of the workload itself. Its pods have `pod.labels`. */
  readonly labels?: Labels
  /** Workloads that must be ready, or must have succeeded, before the first pod starts. */
  readonly dependsOn?: readonly string[]
  /**
   * The subset of `dependsOn` that must have succeeded: running or failed is not enough. Only the leader reads this
   * field, so it needs no new protocol. A leader of an older version waits only for readiness.
   */
  readonly dependsOnSuccess?: readonly string[]
  /**
   * The subset of `dependsOn` that is ignored when missing or failed. Only the leader reads this field. A leader of an
   * older version waits for these dependencies.
   */
  readonly dependsOnOptional?: readonly string[]
  /**
   * The workload has no pods while any of these workloads is missing, stopped or terminated. A batch that has succeeded
   * does not count as terminated. Only the leader reads this field, and a leader of an older version ignores it.
   */
  readonly stopsWith?: readonly string[]
  /** The workload's own service, which has the workload's name. If absent, the name resolves to the pods' addresses. */
  readonly service?: ServiceSpec
  /** The HTTP routes that the workload's pods serve. */
  readonly sites?: readonly Site[]
  /**
   * An allowlist of workloads, such as `web` or `shop/web`. Only their pods, and the nodes, may connect to this
   * workload's pods. If absent, all may connect.
   */
  readonly allowFrom?: readonly string[]
  /** Overrides `pod.networks`. Unlike a change of the template, a change here replaces no pods. */
  readonly networks?: readonly PodNetwork[]
  /**
   * Scale to zero: after this long without a connection to the service, all pods stop until the next connection
   * arrives. If absent, the pods always run.
   */
  readonly sleepAfterMs?: number
  /**
   * The disruption budget: how many pods may be unavailable at once because of updates, drains and rebalancing
   * combined. Defaults to the number that an update may replace at once.
   */
  readonly maxUnavailable?: number
  /**
   * The disruption budget as a percentage of `count`, from 0 to 100, rounded up. Takes precedence over
   * `maxUnavailable`.
   */
  readonly maxUnavailablePercent?: number
  /** If set, slots start in order, each after the previous one is ready, and stop in reverse order. */
  readonly ordered?: true
  /** Lets the autoscaler change `count`. If absent, only clients change it. */
  readonly autoscale?: Autoscale
  /** Pods with a higher priority are scheduled first, and may preempt pods with a lower one. Defaults to 0. */
  readonly priority?: number
  /** If absent, pods are replaced as soon as their node is declared dead, and keep running on a partitioned node. */
  readonly unreachable?: UnreachablePolicy
  /**
   * Backups and standby copies of the mounted volumes, which `apply` copies to the volumes. They are not part of the
   * pod template, so a new schedule replaces no pods.
   */
  readonly volumePolicies?: readonly DeclaredVolumePolicy[]
  /**
   * The workload is deleted this long after it finishes. A batch or a workload with `keepContainers` finishes when its
   * pods exit, and any other workload when it is stopped. If absent, it is never deleted.
   */
  readonly ttlAfterEndMs?: number
  // The following fields apply only to batches.
  /** How many pods run concurrently. Defaults to all. */
  readonly parallelism?: number
  /** The batch fails if it has not succeeded this long after its first start. By default there is no deadline. */
  readonly activeDeadlineMs?: number
  // With `schedule` or `parameters`, the spec is a job template. Each of its runs is a separate batch.
  readonly schedule?: Schedule
  /**
   * The parameters of a run and their defaults, passed to all containers as environment variables. A null default makes
   * the parameter required. If absent, runs accept no parameters.
   */
  readonly parameters?: Readonly<Record<string, string | null>>
}

/** What happens to pods whose node is cut off from the cluster. */
export type UnreachablePolicy = {
  /** How long to wait before replacing the pods of a dead node. Null means forever. Defaults to 0. */
  readonly replaceAfterMs?: number | null
  /**
   * Fencing: a partitioned node stops the pods itself after this time, and no replacement starts earlier. If absent,
   * the node never stops them.
   */
  readonly stopAfterMs?: number
}

/** Why a slot has no pod. The leader's plan writes the record, and starting a pod in the slot deletes it. */
export type PendingSlot = {
  readonly slot: number
  /** A message that summarizes why the scheduler's filters rejected the nodes. */
  readonly reason: string
  readonly sinceMs: number
}

/** The pod template and restart policy of one generation. */
export type Revision = {
  readonly generation: number
  readonly pod: PodTemplate
  readonly restart: RestartPolicy
}

/**
 * When a template was applied, and by which identity, such as `local` or `token/b7k`. `by` is absent for an automatic
 * rollback.
 */
export type Origin = { readonly atMs: number; readonly by?: string }

/** An entry in the rollback history: the spec as it was before a change of the pod template. */
export type Version = {
  /** The last generation that had this template. Users refer to the version by this number. */
  readonly generation: number
  readonly endedAtMs: number
  readonly spec: WorkloadSpec
  /** The clients' original documents for this version. Absent if there were none. */
  readonly manifests?: Manifests
  /** Set if the version's pods never became available, or if its rollout failed. */
  readonly hasFailed?: true
  /** Earlier generations that had the same template. */
  readonly resumed?: readonly number[]
  /**
   * The rollout to this version, as it stood when the next rollout began. Absent if there was none since protocol 3.
   */
  readonly rollout?: Rollout
  /** Absent if the version predates protocol 3. */
  readonly origin?: Origin
}

export type Workload = Meta & {
  readonly spec: WorkloadSpec
  /**
   * Incremented when the template changes or a client restarts the workload. Pods of older generations are replaced.
   */
  readonly generation: number
  /** The templates of older generations, oldest first. Each is retained until its last pod has terminated. */
  readonly past: readonly Revision[]
  /** True if a client has stopped the workload. No pods are desired, but the spec keeps its count. */
  readonly stopped: boolean
  /**
   * Gaps in the slot numbers, below the highest desired slot. Scaling down leaves gaps so that the remaining pods stay
   * evenly spread. Absent if there are none.
   */
  readonly excludedSlots?: readonly number[]
  /** The rollback history, oldest first. Absent if it is empty. */
  readonly versions?: readonly Version[]
  /**
   * After a rollback: the older generations that have the current template, whose pods need no replacement. Absent if
   * there are none.
   */
  readonly resumed?: readonly number[]
  /**
   * With `keepContainers`: the first generation that had the current template. The containers of pods since that
   * generation can be reused. Defaults to the current generation.
   */
  readonly keepsFrom?: number
  /**
   * The generation at which a config used by an earlier version last changed. Pods older than this are replaced even
   * after a rollback to their template. Absent if that never happened.
   */
  readonly freshGeneration?: number
  readonly pending: readonly PendingSlot[]
  /**
   * With `dependsOn`: set once the dependencies were ready and the first pod was scheduled. Stopping the workload
   * clears it.
   */
  readonly hasStarted?: true
  /**
   * The virtual IP address and node ports that `apply` allocated for the workload's service. Absent if the service has
   * no ports.
   */
  readonly assigned?: AssignedService
  /**
   * With `sleepAfterMs`: `usedAtMs` is when a node last reported connections to the service, and `isAsleep` is set
   * while the workload is scaled to zero.
   */
  readonly usedAtMs?: number
  readonly isAsleep?: true
  /** When and by whom the current template was applied. Absent if it predates protocol 3. */
  readonly origin?: Origin
  /** The latest rollout. Absent if there was none since protocol 3, or since the workload was stopped. */
  readonly rollout?: Rollout
  /** Set while a client has paused rollouts. No update replaces a running pod until the client resumes them. */
  readonly isPaused?: true
  /** The autoscaler's last change. Absent if it has never changed the count. */
  readonly autoscaled?: Autoscaled
  /** The status of a batch that is not a job template. Absent until its first pod starts. */
  readonly batch?: BatchStatus
  /** The run history of a job template. */
  readonly runs?: Runs
  /**
   * The index of the last log entry that changed one of the workload's pods or pending slots. Absent if none has since
   * protocol 3.
   */
  readonly statusIndex?: number
}
