/** What users want to run. Clients fill in the defaults of all required fields. */

import type { Labels, Manifests, Meta } from './meta.ts'
import type { PlacePolicy } from './placement.ts'
import type { PodNetwork, PodTemplate } from './pod.ts'
import type { AssignedService, ServiceSpec } from './service.ts'
import type { Site } from './site.ts'
import type { Autoscale, Autoscaled } from './workload-parts/autoscale.ts'
import type { BatchStatus } from './workload-parts/batch.ts'
import type { Rollout } from './workload-parts/rollout.ts'
import type { Runs, Schedule } from './workload-parts/schedule.ts'

/** `service` keeps `count` pods, `global` keeps one per matching node, `batch` runs `count` pods to completion. */
export type WorkloadKind = 'service' | 'global' | 'batch'

export type RestartPolicy = {
  /**
   * Whether containers restart after an exit. Without a restart, the slot of a service stays empty: with `on-failure` after a clean exit,
   * with `never` after any exit. A lost pod is always replaced.
   */
  readonly policy: 'always' | 'on-failure' | 'never'
  /** The first delay. It doubles with each restart up to `backoffMsMax`, and starts again after the pod has run well for that time. */
  readonly backoffMs: number
  readonly backoffMsMax: number
  /**
   * How many restarts a pod has before it fails and is replaced; null: no limit. The slot of a batch fails after this number of retries,
   * including the restarts inside its pods.
   */
  readonly attemptsMax: number | null
}

export type UpdatePolicy = {
  /** How many pods may be replaced at once. */
  readonly parallelism: number
  readonly order: 'stop-first' | 'start-first'
  /** How long a new pod must stay ready before the next is replaced; absent: MIN_READY_MS_DEFAULT. */
  readonly minReadyMs?: number
  /** The share of the pods that may be replaced at once, 1 to 100. Takes precedence over `parallelism`. */
  readonly parallelismPercent?: number
  /** How many of them may have their successor beside them; the others stop first. Absent: all with `start-first`, none with `stop-first`. */
  readonly surge?: number
  /** The pause after each new pod that has stayed up. Absent: none. */
  readonly delayMs?: number
  /**
   * What a failed update does: back to the version before, stop with the pods as they are, or go on. With `wait` it never fails, and goes on
   * as soon as its new pods are ready; a leader of an earlier version takes that for `pause`. Absent: `rollback`.
   */
  readonly onFailure?: 'rollback' | 'pause' | 'continue' | 'wait'
  /** The share of the new pods, 0 to 1, that may fail before the update counts as failed. Absent: 0. */
  readonly maxFailureRatio?: number
  /**
   * It fails after this time without another good pod. Null: never. Absent: PROGRESS_DEADLINE_MS_DEFAULT, and TRIED_MS_MAX for pods that fail
   * again and again.
   */
  readonly progressDeadlineMs?: number | null
  /** After this number of new pods it waits until a client promotes it. Absent: it does not wait. */
  readonly canary?: number
  /** All new pods start beside the old ones. Only when a client promotes them, connections go to them, and the old ones stop. */
  readonly blueGreen?: true
  /** The pods of slots 1 to this one keep their version. Absent: 0. */
  readonly partition?: number
  /** New labels of the pods reach those that run. Absent: they replace them. */
  readonly keepsRelabelled?: true
}

export type WorkloadSpec = {
  /** `web`, or with its namespace `prod/web` (namespace.ts); unique. */
  readonly name: string
  readonly kind: WorkloadKind
  /** Wanted pods; ignored for `global`. 0 is allowed. */
  readonly count: number
  readonly pod: PodTemplate
  readonly place: PlacePolicy
  readonly restart: RestartPolicy
  readonly update: UpdatePolicy
  /** Of the workload itself; its pods have `pod.labels`. Absent: none. */
  readonly labels?: Labels
  /** Workloads that must be ready, or have succeeded, before the first pod starts. Absent: none. */
  readonly dependsOn?: readonly string[]
  /**
   * Those of `dependsOn` that must have succeeded: neither a running nor a failed one will do. The leader alone acts on it, so it needs no
   * feature. A leader of an earlier version waits until they are ready. Absent: none.
   */
  readonly dependsOnSuccess?: readonly string[]
  /**
   * Those of `dependsOn` that are not awaited when they do not exist or have failed. The leader alone acts on it. A leader of an earlier
   * version waits for them. Absent: none.
   */
  readonly dependsOnOptional?: readonly string[]
  /**
   * It has no pods while one of these workloads is missing, stopped or has ended. A batch that has succeeded does not count as ended. The
   * leader alone acts on it. A leader of an earlier version lets the pods run. Absent: none.
   */
  readonly stopsWith?: readonly string[]
  /** How clients reach its pods by its name. Absent: the name leads to the addresses of the pods. */
  readonly service?: ServiceSpec
  /** Web sites that its pods answer. Absent: none. */
  readonly sites?: readonly Site[]
  /** Only pods of these workloads may connect to its pods, and the nodes: `web`, `shop/web`. Absent: all may. */
  readonly allowFrom?: readonly string[]
  /** In place of those of the template. A change replaces no pod. Absent: those of the template. */
  readonly networks?: readonly PodNetwork[]
  /** After this time without a connection to its service no pod runs, until the next one comes. Absent: its pods always run. */
  readonly sleepAfterMs?: number
  /**
   * How many pods may be missing at a time because of updates, drains and moves together. Absent: as many as an update may replace at once.
   */
  readonly maxUnavailable?: number
  /** The same as a share of the count, 0 to 100, rounded up. Takes precedence. */
  readonly maxUnavailablePercent?: number
  /** Slots start one after the other, each when the one before is ready, and stop in reverse. */
  readonly ordered?: true
  /** The cluster changes `count`. Absent: only clients do. */
  readonly autoscale?: Autoscale
  /** Higher goes first, and may take the place of lower ones. Absent: 0. */
  readonly priority?: number
  /** Absent: its pods are replaced as soon as their node is dead, and run on while their node has no contact. */
  readonly unreachable?: UnreachablePolicy
  /**
   * It is removed this long after its end. Only a batch and a workload with `keepContainers` end by themselves; others when they are stopped.
   * Absent: never.
   */
  readonly ttlAfterEndMs?: number
  // Those below are for batches.
  /** Pods that run at a time. Absent: all. */
  readonly parallelism?: number
  /** The batch fails when it has not succeeded this long after its first start. Absent: never. */
  readonly activeDeadlineMs?: number
  // With one of those below, the spec only describes runs. Each run is a batch of its own.
  readonly schedule?: Schedule
  /** What a run may be given, as variables of all its containers. Null: each run must be given one. Absent: runs take none. */
  readonly parameters?: Readonly<Record<string, string | null>>
}

