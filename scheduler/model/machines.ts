/** Machines that the cluster asks for, and gives back. Its operator has a program that adds and removes them. */
import type { NodeId } from './node.ts'

/** Both get the same JSON. The command runs on the leader. */
export type MachineHook =
  | { readonly type: 'webhook'; readonly url: string }
  /** An absolute path. */
  | { readonly type: 'command'; readonly program: string }

export type MachineSettings = {
  readonly hook: MachineHook
  /** Limits for the number of nodes that are alive. */
  readonly min: number
  readonly max: number
  /** How long a machine must have been unnecessary before it is given back. Absent: IDLE_MS_DEFAULT. */
  readonly idleMs?: number
  /** After a request for machines, none is given back for this time. Absent: COOL_DOWN_MS_DEFAULT. */
  readonly coolDownMs?: number
  /** A machine that has not joined by then is asked for again. Absent: START_MS_DEFAULT. */
  readonly startMs?: number
}

/** One call of the hook, or several for a machine that goes on running. */
export type MachineRequest = {
  readonly id: string
  readonly action: 'add' | 'remove'
  readonly count: number
  /** A sentence. */
  readonly reason: string
  readonly atMs: number
  /** To add: the last entry before it. Nodes that join later may be those machines. */
  readonly afterIndex?: number
  /** The node label `region` that the pods want. Absent: any. */
  readonly region?: string
  /** The one to remove. */
  readonly node?: NodeId
  /** When the hook was called last. Absent: not yet, because the node still has pods. */
  readonly calledAtMs?: number
  /** When the hook has done what that call asked for. Absent: it has not, or its leader has ended. */
  readonly answeredAtMs?: number
  /** Calls that have failed, or had no effect. Absent: 0. */
  readonly failures?: number
  /** Absent: machines are still to come or go. */
  readonly endedAtMs?: number
  /** Why the last call had no effect. Absent: it had, or there is no answer yet. */
  readonly problem?: string
}

export type Machines = {
  readonly settings: MachineSettings
  /** Oldest first, at most REQUESTS_MAX. */
  readonly requests: readonly MachineRequest[]
}
