/**
 * Fencing by lease expiry. Runs on the leader, times how long each dead or departed node has been unreachable, and
 * commits that duration (`node/Fence`) as long as pods are waiting for it. A pod with a lease is replaced only once the
 * duration shows that its lease has expired (`scheduler/rules/pods/lease.ts`).
 */
import { type Node, nextSilenceMs, podsOfNode, type State, versionOfRows } from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import { pipeEnd } from '../actor/pipe-end.ts'
import type { Consensus } from '../consensus/consensus.ts'

export type FencingDeps = { readonly consensus: Pick<Consensus, 'state' | 'submit' | 'subscribe'> }

export type FencingMessage =
  | { readonly type: 'fencing/NodesChanged' }
  | { readonly type: 'fencing/Check' }
  | { readonly type: 'fencing/Submitted'; readonly id: string }

/** The poll interval while a node is unreachable. A workload update may make its pods start waiting. */
const CHECK_MS = 5_000
/** During a long wait, progress is committed at this interval. It bounds the time that a leader change can lose. */
const SAVE_MS = 60_000
const SUBMIT_TIMEOUT_MS = 5_000

/**
 * `sinceMs` is when this leader learned that the node is unreachable. `savedMs` is the duration that was already
 * committed by then.
 */
type Outage = { readonly changedAtMs: number; readonly sinceMs: number; readonly savedMs: number }

export const fencingActor = ({ consensus }: FencingDeps): Behavior<FencingMessage> => {
  let outages: ReadonlyMap<string, Outage> = new Map()
  const submitting = new Set<string>()
  let nodesVersion = -1
  let unsubscribe = (): void => undefined
  let cancelCheck = (): void => undefined

  /**
   * Starts each node's timer when this leader has applied its death, because the node may have had contact until then.
   */
  const observe = ({ nodes }: State, nowMs: number): void => {
    const next = new Map<string, Outage>()
    for (const { id, state, stateChangedAtMs: changedAtMs, silentMs: savedMs = 0 } of nodes.values()) {
      if (state === 'alive') continue
      const known = outages.get(id)
      next.set(id, known?.changedAtMs === changedAtMs ? known : { changedAtMs, sinceMs: nowMs, savedMs })
    }
    outages = next
  }

  const save = (node: Node, silentMs: number, ctx: ActorContext<FencingMessage>): void => {
    const { id, name, stateChangedAtMs: sinceMs } = node
    submitting.add(id)
    ctx.log.info('node unreachable', { id, name, silentMs })
    const command = { type: 'node/Fence', atMs: ctx.wallMs(), id, sinceMs, silentMs } as const
    const work = consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
    pipeEnd(ctx, work, { type: 'fencing/Submitted', id }, 'failed to commit node fencing', { id })
  }

  const check = (ctx: ActorContext<FencingMessage>): void => {
    const state = consensus.state()
    const nowMs = ctx.monotonicMs()
    observe(state, nowMs)
    let delayMs = CHECK_MS
    for (const [id, { sinceMs, savedMs }] of outages) {
      const node = state.nodes.get(id as Node['id'])!
      const neededMs = nextSilenceMs(state, node, podsOfNode(state, node.id))
      if (neededMs === null || submitting.has(id)) continue
      const silentMs = Math.floor(savedMs + nowMs - sinceMs)
      const dueMs = Math.min(neededMs, (node.silentMs ?? 0) + SAVE_MS)
      if (silentMs >= dueMs) save(node, silentMs, ctx)
      else delayMs = Math.min(delayMs, dueMs - silentMs)
    }
    cancelCheck()
    if (outages.size > 0) cancelCheck = ctx.after(delayMs, { type: 'fencing/Check' })
  }

  return {
    start(ctx) {
      unsubscribe = consensus.subscribe(({ state }) => {
        const version = versionOfRows(state.nodes)
        if (version === nodesVersion) return
        nodesVersion = version
        ctx.self.send({ type: 'fencing/NodesChanged' })
      })
      check(ctx)
    },
    stop: () => unsubscribe(),
    receive(message, ctx) {
      if (message.type === 'fencing/Submitted') submitting.delete(message.id)
      else check(ctx)
    },
  }
}
