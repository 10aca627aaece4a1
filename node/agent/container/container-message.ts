/** What the actor of a container is made with, what is said to it, and what it says to its pod. */
import type { ContainerSpec, RestartPolicy } from '../../../scheduler/index.ts'
import type { ActorRef } from '../../actor/actor.ts'
import type { ContainerKey, ContainerState, Runtime } from '../../runtime/runtime.ts'
import type { ImageCheckPolicy } from '../assignments/image-check.ts'
import type { Prober } from '../prober/prober.ts'
import type { ChecksEvent } from './checks.actor.ts'
import type { ContainerView } from './container-view.ts'
import type { HaltEvent } from './halt.actor.ts'
import type { LaunchDeps, LaunchEvent } from './launch.actor.ts'

/** Told to the pod whenever anything a person could see has changed. */
export type ContainerEvent = { readonly type: 'container/Changed'; readonly view: ContainerView }

export type ContainerDeps = {
  readonly key: ContainerKey
  /** Null when the template is gone: what runs is watched and stopped, but never started or checked. */
  readonly template: {
    readonly assign: LaunchDeps['assign']
    readonly spec: ContainerSpec
    /** It may change. */
    readonly restart: () => RestartPolicy
    /** It may change, too. */
    readonly imagePolicy: () => ImageCheckPolicy
    /** It outlives its pod, as it is: after a refused start only a client tries again. */
    readonly isKept: boolean
  } | null
  readonly runtime: Runtime
  readonly prober: Prober
  readonly owner: ActorRef<ContainerEvent>
  readonly stopGraceMs: number
  /** What the replicated row says from before this program started. */
  readonly before: ContainerView
}

export type ContainerMessage =
  /** Once, first: what the runtime knows of it already, if anything. */
  | { readonly type: 'container/Begin'; readonly found: ContainerState | null }
  /** What the runtime knew at some moment after `asked` (the run that was current then). */
  | {
      readonly type: 'container/Audited'
      readonly asked: string | null
      readonly found: ContainerState | null
    }
  | ContainerExited
  | { readonly type: 'container/Paused'; readonly isPaused: boolean }
  /** Start a new run at once, because the one whose network it shares is a new one. */
  | { readonly type: 'container/Recycle' }
  /** What it waits for may be there: the engine, or a config. */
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
  | { readonly type: 'container/Due'; readonly turn: number }
  | { readonly type: 'container/Settled'; readonly runtimeId: string }
