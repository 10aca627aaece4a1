/** What backups and restores of volumes need from the rest of the node. */
import type { NodeId } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import type { Consensus } from '../../consensus/consensus.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import type { VolumeFiles } from '../../volumes/files/volume-files.ts'
import type { Targets } from '../targets/repository.ts'
import type { Journal } from './journal.ts'

export type JobDeps = {
  readonly self: NodeId
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'barrier' | 'subscribe'>
  readonly runtime: Pick<Runtime, 'exec'>
  readonly targets: Pick<Targets, 'find' | 'openForReading' | 'openForWriting' | 'openForChanging'>
  /** Throws if this node cannot reach the files of its volumes. */
  files(): Promise<Pick<VolumeFiles, 'capture' | 'discardCaptures' | 'side' | 'flushSide' | 'removeSide'>>
  /** Throws unless this node has the current files of the volumes, by a linearizable read. */
  checkSource(names: readonly string[]): Promise<unknown>
  readonly journal: Journal
  /** Aborts when the daemon stops. */
  readonly stopped: AbortSignal
  readonly clock: Clock
  randomId(): string
  readonly log: Log
}

export const SUBMIT_TIMEOUT_MS = 30_000
