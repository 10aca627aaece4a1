/**
 * The interface of the pod guard, a watchdog for fencing. It stops pods with an expired lease when the daemon cannot,
 * because it was killed or is frozen. There are two implementations: a separate process, and a fake.
 */
import type { PodKey } from './runtime.ts'

export type GuardedPod = {
  readonly key: PodKey
  /**
   * When the pod's containers get their stop signal, by the guard's clock. The daemon sends the signal itself if it
   * can.
   */
  readonly stopAtMs: number
  /** The containers are killed this long after `stopAtMs`. */
  readonly graceMs: number
  /** Set if the daemon is already stopping the pod. The guard then only kills what remains after the grace period. */
  readonly isEnding?: true
}

export type PodGuard = {
  /** Milliseconds since boot, including suspend. The clock continues across daemon restarts. */
  nowMs(): number
  /**
   * Replaces the set of guarded pods, and resolves when the guard has acknowledged. Rejects if the guard does not
   * respond. The previous deadlines then still apply, and the next call starts a new guard.
   */
  hold(pods: readonly GuardedPod[]): Promise<void>
}

/** Finds a pod's running containers. */
export type FindRunning = (pod: PodKey) => Promise<readonly RunningContainer[]>

export type RunningContainer = {
  /** Stops the container, and resolves when it has exited. A grace period of 0 kills it at once. Idempotent. */
  end(graceMs: number): Promise<void>
}
