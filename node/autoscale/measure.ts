/** Measures what pods use, on all nodes that run some, for the leader to scale by. */
import {
  isEnded,
  isReady,
  isSettled,
  type Measured,
  type NodeId,
  type Pod,
  type PodUse,
  podsOfWorkload,
  type State,
  type Workload,
} from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { failureOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import type { PeerApi } from '../peers/peer-api.ts'
import type { ContainerUse, NodeUse } from '../peers/stats-message.ts'

const ANSWER_MS_MAX = 4_000

export type MeasureDeps = {
  readonly self: NodeId
  state(): State
  readonly peers: Pick<PeerApi, 'stats'>
  /** Of this node. */
  stats(): Promise<NodeUse>
  ask(url: string, query: string): Promise<number>
  readonly clock: Clock
  readonly log: Log
}

type Accepted = { readonly atMs: number; readonly count: number }

export const createMeasure = (
  deps: MeasureDeps,
): ((workloads: readonly Workload[]) => Promise<ReadonlyMap<string, Measured>>) => {
  const { clock, log } = deps
  /** By pod, from the last time. */
  let accepted = new Map<string, Accepted>()
  /** Why the last query of a workload failed. Told once, because it is asked every few seconds. */
  let failures = new Map<string, string>()

  const statsOf = async (id: NodeId): Promise<readonly ContainerUse[]> => {
    if (id === deps.self) return (await deps.stats()).containers
    const node = deps.state().nodes.get(id)
    if (node === undefined) return []
    const late = new AbortController()
    const cancel = clock.after(ANSWER_MS_MAX, () => late.abort())
    try {
      return (await deps.peers.stats(node, late.signal)).containers
    } finally {
      cancel()
    }
  }

  const askFor = async ({ spec }: Workload, failed: Map<string, string>): Promise<number | null> => {
    const { query } = spec.autoscale ?? {}
    if (query === undefined) return null
    try {
      return await deps.ask(query.url, query.query)
    } catch (thrown) {
      const { message, why: reason = message } = failureOf(thrown)
      if (failures.get(spec.name) !== reason)
        log.warn('query for autoscaling failed', { workload: spec.name, reason })
      failed.set(spec.name, reason)
      return null
    }
  }

  /** New ones each second, since the last look. */
  const rateOf = (id: string, now: Accepted | null): number | null => {
    const before = accepted.get(id)
    if (now === null || before === undefined || now.count < before.count || now.atMs <= before.atMs)
      return null
    return ((now.count - before.count) * 1_000) / (now.atMs - before.atMs)
  }

  return async workloads => {
    const atMs = clock.wallMs()
    const pods = new Map(workloads.map(({ spec }) => [spec.name, workingPods(deps.state(), spec.name, atMs)]))
    const nodes = new Set([...pods.values()].flat().map(pod => pod.node))
    const answers = await Promise.all([...nodes].map(id => statsOf(id).catch(() => [])))
    const answeredAtMs = clock.monotonicMs()
    const byPod = Map.groupBy(answers.flat(), use => use.pod)
    const failed = new Map<string, string>()
    const queries = await Promise.all(workloads.map(workload => askFor(workload, failed)))
    failures = failed
    const seen = new Map<string, Accepted>()
    const useOf = ({ id }: Pod): PodUse => {
      const uses = byPod.get(id) ?? []
      const count = uses.find(use => use.acceptedConnections != null)?.acceptedConnections ?? null
      const now = count === null ? null : { atMs: answeredAtMs, count }
      if (now !== null) seen.set(id, now)
      return {
        cpuMillis: sumOf(uses, use => use.cpuMillis),
        memoryBytes: sumOf(uses, use => use.memoryBytes),
        connections: rateOf(id, now),
      }
    }
    const measured = workloads.map(
      ({ spec: { name } }, at) =>
        [name, { pods: (pods.get(name) ?? []).map(useOf), query: queries[at] ?? null }] as const,
    )
    accepted = seen
    return new Map(measured)
  }
}

const workingPods = (state: State, workload: string, nowMs: number): readonly Pod[] =>
  podsOfWorkload(state, workload).filter(
    pod => !isEnded(pod.state) && pod.desired === 'running' && isReady(pod) && isSettled(pod, nowMs),
  )

/** Null: of none is it known. */
const sumOf = (uses: readonly ContainerUse[], read: (use: ContainerUse) => number | null): number | null => {
  const known = uses.map(read).filter(value => value !== null)
  return known.length === 0 ? null : known.reduce((sum, value) => sum + value, 0)
}
