/** The dependencies of a pod actor, the messages that it receives, and the events that it sends to the agent. */
import type { PodId, PodReport, Revision } from '../../../scheduler/index.ts'
import type { ActorRef } from '../../actor/actor.ts'
import type { ContainerState, Runtime, RuntimeEvent } from '../../runtime/runtime.ts'
import type { RunSource } from '../assignments/assignments.ts'
import type { Sources } from '../assignments/resolve.ts'
import type { ContainerEvent } from '../container/container-message.ts'
import type { Prober } from '../prober/prober.ts'

export type PodDeps = Omit<RunSource, 'template' | 'lacksSandbox'> & {
  /**
   * The initial desired state. `gone` is like `stopped`, but the pod sends no status reports. Later changes arrive as
   * `pod/Stop`.
   */
  readonly desired: 'running' | 'stopped' | 'gone'
  /**
   * The workload revision that the pod was created from. Null if the workload was removed; the pod is then only watched
   * until it is stopped.
   */
  readonly revision: Revision | null
  /** Returns the revision with its current limits and restart policy, which may change in place. */
  readonly latestRevision: () => Revision | null
  readonly runtime: Runtime
  /** Lists all containers of this node. Concurrent calls share one listing. */
  readonly list: () => Promise<readonly ContainerState[]>
  readonly prober: Prober
  readonly sources: Sources
  readonly owner: ActorRef<PodEvent>
  /** Drains the pod's connections. Resolves when the pod gets no new connections and has finished the open ones. */
  readonly endTraffic: () => Promise<void>
  readonly stopGraceMs: number
  readonly keepsOutput: () => boolean
  readonly isOwn: (container: ContainerState) => boolean
}

/**
 * The events for the agent: each status change, and the pod's termination, after which its containers may be removed
 * with its record.
 */
export type PodEvent =
  | { readonly type: 'pod/Reported'; readonly report: PodReport }
  | { readonly type: 'pod/Ended'; readonly id: PodId }
  /**
   * All containers exited during an engine outage. The agent must spawn a new pod actor, which starts from the
   * containers that remain.
   */
  | { readonly type: 'pod/Reset'; readonly id: PodId }

export type PodMessage =
  | { readonly type: 'pod/Exited'; readonly event: RuntimeEvent & { readonly type: 'exited' } }
  | { readonly type: 'pod/Paused'; readonly event: RuntimeEvent & { readonly type: 'paused' } }
  /**
   * Stops the pod. `isReported` is false if the pod's replicated record is already deleted or terminal. `graceMs`
   * overrides the default grace period. `why` is set if the node itself stops the pod, without draining connections;
   * otherwise the record has the reason.
   */
  | {
      readonly type: 'pod/Stop'
      readonly isReported: boolean
      readonly graceMs?: number
      readonly why?: string
    }
  /** The engine is available again. */
  | { readonly type: 'pod/EngineBack' }
  /** A config or secret may have been created or changed. */
  | { readonly type: 'pod/ObjectsChanged' }
  /** A client has changed the pod's workload. */
  | { readonly type: 'pod/WorkloadChanged' }
  /** Compare the containers with a runtime listing. Sent periodically, because events may be lost. */
  | { readonly type: 'pod/Audit' }
  | ContainerEvent
  | PrivateMessage

type PrivateMessage =
  | { readonly type: 'pod/Found'; readonly found: readonly ContainerState[] }
  | { readonly type: 'pod/FindFailed'; readonly thrown: unknown }
  | { readonly type: 'pod/FindAgain' }
  | {
      readonly type: 'pod/Audited'
      readonly runIds: ReadonlyMap<string, string | null>
      readonly isAfterOutage: boolean
      readonly found: readonly ContainerState[]
    }
  | { readonly type: 'pod/AuditFailed' }
  /** Connection draining has finished or timed out. */
  | { readonly type: 'pod/TrafficEnded' }
  /** The pod has exceeded its active deadline. */
  | { readonly type: 'pod/Overdue'; readonly deadlineMs: number }
  | ShutdownMessage

export type ShutdownMessage =
  /** The resources that the containers shared have been released. */
  | { readonly type: 'pod/Closed' }
  | { readonly type: 'pod/CloseFailed'; readonly thrown: unknown }
  | { readonly type: 'pod/CloseAgain'; readonly attempt: number }
