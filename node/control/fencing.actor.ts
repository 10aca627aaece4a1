/**
 * On the leader: counts how long each node without contact has been silent, and writes it to the log as far as pods wait for it. Their
 * leases run out meanwhile (`scheduler/rules/pods/lease.ts`).
 */
import { type Node, nextSilenceMs, podsOfNode, type State, versionOfRows } from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import { pipeEnd } from '../actor/pipe-end.ts'
import type { Consensus } from '../consensus/consensus.ts'

export type SilenceDeps = { readonly consensus: Pick<Consensus, 'state' | 'submit' | 'subscribe'> }

export type SilenceMessage =
  | { readonly type: 'silence/NodesChanged' }
  | { readonly type: 'silence/Check' }
  | { readonly type: 'silence/Submitted'; readonly id: string }

/** While a node has no contact. A changed workload may make its pods wait. */
const CHECK_MS = 5_000
/** What a change of the leader may cost in a long wait. */
const SAVE_MS = 60_000
const SUBMIT_TIMEOUT_MS = 5_000

/** Since when this leader knows that the node has no contact, and the silence that was written down by then. */
type Silence = { readonly changedAtMs: number; readonly sinceMs: number; readonly savedMs: number }

export const silenceActor = ({ consensus }: SilenceDeps): Behavior<SilenceMessage> => {
  let silences: ReadonlyMap<string, Silence> = new Map()
  const submitting = new Set<string>()
  let nodesVersion = -1
  let unsubscribe = (): void => undefined
  let cancelCheck = (): void => undefined

  /** The node may have had contact until it was declared dead, so this leader counts from when it has applied that. */
  const observe = ({ nodes }: State, nowMs: number): void => {
    const next = new Map<string, Silence>()
    for (const { id, state, stateChangedAtMs: changedAtMs, silentMs: savedMs = 0 } of nodes.values()) {
      if (state === 'alive') continue
      const known = silences.get(id)
      next.set(id, known?.changedAtMs === changedAtMs ? known : { changedAtMs, sinceMs: nowMs, savedMs })
    }
    silences = next
  }

  const save = (node: Node, silentMs: number, ctx: ActorContext<SilenceMessage>): void => {
    const { id, name, stateChangedAtMs: sinceMs } = node
    submitting.add(id)
    ctx.log.info('node without contact', { id, name, silentMs })
    const command = { type: 'node/Fence', atMs: ctx.wallMs(), id, sinceMs, silentMs } as const
    const work = consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
    pipeEnd(ctx, work, { type: 'silence/Submitted', id }, 'silence of a node not written', { id })
  }

  const check = (ctx: ActorContext<SilenceMessage>): void => {
    const state = consensus.state()
    const nowMs = ctx.monotonicMs()
    observe(state, nowMs)
    let delayMs = CHECK_MS
    for (const [id, { sinceMs, savedMs }] of silences) {
      const node = state.nodes.get(id as Node['id'])!
      const neededMs = nextSilenceMs(state, node, podsOfNode(state, node.id))
      if (neededMs === null || submitting.has(id)) continue
      const silentMs = Math.floor(savedMs + nowMs - sinceMs)
      const dueMs = Math.min(neededMs, (node.silentMs ?? 0) + SAVE_MS)
      if (silentMs >= dueMs) save(node, silentMs, ctx)
      else delayMs = Math.min(delayMs, dueMs - silentMs)
    }
    cancelCheck()
    if (silences.size > 0) cancelCheck = ctx.after(delayMs, { type: 'silence/Check' })
  }

  return {
    start(ctx) {
      unsubscribe = consensus.subscribe(({ state }) => {
        const version = versionOfRows(state.nodes)
        if (version === nodesVersion) return
        nodesVersion = version
        ctx.self.send({ type: 'silence/NodesChanged' })
      })
      check(ctx)
    },
    stop: () => unsubscribe(),
    receive(message, ctx) {
      if (message.type === 'silence/Submitted') submitting.delete(message.id)
      else check(ctx)
    },
  }
}
