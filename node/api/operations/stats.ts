/**
 * The current resource usage of nodes and containers. Results are cached, so each node is queried at most once a
 * second, however many clients watch.
 */
import { isEnded, type Node, type NodeId, type Pod, type State } from '../../../scheduler/index.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { ContainerUse, MachineUse, NodeUse } from '../../peers/stats-message.ts'
import { isOwn } from '../requests/access.ts'
import { CLUSTER_VIEWER, type OperationDeps, operation, VIEWER } from './operation.ts'

const CACHE_MS = 1_000
/** A node that takes longer is omitted from this result. */
const TIMEOUT_MS = 4_000
/** Negative caching: a node that failed is not queried again for this long, so that requests do not wait for it. */
const ERROR_CACHE_MS = 10_000
const CONCURRENCY = 64

/** Why a node's stats are missing. */
type Missing = { readonly error: string }
type Result = NodeUse | Missing

export type PodUse = {
  readonly pod: Pod
  /** `use` is null if the pod's node does not know the container or is unreachable. */
  readonly containers: readonly { readonly name: string; readonly use: ContainerUse | null }[]
}

export type NodeStats = {
  readonly node: Node
  readonly machine: MachineUse | null
  readonly error: string | null
}

export const statsOperations = (deps: OperationDeps) => {
  const { gateway, clock, peers, node: self, stats } = deps
  const cache = new Map<NodeId, { untilMs: number; readonly result: Promise<Result> }>()

  const fetchStats = async (node: Node): Promise<Result> => {
    const timeout = new AbortController()
    const cancel = clock.after(TIMEOUT_MS, () => timeout.abort())
    try {
      return node.id === self.id ? await stats() : await peers.stats(node, timeout.signal)
    } catch (thrown) {
      return {
        error: timeout.signal.aborted ? `no response within ${TIMEOUT_MS / 1_000} s` : messageOf(thrown),
      }
    } finally {
      cancel()
    }
  }

  const fetchCached = (node: Node): Promise<Result> => {
    const nowMs = clock.monotonicMs()
    const known = cache.get(node.id)
    if (known !== undefined && nowMs < known.untilMs) return known.result
    const result = fetchStats(node)
    const entry = { untilMs: nowMs + CACHE_MS, result }
    cache.set(node.id, entry)
    void result.then(found => {
      if ('error' in found) entry.untilMs = clock.monotonicMs() + ERROR_CACHE_MS
    })
    return result
  }

  const read = async (state: State, nodes: readonly Node[]): Promise<ReadonlyMap<NodeId, Result>> => {
    for (const id of cache.keys()) if (!state.nodes.has(id)) cache.delete(id)
    const found = new Map<NodeId, Result>()
    const waiting = [...nodes]
    const work = async (): Promise<void> => {
      for (let node = waiting.pop(); node !== undefined; node = waiting.pop())
        found.set(node.id, await fetchCached(node))
    }
    await Promise.all(Array.from({ length: CONCURRENCY }, work))
    return found
  }

  return {
    /** Returns the stats of the running pods that match `isSelected` and that the caller may see. */
    pods: operation('read stats', VIEWER, async ({ caller }, isSelected: (pod: Pod) => boolean) => {
      const state = gateway.state()
      const pods = [...state.pods.values()].filter(
        pod => !isEnded(pod.state) && isSelected(pod) && isOwn(pod.workload, caller),
      )
      const ids = new Set(pods.map(pod => pod.node))
      const results = await read(
        state,
        [...state.nodes.values()].filter(({ id }) => ids.has(id)),
      )
      return pods.map(pod => {
        const result = results.get(pod.node)
        const uses = result !== undefined && 'containers' in result ? result.containers : []
        const useOf = (name: string) => uses.find(use => use.pod === pod.id && use.container === name) ?? null
        const running = pod.containers.filter(({ state: now }) => now === 'running')
        return { pod, containers: running.map(({ name }) => ({ name, use: useOf(name) })) }
      })
    }),
    nodes: operation('read stats of nodes', CLUSTER_VIEWER, async (): Promise<readonly NodeStats[]> => {
      const state = gateway.state()
      const nodes = [...state.nodes.values()].filter(node => node.state !== 'left')
      const results = await read(
        state,
        nodes.filter(node => node.state !== 'dead'),
      )
      return nodes.map(node => {
        const result = results.get(node.id) ?? { error: 'it is dead' }
        return 'machine' in result
          ? { node, machine: result.machine, error: null }
          : { node, machine: null, error: result.error }
      })
    }),
  }
}
