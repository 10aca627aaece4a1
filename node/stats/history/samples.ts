/** Turns two consecutive readings of a node's counters into the samples of one minute. Pure. */
import {
  countDesired,
  isEnded,
  isReady,
  type NodeId,
  namespaceOf,
  type Pod,
  podsOfNode,
  podsOfWorkload,
  type State,
  slotEndsOf,
  type Workload,
} from '../../../scheduler/index.ts'
import { keyIdOf } from '../../agent/assignments/assignments.ts'
import type { SiteRequests } from '../../network/sites/request-counts.ts'
import { MACHINE_KEY, type Metric, siteKey, workloadKey } from '../../peers/history-message.ts'
import type { ContainerStats } from '../../runtime/runtime.ts'
import type { MachineReading } from '../local-stats.ts'
import type { Sample } from './rings.ts'

export type Reading = {
  readonly monotonicMs: number
  readonly wallMs: number
  readonly machine: Pick<MachineReading, 'cpuMs' | 'memoryBytes'>
  readonly containers: readonly Pick<ContainerStats, 'key' | 'cpuMs' | 'memoryBytes'>[]
}

type Interval = {
  readonly state: State
  readonly self: NodeId
  readonly isLeader: boolean
  /** Whether the replica is current. A node that is cut off does not know which pods are ready. */
  readonly hasQuorum: boolean
  readonly before: Reading
  readonly after: Reading
  readonly requests: readonly SiteRequests[]
}

/** The kernel counts CPU time in ticks, so a shorter interval gives no useful rate. */
const INTERVAL_MS_MIN = 1_000

const nameOf = ({ key }: Pick<ContainerStats, 'key'>): string => `${key.pod} ${key.container}`

export const livePodsOn = (state: State, node: NodeId): readonly Pod[] =>
  podsOfNode(state, node).filter(pod => !isEnded(pod.state))

export const buildSamples = (interval: Interval): ReadonlyMap<string, Sample> => {
  const { state, self, before, after, requests } = interval
  const samples = new Map<string, { [Name in Metric]?: number }>()
  const add = (key: string, metric: Metric, value: number | null): void => {
    if (value === null) return
    const sample = samples.get(key) ?? {}
    sample[metric] = (sample[metric] ?? 0) + value
    samples.set(key, sample)
  }
  const tookMs = after.monotonicMs - before.monotonicMs
  const millisBetween = (from: number | null | undefined, to: number | null): number | null =>
    from == null || to === null || to < from || tookMs < INTERVAL_MS_MIN
      ? null
      : ((to - from) * 1_000) / tookMs

  const pods = new Map<string, Pod>(livePodsOn(state, self).map(pod => [keyIdOf(pod), pod]))
  const earlier = new Map(before.containers.map(each => [nameOf(each), each.cpuMs]))
  for (const container of after.containers) {
    const pod = pods.get(container.key.pod)
    if (pod === undefined) continue
    const startedAtMs = pod.containers.find(({ name }) => name === container.key.container)?.startedAtMs ?? 0
    // The counter of a run that started within the interval began at 0.
    const from = startedAtMs > before.wallMs ? 0 : earlier.get(nameOf(container))
    add(workloadKey(pod.workload), 'cpuMillis', millisBetween(from, container.cpuMs))
    add(workloadKey(pod.workload), 'memoryBytes', container.memoryBytes)
  }

  for (const workload of findObserved(interval, pods.values())) {
    const { ready, desired } = countPods(state, workload)
    add(workloadKey(workload.spec.name), 'readyPods', ready)
    add(workloadKey(workload.spec.name), 'desiredPods', desired)
  }

  for (const { site, count, errors } of requests)
    for (const key of [siteKey(namespaceOf(site.service), site), workloadKey(site.service), MACHINE_KEY]) {
      add(key, 'requests', count)
      add(key, 'errors', errors)
    }

  add(MACHINE_KEY, 'requests', 0)
  add(MACHINE_KEY, 'cpuMillis', millisBetween(before.machine.cpuMs, after.machine.cpuMs))
  add(MACHINE_KEY, 'memoryBytes', after.machine.memoryBytes)
  return samples
}

/**
 * The workloads whose readiness this node records: those with a pod here, and on the leader those with pending slots,
 * which may have no pod anywhere. The pods of a batch are not meant to stay ready.
 */
const findObserved = (
  { state, isLeader, hasQuorum }: Interval,
  local: Iterable<Pod>,
): readonly Workload[] => {
  if (!hasQuorum) return []
  const observed = new Set([...local].flatMap(pod => state.workloads.get(pod.workload) ?? []))
  if (isLeader)
    for (const workload of state.workloads.values()) if (workload.pending.length > 0) observed.add(workload)
  return [...observed].filter(({ spec }) => spec.kind !== 'batch')
}

/** Counts across the cluster, so that the record stays true when the history of another node is lost. */
const countPods = (
  state: State,
  workload: Workload,
): { readonly ready: number; readonly desired: number } => {
  const serving = podsOfWorkload(state, workload.spec.name).filter(
    pod => isReady(pod) && pod.desired === 'running' && state.nodes.get(pod.node)?.state !== 'dead',
  )
  const completed = slotEndsOf(state, workload).filter(({ as }) => as === 'succeeded')
  return {
    ready: new Set(serving.map(({ slot }) => slot)).size,
    desired: countDesired(state, workload) - completed.length,
  }
}
