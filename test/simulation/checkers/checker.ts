/** The interface of checkers. A checker watches the whole cluster and reports violations of one global property. */
import type { LogWrite } from '../../../node/consensus/storage.ts'
import type { Entry, Message } from '../../../raft/index.ts'
import type { Command, Outcome, State } from '../../../scheduler/index.ts'
import type { Operation } from '../../harness/operation.ts'
import type { Committed } from '../history.ts'
import type { Machine } from '../world/machine.ts'
import type { View } from './view.ts'

/** A machine's replica after a batch of entries, or after a start from its disk. */
export type Replica = {
  readonly machine: Machine
  readonly life: number
  readonly state: State
  /** The entries of the batch that are on disk: all of them, unless a snapshot has replaced them. */
  readonly entries: readonly Entry[]
}

/** A granted vote that a machine has sent. The vote must be durable by then. */
export type Promised = {
  readonly machine: Machine
  readonly to: string
  readonly term: number
}

export type Acknowledged = {
  /** The machine that responded. `stateIndex` is the index of its replica at that time. */
  readonly machine: Machine
  readonly stateIndex: number
  readonly requestId: string
  readonly command: Command
  readonly outcome: Outcome
  readonly atMs: number
}

/** A Raft message at the moment it is sent. */
export type Sent = {
  readonly machine: Machine
  readonly to: string
  readonly message: Message
  readonly atMs: number
}

/** An event that a Raft core has logged, such as `leaderChanged`. */
export type Noted = {
  readonly machine: Machine
  readonly type: string
  readonly fields: Readonly<Record<string, unknown>>
}

/** A read index that was granted for a linearizable read. */
export type ReadPoint = {
  readonly machine: Machine
  readonly index: number
  /** The index of the last write acknowledged before the read began. */
  readonly coveredIndex: number
  /** The index of the machine's own state. */
  readonly stateIndex: number
}

export type Checker = {
  readonly name: string
  /** Called before the first event. */
  begin?(world: View): void
  sent?(sent: Sent): void
  noted?(noted: Noted): void
  /** Called when a disk starts these writes, in this order. */
  writing?(group: { readonly machine: Machine; readonly writes: readonly LogWrite[] }): void
  /** Called when the machine's daemon starts or restarts. */
  restarted?(machine: Machine): void
  elected?(machine: Machine, term: number): void
  voted?(promised: Promised): void
  /** Called when a node confirms to a leader that it has all entries up to `match`. */
  received?(receipt: { readonly machine: Machine; readonly match: number }): void
  /** Called once for each committed entry, in order. */
  committed?(committed: Committed): void
  applied?(replica: Replica): void
  acknowledged?(write: Acknowledged): void
  read?(read: ReadPoint): void
  /** Called when a client has finished or abandoned an operation on a register. */
  operated?(operation: Operation): void
  /** Called when an actor of a daemon crashes. */
  crashed?(machine: Machine, what: string): void
  /** Called at the end of the run, when the faults are over and the cluster should be in its desired state. */
  atEnd?(world: View): void
}

/** Creates a checker. Calling `fail` ends the run, and only the first failure is reported. */
export type Check = (fail: (what: string) => void) => Checker
