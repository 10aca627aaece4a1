/** Ends a node's membership: either the node leaves gracefully, or the cluster has removed it. */
import { type Author, departedOf, type NodeId } from '../../scheduler/index.ts'
import { endContainers } from '../agent/end-containers.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import type { Log } from '../diagnostics/log.ts'
import type { Runtime } from '../runtime/runtime.ts'
import { moveAway, submitted } from './move-away.ts'

export type LeavingDeps = {
  readonly id: NodeId
  readonly consensus: Pick<Consensus, 'state' | 'status' | 'submit' | 'subscribe' | 'transferLeadership'>
  readonly runtime: Pick<Runtime, 'list' | 'stop' | 'openPods' | 'closePod'>
  readonly clock: Clock
  readonly log: Log
  readonly stopGraceMs: number
  /** Gossips to the other members that this node is leaving. */
  readonly announceLeave: () => void
  /** Stops the agent, so that it starts no more containers. */
  readonly stopAgent: () => void
  /** Called with the reason when the node must shut down. */
  readonly onFatal: (reason: string) => void
}

export type Leaving = {
  /** Drains the node, transfers leadership, and leaves the cluster. The caller stops the daemon afterwards. */
  leave(by: Author): Promise<void>
  /** Handles removal from the cluster: stops the node's containers, then calls `onFatal`. Idempotent. */
  removed(): void
  /** Transfers Raft leadership, if this node is the leader and another voter is running. */
  handOver(): Promise<void>
  /** Called at shutdown. A later removal is ignored. */
  stop(): void
}

const SUBMIT_TIMEOUT_MS = 10_000
const HANDOVER_TIMEOUT_MS = 2_000
const REMOVED =
  'this node is no longer a member of its cluster, and has stopped its pods; to join again, move its data directory away and start it with a join token'

export const createLeaving = (deps: LeavingDeps): Leaving => {
  const { id, consensus, clock, log } = deps
  let isLeaving = false
  let isRemoved = false
  let isStopped = false

  const removed = (): void => {
    if (isLeaving || isRemoved || isStopped) return
    isRemoved = true
    log.error('this node is no longer a member of its cluster: stopping its pods', {})
    deps.stopAgent()
    void endContainers(deps.runtime, { graceMs: deps.stopGraceMs, log }).then(() => deps.onFatal(REMOVED))
  }

  const handOver = async (): Promise<void> => {
    const { role, voters } = consensus.status()
    const { nodes } = consensus.state()
    const hasTransferee = voters.some(voter => {
      const node = nodes.get(voter as NodeId)
      return voter !== id && node?.state === 'alive' && node.stopped === undefined && !node.stalled
    })
    if (role !== 'leader' || !hasTransferee) return
    await consensus
      .transferLeadership({ timeoutMs: HANDOVER_TIMEOUT_MS })
      .catch((thrown: unknown) => log.warn('leadership transfer failed', { error: String(thrown) }))
  }

  return {
    async leave(by) {
      await moveAway({ id, consensus, clock, by })
      await handOver()
      isLeaving = true
      const command = { type: 'node/Leave', atMs: clock.wallMs(), id } as const
      await submitted(consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS, by })).catch(thrown => {
        isLeaving = false
        if (departedOf(consensus.state(), id) !== null) removed()
        throw thrown
      })
      deps.announceLeave()
    },
    removed,
    handOver,
    stop() {
      isStopped = true
    },
  }
}
