/**
 * A stopping node has that written to the log, so that its pods are kept for it (`scheduler/rules/pods/stopped-node.ts`). Its own disk is not needed.
 * Nothing is kept if its pods end too. If the write fails, the stop looks like a death.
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

/** Covers an election, which takes a second. */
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

/** There are other nodes. Stopping nodes count, because they may return sooner. */
const isUseful = (state: State, id: NodeId): boolean =>
  state.nodes.get(id)?.state === 'alive' &&
  [...state.nodes.values()].some(node => node.id !== id && node.state === 'alive')
