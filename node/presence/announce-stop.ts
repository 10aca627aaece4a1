/**
 * Records a graceful stop in the Raft log, so that the cluster does not reschedule the node's pods during a restart
 * (`scheduler/rules/pods/stopped-node.ts`). The write does not need the node's own disk. The pods get no grace period
 * if they exit with the daemon. If the write fails, the cluster treats the stop as a node failure.
 */
import { KEEP_PODS_MS, type NodeId, type State } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'

export type StopNotice = {
  readonly id: NodeId
  readonly consensus: Pick<Consensus, 'state' | 'announce'>
  readonly doPodsEnd: () => Promise<boolean>
  readonly clock: Clock
  readonly log: Log
}

/** Long enough for a leader election, which takes a second. */
const TIMEOUT_MS = 2_000

export const announceStop = async (notice: StopNotice): Promise<void> => {
  const { id, consensus, doPodsEnd, clock, log } = notice
  if (!isUseful(consensus.state(), id)) return
  const keepPodsMs = (await doPodsEnd()) ? 0 : KEEP_PODS_MS
  try {
    await consensus.announce(
      { type: 'node/Stop', atMs: clock.wallMs(), id, keepPodsMs },
      { timeoutMs: TIMEOUT_MS },
    )
  } catch (thrown) {
    log.warn('stop not announced: the cluster will move the pods of this node', {
      error: messageOf(thrown),
    })
  }
}

/**
 * Whether this node and at least one other are alive. Nodes that are stopping count too, because they may come back
 * before this one.
 */
const isUseful = (state: State, id: NodeId): boolean =>
  state.nodes.get(id)?.state === 'alive' &&
  [...state.nodes.values()].some(node => node.id !== id && node.state === 'alive')
