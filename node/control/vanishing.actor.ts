/** On the leader: declares nodes dead at the time when their machines were to vanish, without waiting for a silence. */
import { hasVanished, type Node, type State, versionOfRows } from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import { pipeEnd } from '../actor/pipe-end.ts'
import type { Consensus } from '../consensus/consensus.ts'

export type VanishingDeps = { readonly consensus: Pick<Consensus, 'state' | 'submit' | 'subscribe'> }

export type VanishingMessage =
  | { readonly type: 'vanishing/Check' }
  | { readonly type: 'vanishing/Submitted'; readonly id: string }

/** While a machine is about to vanish. */
const CHECK_MS = 500
const SUBMIT_TIMEOUT_MS = 5_000

const vanishingNodes = ({ nodes }: State): readonly Node[] =>
  [...nodes.values()].filter(({ state, vanishes }) => state === 'alive' && vanishes !== undefined)

export const vanishingActor = ({ consensus }: VanishingDeps): Behavior<VanishingMessage> => {
  const submitting = new Set<string>()
  let isChecking = false
  let nodesVersion = -1
  let unsubscribe = (): void => undefined

  const check = (ctx: ActorContext<VanishingMessage>): void => {
    const atMs = ctx.wallMs()
    const vanishing = vanishingNodes(consensus.state())
    isChecking = vanishing.length > 0
    if (isChecking) ctx.after(CHECK_MS, { type: 'vanishing/Check' })
    for (const node of vanishing) {
      const { id } = node
      if (!hasVanished(node, atMs) || submitting.has(id)) continue
      submitting.add(id)
      const reason = 'its machine was to be gone by now'
      const work = consensus.submit(
        { type: 'node/Verdict', atMs, id, state: 'dead', reason },
        { timeoutMs: SUBMIT_TIMEOUT_MS },
      )
      pipeEnd(ctx, work, { type: 'vanishing/Submitted', id }, 'node state not written', { id })
    }
  }

  return {
    start(ctx) {
      unsubscribe = consensus.subscribe(({ state }) => {
        const version = versionOfRows(state.nodes)
        if (isChecking || version === nodesVersion) return
        nodesVersion = version
        isChecking = vanishingNodes(state).length > 0
        if (isChecking) ctx.self.send({ type: 'vanishing/Check' })
      })
      check(ctx)
    },
    stop: () => unsubscribe(),
    receive(message, ctx) {
      switch (message.type) {
        case 'vanishing/Check':
          return check(ctx)
        case 'vanishing/Submitted':
          return void submitting.delete(message.id)
      }
    },
  }
}
