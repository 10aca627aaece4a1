/**
 * Handles termination notices, such as spot interruptions. Runs on the leader, and declares a node dead at its
 * announced termination time (`vanishes`), without waiting for failure detection.
 */
import { isPastNotice, type Node, type State, versionOfRows } from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import { pipeEnd } from '../actor/pipe-end.ts'
import type { Consensus } from '../consensus/consensus.ts'

export type TerminationDeps = { readonly consensus: Pick<Consensus, 'state' | 'submit' | 'subscribe'> }

export type TerminationMessage =
  | { readonly type: 'termination/Check' }
  | { readonly type: 'termination/Submitted'; readonly id: string }

/** The poll interval while any node has a termination notice. */
const CHECK_MS = 500
const SUBMIT_TIMEOUT_MS = 5_000

const terminatingNodes = ({ nodes }: State): readonly Node[] =>
  [...nodes.values()].filter(({ state, vanishes }) => state === 'alive' && vanishes !== undefined)

export const terminationActor = ({ consensus }: TerminationDeps): Behavior<TerminationMessage> => {
  const submitting = new Set<string>()
  let isChecking = false
  let nodesVersion = -1
  let unsubscribe = (): void => undefined

  const check = (ctx: ActorContext<TerminationMessage>): void => {
    const atMs = ctx.wallMs()
    const terminating = terminatingNodes(consensus.state())
    isChecking = terminating.length > 0
    if (isChecking) ctx.after(CHECK_MS, { type: 'termination/Check' })
    for (const node of terminating) {
      const { id } = node
      if (!isPastNotice(node, atMs) || submitting.has(id)) continue
      submitting.add(id)
      const reason = 'its termination time has passed'
      const work = consensus.submit(
        { type: 'node/Verdict', atMs, id, state: 'dead', reason },
        { timeoutMs: SUBMIT_TIMEOUT_MS },
      )
      pipeEnd(ctx, work, { type: 'termination/Submitted', id }, 'failed to commit node state', { id })
    }
  }

  return {
    start(ctx) {
      unsubscribe = consensus.subscribe(({ state }) => {
        const version = versionOfRows(state.nodes)
        if (isChecking || version === nodesVersion) return
        nodesVersion = version
        isChecking = terminatingNodes(state).length > 0
        if (isChecking) ctx.self.send({ type: 'termination/Check' })
      })
      check(ctx)
    },
    stop: () => unsubscribe(),
    receive(message, ctx) {
      switch (message.type) {
        case 'termination/Check':
          return check(ctx)
        case 'termination/Submitted':
          return void submitting.delete(message.id)
      }
    },
  }
}
