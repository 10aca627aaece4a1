/** How a node stops being a member: it leaves, or the cluster removes it. */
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
  /** Tells the other members by gossip that this node leaves. */
  readonly announceLeave: () => void
  /** Ends the agent, so that it starts no more containers. */
  readonly stopAgent: () => void
  /** The node cannot go on, and why. */
  readonly onFatal: (reason: string) => void
}

export type Leaving = {
  /** Moves the pods away, hands leadership over and leaves. The caller stops the node afterwards. */
  leave(by: Author): Promise<void>
  /** The cluster has removed this node: ends its containers and asks to be stopped. Idempotent. */
  removed(): void
  /** Gives leadership to another voter, where this node leads and one is running. */
  handOver(): Promise<void>
  /** The node stops: a removal is no longer handled. */
  stop(): void
}

const SUBMIT_TIMEOUT_MS = 10_000
const HANDOVER_TIMEOUT_MS = 2_000
const REMOVED =
  'this node is no longer a member of its cluster, and has ended its pods; to join again, move its data directory away and start it with a join token'

export const createLeaving = (deps: LeavingDeps): Leaving => {
  const { id, consensus, clock, log } = deps
  let isLeaving = false
  let isRemoved = false
  let isStopped = false

  const removed = (): void => {
    if (isLeaving || isRemoved || isStopped) return
    isRemoved = true
    log.error('this node is no longer a member of its cluster: its pods are ended', {})
    deps.stopAgent()
    void endContainers(deps.runtime, { graceMs: deps.stopGraceMs, log }).then(() => deps.onFatal(REMOVED))
  }

  const handOver = async (): Promise<void> => {
    const { role, voters } = consensus.status()
    const { nodes } = consensus.state()
    const hasTransferee = voters.some(voter => {
      const node = nodes.get(voter as NodeId)
      return voter !== id && node?.state === 'alive' && node.stopped === undefined
    })
    if (role !== 'leader' || !hasTransferee) return
    await consensus
      .transferLeadership({ timeoutMs: HANDOVER_TIMEOUT_MS })
      .catch((thrown: unknown) => log.warn('leadership not handed over', { error: String(thrown) }))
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
