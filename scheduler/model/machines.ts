/**
 * Cluster autoscaler settings and requests. The cluster calls a hook, supplied by the operator, that adds and removes
 * machines.
 */
import type { NodeId } from './node.ts'

/** A webhook or a command. Both receive the same JSON request. A command runs on the leader. */
export type MachineHook =
  | { readonly type: 'webhook'; readonly url: string }
  /** `program` is an absolute path. */
  | { readonly type: 'command'; readonly program: string }

export type MachineSettings = {
  readonly hook: MachineHook
  /** The minimum and maximum number of live nodes. */
  readonly min: number
  readonly max: number
  /** How long a machine must be unneeded before it is removed. Defaults to IDLE_MS_DEFAULT. */
  readonly idleMs?: number
  /** How long scale-down is suspended after a scale-up request. Defaults to COOL_DOWN_MS_DEFAULT. */
  readonly coolDownMs?: number
  /** How long a requested machine may take to join before it is requested again. Defaults to START_MS_DEFAULT. */
  readonly startMs?: number
}

/**
 * One scale-up or scale-down request, written by the leader. The hook is called once, or again if a machine to be
 * removed keeps running.
 */
export type MachineRequest = {
  readonly id: string
  readonly action: 'add' | 'remove'
  readonly count: number
  /** Why the request was made, as a message for users. */
  readonly reason: string
  readonly atMs: number
  /** For `add`: the log index before the request. Nodes that join after this index may be the requested machines. */
  readonly afterIndex?: number
  /** The `region` node label that the pending pods require. Absent if any region will do. */
  readonly region?: string
  /** For `remove`: the node to remove. */
  readonly node?: NodeId
  /** When the hook was last called. Absent before the first call, while the node still has pods. */
  readonly calledAtMs?: number
  /**
   * When the last call of the hook succeeded. Absent if it has not, or if the leader that made the call stopped first.
   */
  readonly answeredAtMs?: number
  /** The number of calls that failed or had no effect. Defaults to 0. */
  readonly failures?: number
  /** When the request was closed. Absent while machines have yet to join or leave. */
  readonly endedAtMs?: number
  /** Why the last call had no effect. Absent if the call worked or has not returned yet. */
  readonly problem?: string
}

export type Machines = {
  readonly settings: MachineSettings
  /** The recent requests, oldest first. At most REQUESTS_MAX. */
  readonly requests: readonly MachineRequest[]
}
