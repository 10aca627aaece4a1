/** What the recovery loop and its tasks need from the node. */
import type { NodeId } from '../../../scheduler/index.ts'
import type { LocalNode } from '../../api/deps.ts'
import type { Targets } from '../../backups/targets/repository.ts'
import type { RecordDeps } from '../../backups/targets/vault-keys.ts'
import type { Consensus } from '../../consensus/consensus.ts'
import type { Log } from '../../diagnostics/log.ts'

export type RecoveryParts = RecordDeps & {
  readonly self: NodeId
  readonly node: Pick<LocalNode, 'name' | 'version'>
  readonly dataDirectory: string
  readonly consensus: Pick<Consensus, 'status' | 'barrier' | 'subscribe'>
  targets(): Promise<Targets>
  /** Restores the newest backup of a volume onto this node, although the volume's node has left. */
  restoreLatest(volume: string, signal: AbortSignal): Promise<unknown>
  readonly log: Log
  readonly stopped: AbortSignal
}

/** A task runs when it is listed, unless one with the same key is running or has just failed. */
export type Task = {
  readonly key: string
  /** Tasks of one lane run one at a time. */
  readonly lane: string
  run(): Promise<void>
}
