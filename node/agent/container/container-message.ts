/**
 * The dependencies of a container actor, the messages that it receives, and the event that it sends to its pod actor.
 */
import type { ContainerSpec, RestartPolicy } from '../../../scheduler/index.ts'
import type { ActorRef } from '../../actor/actor.ts'
import type { ContainerKey, ContainerState, Runtime } from '../../runtime/runtime.ts'
import type { ImageCheckPolicy } from '../assignments/image-check.ts'
import type { Prober } from '../prober/prober.ts'
import type { ChecksEvent } from './checks.actor.ts'
import type { ContainerView } from './container-view.ts'
import type { HaltEvent } from './halt.actor.ts'
import type { LaunchDeps, LaunchEvent } from './launch.actor.ts'

/** Sent to the pod actor whenever the container's visible status changes. */
export type ContainerEvent = { readonly type: 'container/Changed'; readonly view: ContainerView }

export type ContainerDeps = {
  readonly key: ContainerKey
  /**
   * Null if the template is gone. A running container is then still watched and stopped, but never started or probed.
   */
  readonly template: {
    readonly assign: LaunchDeps['assign']
    readonly spec: ContainerSpec
    /** Returns the current restart policy, which may change while the pod runs. */
    readonly restart: () => RestartPolicy
    /** Returns the current settings for the image's health check, which may also change. */
    readonly imagePolicy: () => ImageCheckPolicy
    /**
     * True if the container and its writable layer are not deleted when the pod terminates (`keepContainers`). A failed
     * start of such a container is not retried automatically: an API client must start it again.
     */
    readonly isKept: boolean
  } | null
  readonly runtime: Runtime
  readonly prober: Prober
  readonly owner: ActorRef<ContainerEvent>
  readonly stopGraceMs: number
  /** The status that the replicated state had for this container when the actor was created. */
  readonly before: ContainerView
}

export type ContainerMessage =
  /** The first message, sent once. `found` is the existing container in the runtime, if any. */
  | { readonly type: 'container/Begin'; readonly found: ContainerState | null }
  /** The result of a runtime listing. `runId` is the run that was current when the listing began. */
  | {
      readonly type: 'container/Audited'
      readonly runId: string | null
      readonly found: ContainerState | null
    }
  | ContainerExited
  | { readonly type: 'container/Paused'; readonly isPaused: boolean }
  /** Restart now, because the container whose network namespace this one shares has restarted. */
  | { readonly type: 'container/Recycle' }
  /** Retry now, because the engine or a missing config may have become available. */
  | { readonly type: 'container/TryNow' }
  /** The settings for the image's health check may have changed. */
  | { readonly type: 'container/Recheck' }
  | { readonly type: 'container/Stop'; readonly isRemoved: boolean; readonly graceMs: number }
  | ChecksEvent
  | HaltEvent
  | LaunchEvent
  | PrivateMessage

export type ContainerExited = {
  readonly type: 'container/Exited'
  readonly runtimeId: string
  readonly exitCode: number | null
  readonly outOfMemory: boolean
}

type PrivateMessage =
  | { readonly type: 'container/Due'; readonly epoch: number }
  | { readonly type: 'container/Settled'; readonly runtimeId: string }
