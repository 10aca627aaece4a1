/**
 * Runs on the leader. Automatically drains a node that has been unhealthy for a while, and activates it when it has
 * recovered (`health/auto-drain.ts` has the rules). Also
 * copies the nodes' disk problems (full or failed) from gossip to the Raft log.
 */
import type { Member } from '../../gossip/index.ts'
import {
  type Command,
  type DiskProblem,
  findDrainBlocker,
  isDrainOverridden,
  type NodeId,
  protocolLevel,
  type State,
} from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import { pipeEnd } from '../actor/pipe-end.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { diskProblemOf } from '../membership/metadata/disk-latency.ts'
import { AutoDrain, AutoReturn, type NodeCondition } from './health/auto-drain.ts'
import { scoreAllNodes } from './health/cluster-health.ts'

export type AutoDrainDeps = {
  readonly consensus: Pick<Consensus, 'state' | 'status' | 'submit'>
  readonly members: () => readonly Member[]
}

export type AutoDrainMessage =
  | { readonly type: 'autoDrain/Check' }
  | { readonly type: 'autoDrain/Written'; readonly key: string }

const CHECK_MS = 5_000
const SUBMIT_TIMEOUT_MS = 5_000

export const autoDrainActor = ({ consensus, members }: AutoDrainDeps): Behavior<AutoDrainMessage> => {
  const autoDrain = new AutoDrain()
  const autoReturn = new AutoReturn()
  /** Keys of the commands in flight: at most one drain, one activation, and one disk report per node. */
  const writing = new Set<string>()

  const write = (key: string, command: Command, ctx: ActorContext<AutoDrainMessage>): void => {
    writing.add(key)
    const work = consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
    pipeEnd(ctx, work, { type: 'autoDrain/Written', key }, 'not written', { key })
  }

  const checkDisks = (state: State, ctx: ActorContext<AutoDrainMessage>): void => {
    for (const { id, problem } of diskChanges(state, members())) {
      const key = `disk ${id}`
      if (!writing.has(key)) write(key, { type: 'node/SetDisk', atMs: ctx.wallMs(), id, problem }, ctx)
    }
  }

  const checkHealth = (state: State, ctx: ActorContext<AutoDrainMessage>): void => {
    if (writing.has('drain')) return
    const atMs = ctx.wallMs()
    const conditions = listConditions(state, members(), atMs)
    // Older members would take the activation for an operator's, which also ends an operator's drain.
    const mayReturn = !writing.has('activate') && protocolLevel(state) >= 5
    const recovered = mayReturn ? autoReturn.check(conditions, ctx.monotonicMs()) : null
    if (recovered !== null)
      write('activate', { type: 'node/Activate', atMs, id: recovered as NodeId, recovered: true }, ctx)
    const drain = autoDrain.check(conditions, {
      nowMs: ctx.monotonicMs(),
      whyNot: id => findDrainBlocker(state, id as NodeId, atMs),
    })
    if (drain === null) return
    const { id, reason } = drain
    ctx.log.warn('unhealthy node drained', { id, reason })
    write('drain', { type: 'node/Drain', atMs, id: id as NodeId, ailing: reason }, ctx)
  }

  return {
    start(ctx) {
      ctx.after(CHECK_MS, { type: 'autoDrain/Check' })
    },
    receive(message, ctx) {
      switch (message.type) {
        case 'autoDrain/Check':
          ctx.after(CHECK_MS, { type: 'autoDrain/Check' })
          if (consensus.status().role !== 'leader') return
          checkDisks(consensus.state(), ctx)
          return checkHealth(consensus.state(), ctx)
        case 'autoDrain/Written':
          return void writing.delete(message.key)
      }
    },
  }
}

/**
 * Lists the nodes whose gossiped disk problem differs from the replicated state. Skips unreachable nodes, whose
 * metadata is stale.
 */
const diskChanges = (
  { nodes }: State,
  members: readonly Member[],
): readonly { readonly id: NodeId; readonly problem: DiskProblem | null }[] =>
  members.flatMap(member => {
    const node = nodes.get(member.id as NodeId)
    const problem = diskProblemOf(member)
    const hasChanged =
      member.state === 'alive' && node?.state === 'alive' && problem !== (node.diskProblem ?? null)
    return hasChanged ? [{ id: node.id, problem }] : []
  })

const listConditions = (
  state: State,
  members: readonly Member[],
  nowMs: number,
): readonly NodeCondition[] => {
  const known = new Map(members.map(member => [member.id, member]))
  return [...scoreAllNodes(state, known, nowMs)].map(([id, health]) => {
    const node = state.nodes.get(id)!
    return {
      id,
      ...health,
      isAlive: node.state === 'alive' && !node.stalled,
      isDrained: !node.schedulable,
      isAutoDrained: node.ailing !== undefined,
      isOverridden: isDrainOverridden(node, nowMs),
      drainedAgoMs: node.ailedAtMs === undefined ? null : nowMs - node.ailedAtMs,
      podCount: state.podsByNode.get(id)?.size ?? 0,
    }
  })
}
