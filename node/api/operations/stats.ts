/** What nodes and containers use now. Each node is asked once a second at most, however many watch. */
import { isEnded, type Node, type NodeId, type Pod, type State } from '../../../scheduler/index.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { ContainerUse, MachineUse, NodeUse } from '../../peers/stats-message.ts'
import { isOwn } from '../requests/access.ts'
import { CLUSTER_VIEWER, type OperationDeps, operation, VIEWER } from './operation.ts'

const FRESH_MS = 1_000
/** A node that answers later is left out this time. */
const ANSWER_MS_MAX = 4_000
/** Until it is asked again. Meanwhile nobody waits for it. */
const MISSING_MS = 10_000
const ASKED_AT_ONCE = 64

/** Why there are no figures. */
type Missing = { readonly error: string }
type Answer = NodeUse | Missing

export type PodUse = {
  readonly pod: Pod
  /** Null: its node does not know the container now, or does not answer. */
  readonly containers: readonly { readonly name: string; readonly use: ContainerUse | null }[]
}

export type NodeStats = {
  readonly node: Node
  readonly machine: MachineUse | null
  readonly error: string | null
}

export const statsOperations = (deps: OperationDeps) => {
  const { gateway, clock, peers, node: self, stats } = deps
  const answers = new Map<NodeId, { untilMs: number; readonly answer: Promise<Answer> }>()

  const ask = async (node: Node): Promise<Answer> => {
    const late = new AbortController()
    const cancel = clock.after(ANSWER_MS_MAX, () => late.abort())
    try {
      return node.id === self.id ? await stats() : await peers.stats(node, late.signal)
    } catch (thrown) {
      return {
        error: late.signal.aborted ? `no answer within ${ANSWER_MS_MAX / 1_000} s` : messageOf(thrown),
      }
    } finally {
      cancel()
    }
  }

  const answerOf = (node: Node): Promise<Answer> => {
    const nowMs = clock.monotonicMs()
    const known = answers.get(node.id)
    if (known !== undefined && nowMs < known.untilMs) return known.answer
    const answer = ask(node)
    const entry = { untilMs: nowMs + FRESH_MS, answer }
    answers.set(node.id, entry)
    void answer.then(found => {
      if ('error' in found) entry.untilMs = clock.monotonicMs() + MISSING_MS
    })
    return answer
  }

  const read = async (state: State, nodes: readonly Node[]): Promise<ReadonlyMap<NodeId, Answer>> => {
    for (const id of answers.keys()) if (!state.nodes.has(id)) answers.delete(id)
    const found = new Map<NodeId, Answer>()
    const waiting = [...nodes]
    const work = async (): Promise<void> => {
      for (let node = waiting.pop(); node !== undefined; node = waiting.pop())
        found.set(node.id, await answerOf(node))
    }
    await Promise.all(Array.from({ length: ASKED_AT_ONCE }, work))
    return found
  }

  return {
    /** Of the pods that run now and are meant, those that the caller may see. */
    pods: operation('read stats', VIEWER, async ({ caller }, isMeant: (pod: Pod) => boolean) => {
      const state = gateway.state()
      const pods = [...state.pods.values()].filter(
        pod => !isEnded(pod.state) && isMeant(pod) && isOwn(pod.workload, caller),
      )
      const ids = new Set(pods.map(pod => pod.node))
      const answered = await read(
        state,
        [...state.nodes.values()].filter(({ id }) => ids.has(id)),
      )
      return pods.map(pod => {
        const answer = answered.get(pod.node)
        const uses = answer !== undefined && 'containers' in answer ? answer.containers : []
        const useOf = (name: string) => uses.find(use => use.pod === pod.id && use.container === name) ?? null
        const running = pod.containers.filter(({ state: now }) => now === 'running')
        return { pod, containers: running.map(({ name }) => ({ name, use: useOf(name) })) }
      })
    }),
    nodes: operation('read stats of nodes', CLUSTER_VIEWER, async (): Promise<readonly NodeStats[]> => {
      const state = gateway.state()
      const nodes = [...state.nodes.values()].filter(node => node.state !== 'left')
      const answered = await read(
        state,
        nodes.filter(node => node.state !== 'dead'),
      )
      return nodes.map(node => {
        const answer = answered.get(node.id) ?? { error: 'it is dead' }
        return 'machine' in answer
          ? { node, machine: answer.machine, error: null }
          : { node, machine: null, error: answer.error }
      })
    }),
  }
}
