/**
 * Collects the metrics for workload autoscaling. The leader fetches pod usage from every node that runs such pods, and
 * queries Prometheus.
 */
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

const TIMEOUT_MS = 4_000

export type MeasureDeps = {
  readonly self: NodeId
  state(): State
  readonly peers: Pick<PeerApi, 'stats'>
  /** Returns the usage of the local node. */
  stats(): Promise<NodeUse>
  /** Runs a PromQL query. */
  ask(url: string, query: string): Promise<number>
  readonly clock: Clock
  readonly log: Log
}

type CounterSample = { readonly atMs: number; readonly count: number }

export const createMeasure = (
  deps: MeasureDeps,
): ((workloads: readonly Workload[]) => Promise<ReadonlyMap<string, Measured>>) => {
  const { clock, log } = deps
  /** Each pod's counter of accepted connections at the previous measurement. */
  let accepted = new Map<string, CounterSample>()
  /**
   * The last query error of each workload. A repeated error is not logged, because the query runs every few seconds.
   */
  let failures = new Map<string, string>()

  const fetchStats = async (id: NodeId): Promise<readonly ContainerUse[]> => {
    if (id === deps.self) return (await deps.stats()).containers
    const node = deps.state().nodes.get(id)
    if (node === undefined) return []
    const timeout = new AbortController()
    const cancel = clock.after(TIMEOUT_MS, () => timeout.abort())
    try {
      return (await deps.peers.stats(node, timeout.signal)).containers
    } finally {
      cancel()
    }
  }

  const runQuery = async ({ spec }: Workload, failed: Map<string, string>): Promise<number | null> => {
    const { query } = spec.autoscale ?? {}
    if (query === undefined) return null
    try {
      return await deps.ask(query.url, query.query)
    } catch (thrown) {
      const { message, why: reason = message } = failureOf(thrown)
      if (failures.get(spec.name) !== reason)
        log.warn('autoscaling query failed', { workload: spec.name, reason })
      failed.set(spec.name, reason)
      return null
    }
  }

  /** New connections per second since the previous measurement. Null without two usable samples. */
  const rateOf = (id: string, now: CounterSample | null): number | null => {
    const before = accepted.get(id)
    if (now === null || before === undefined || now.count < before.count || now.atMs <= before.atMs)
      return null
    return ((now.count - before.count) * 1_000) / (now.atMs - before.atMs)
  }

  return async workloads => {
    const atMs = clock.wallMs()
    const pods = new Map(workloads.map(({ spec }) => [spec.name, readyPods(deps.state(), spec.name, atMs)]))
    const nodes = new Set([...pods.values()].flat().map(pod => pod.node))
    const usages = await Promise.all([...nodes].map(id => fetchStats(id).catch(() => [])))
    const sampledAtMs = clock.monotonicMs()
    const byPod = Map.groupBy(usages.flat(), use => use.pod)
    const failed = new Map<string, string>()
    const queries = await Promise.all(workloads.map(workload => runQuery(workload, failed)))
    failures = failed
    const seen = new Map<string, CounterSample>()
    const useOf = ({ id }: Pod): PodUse => {
      const uses = byPod.get(id) ?? []
      const count = uses.find(use => use.acceptedConnections != null)?.acceptedConnections ?? null
      const now = count === null ? null : { atMs: sampledAtMs, count }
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

const readyPods = (state: State, workload: string, nowMs: number): readonly Pod[] =>
  podsOfWorkload(state, workload).filter(
    pod => !isEnded(pod.state) && pod.desired === 'running' && isReady(pod) && isSettled(pod, nowMs),
  )

/** Sums the known values. Null if no container reports one. */
const sumOf = (uses: readonly ContainerUse[], read: (use: ContainerUse) => number | null): number | null => {
  const known = uses.map(read).filter(value => value !== null)
  return known.length === 0 ? null : known.reduce((sum, value) => sum + value, 0)
}
