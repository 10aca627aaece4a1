/** What the actor of a pod is made with, what is said to it, and what it says to the agent. */
import type { PodId, PodReport, Revision } from '../../../scheduler/index.ts'
import type { ActorRef } from '../../actor/actor.ts'
import type { ContainerState, Runtime, RuntimeEvent } from '../../runtime/runtime.ts'
import type { RunSource } from '../assignments/assignments.ts'
import type { Sources } from '../assignments/resolve.ts'
import type { ContainerEvent } from '../container/container-message.ts'
import type { Prober } from '../prober/prober.ts'

export type PodDeps = Omit<RunSource, 'template' | 'lacksSandbox'> & {
  /** `stopped`: it is to end. `gone`: it is to end, and nobody waits for a report. Changes come as `pod/Stop`. */
  readonly wanted: 'running' | 'stopped' | 'gone'
  /** What it was made from; null when its workload is gone: it is about to be stopped, and only watched until then. */
  readonly revision: Revision | null
  /** Limits and restart policy may have changed since. */
  readonly latestRevision: () => Revision | null
  readonly runtime: Runtime
  /** All containers of this node; calls at the same time share one listing. */
  readonly list: () => Promise<readonly ContainerState[]>
  readonly prober: Prober
  readonly sources: Sources
  readonly owner: ActorRef<PodEvent>
  /** Resolves when it gets no new connections and has served the old ones. */
  readonly endTraffic: () => Promise<void>
  readonly stopGraceMs: number
  readonly keepsOutput: () => boolean
  readonly isOwn: (container: ContainerState) => boolean
}

/** What the agent hears: each change worth a report, and the end (its containers may be forgotten with its row). */
export type PodEvent =
  | { readonly type: 'pod/Reported'; readonly report: PodReport }
  | { readonly type: 'pod/Ended'; readonly id: PodId }
  /** All of it ended while the engine was away: it needs another actor, which begins with what is left. */
  | { readonly type: 'pod/StartsOver'; readonly id: PodId }

export type PodMessage =
  | { readonly type: 'pod/Exited'; readonly event: RuntimeEvent & { readonly type: 'exited' } }
  | { readonly type: 'pod/Paused'; readonly event: RuntimeEvent & { readonly type: 'paused' } }
  /**
   * The pod is not wanted any more. `isReported`: false when its row has gone or ended without us. `graceMs`: how long its containers
   * may take this time; absent: as long as always. `why`: its node ends it by itself, without waiting for clients. Absent: the row says it.
   */
  | {
      readonly type: 'pod/Stop'
      readonly isReported: boolean
      readonly graceMs?: number
      readonly why?: string
    }
  /** The engine answers again. */
  | { readonly type: 'pod/EngineBack' }
  /** A config may be new. */
  | { readonly type: 'pod/ObjectsChanged' }
  /** A client has changed its workload. */
  | { readonly type: 'pod/WorkloadChanged' }
  /** Compare with what the runtime really has; now and then, and when events may have been lost. */
  | { readonly type: 'pod/Audit' }
  | ContainerEvent
  | PrivateMessage

type PrivateMessage =
  | { readonly type: 'pod/Found'; readonly found: readonly ContainerState[] }
  | { readonly type: 'pod/FindFailed'; readonly thrown: unknown }
  | { readonly type: 'pod/FindAgain' }
  | {
      readonly type: 'pod/Audited'
      readonly asked: ReadonlyMap<string, string | null>
      readonly isAfterOutage: boolean
      readonly found: readonly ContainerState[]
    }
  | { readonly type: 'pod/AuditFailed' }
  /** Its clients have been served, or had their time. */
  | { readonly type: 'pod/TrafficEnded' }
  /** It has run for as long as it may. */
  | { readonly type: 'pod/Overdue'; readonly deadlineMs: number }
  | ShutdownMessage

export type ShutdownMessage =
  /** What its containers shared is gone. */
  | { readonly type: 'pod/Closed' }
  | { readonly type: 'pod/CloseFailed'; readonly thrown: unknown }
  | { readonly type: 'pod/CloseAgain'; readonly turn: number }