/** What happens to pods whose node has no contact with the cluster. */
export type UnreachablePolicy = {
  /** Pods of a dead node are replaced after this time; null: never. Absent: at once. */
  readonly replaceAfterMs?: number | null
  /** A node without contact stops the pods itself after this time, and no other pod takes their slot before. Absent: it never does. */
  readonly stopAfterMs?: number
}

/** Why a slot has no pod. The leader's plan writes it, and the next pod of the slot removes it. */
export type PendingSlot = {
  readonly slot: number
  /** A sentence from the refusals of the filters. */
  readonly reason: string
  readonly sinceMs: number
}

/** The template of one generation of pods. */
export type Revision = {
  readonly generation: number
  readonly pod: PodTemplate
  readonly restart: RestartPolicy
}

/** When a template came, and who sent it: `local`, `token/b7k`. Absent: nobody did, because an update went back. */
export type Origin = { readonly atMs: number; readonly by?: string }

/** An earlier spec, from before a change of the template. */
export type Version = {
  /** The last generation with this template. People name versions by it. */
  readonly generation: number
  readonly endedAtMs: number
  readonly spec: WorkloadSpec
  /** The clients' documents of that time. Absent: there were none. */
  readonly manifests?: Manifests
  /** Its pods did not stay up, or its update has failed. */
  readonly hasFailed?: true
  /** Earlier generations with the same template. */
  readonly resumed?: readonly number[]
  /** The update that led to it, as it was when the next one began. Absent: there was none since protocol 3. */
  readonly rollout?: Rollout
  /** Absent: it is from before protocol 3. */
  readonly origin?: Origin
}

export type Workload = Meta & {
  readonly spec: WorkloadSpec
  /** Grows when the template changes or a client restarts the workload. Pods of an older generation are replaced. */
  readonly generation: number
  /** Older generations, oldest first. Each is kept until the last of its pods has ended. */
  readonly past: readonly Revision[]
  /** No pod is wanted, and the spec keeps its count. */
  readonly stopped: boolean
  /** Unwanted slots below the highest wanted one. Scaling down leaves them out to keep pods spread. Absent: none. */
  readonly excludedSlots?: readonly number[]
  /** Earlier specs, oldest first, for rollbacks; absent: none. */
  readonly versions?: readonly Version[]
  /** Older generations with the present template, after a rollback. Their pods stay. Absent: none. */
  readonly resumed?: readonly number[]
  /**
   * The first generation with the present template. Pods since then have containers that the next pod can go on with. Only with
   * `keepContainers`. Absent: the present one.
   */
  readonly keepsFrom?: number
  /** Pods of older generations never stay, not even when their template returns: a config that they read has changed. Absent: none has. */
  readonly freshGeneration?: number
  readonly pending: readonly PendingSlot[]
  /** What it depends on was ready, and its first pod was planned, since it was last stopped. Only with `dependsOn`. Absent: not yet. */
  readonly hasStarted?: true
  /** Absent: its service has no ports. */
  readonly assigned?: AssignedService
  /** Only with `sleepAfterMs`: when a node last had connections to its service, and whether it has no pods since. */
  readonly usedAtMs?: number
  readonly isAsleep?: true
  /** Of the present template. Absent: it is from before protocol 3. */
  readonly origin?: Origin
  /** The last update. Absent: there was none since protocol 3, or since the workload was stopped. */
  readonly rollout?: Rollout
  /** No running pod is replaced by an update until a client resumes it. */
  readonly isPaused?: true
  /** Absent: the cluster has not changed the count yet. */
  readonly autoscaled?: Autoscaled
  /** Only of a batch that is no template. Absent: none of its pods has started. */
  readonly batch?: BatchStatus
  /** Only of a template with runs. */
  readonly runs?: Runs
  /** The last entry that changed one of its pods or pending slots. Absent: none has since protocol 3. */
  readonly statusIndex?: number
}
