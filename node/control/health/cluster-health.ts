/** Computes the health score of every node from the replicated state and gossip metadata. */
import type { Member } from '../../../gossip/index.ts'
import { isEnded, isReady, lossesOf, type NodeId, type Pod, type State } from '../../../scheduler/index.ts'
import { skewMsOf } from '../../membership/metadata/clock-skew.ts'
import { diskMsOf } from '../../membership/metadata/disk-latency.ts'
import { type NodeHealth, nodeHealthOf } from './health.ts'

/** Clock skew counts only with this many live nodes. With two clocks, there is no telling which one is wrong. */
const CLOCKS_MIN = 3

/** Scores every node that has not left. All nodes compute the same result, except where their views are stale. */
export const scoreAllNodes = (
  state: State,
  members: ReadonlyMap<string, Member>,
  nowMs: number,
): ReadonlyMap<NodeId, NodeHealth> => {
  const failures = startFailuresOf(state, nowMs)
  const nodes = [...state.nodes.values()].filter(node => node.state !== 'left')
  const hasClocks = nodes.filter(node => node.state === 'alive').length >= CLOCKS_MIN
  return new Map(
    nodes.map(node => [
      node.id,
      nodeHealthOf({
        losses: lossesOf(node, nowMs),
        diskMs: diskMsOf(members.get(node.id)),
        skewMs: hasClocks ? skewMsOf(members.get(node.id)) : null,
        startFailures: failures.get(node.id) ?? [],
      }),
    ]),
  )
}

/** Pod failures older than this are ignored. */
const WINDOW_MS = 600_000
/**
 * A pod that failed this soon after its placement counts as a failed start. The two timestamps come from different
 * machines' clocks.
 */
const NEVER_RAN_MS = 60_000
const RESTARTS_MIN = 3

/**
 * Lists, by node, the workloads whose pods fail on that node but are ready on others. Such failures are blamed on the
 * node.
 */
export const startFailuresOf = (state: State, nowMs: number): ReadonlyMap<NodeId, readonly string[]> => {
  const failures = new Map<NodeId, string[]>()
  for (const [name, workload] of state.workloads) {
    const pods: Pod[] = []
    for (const id of state.podsByWorkload.get(name) ?? []) pods.push(state.pods.get(id)!)
    const current = pods.filter(({ generation }) => generation === workload.generation)
    const healthy = new Set(current.filter(isReady).map(({ node }) => node))
    if (healthy.size === 0) continue
    const failing = new Set(current.filter(pod => isFailing(pod, nowMs)).map(({ node }) => node))
    for (const node of failing)
      if (!healthy.has(node)) failures.set(node, [...(failures.get(node) ?? []), name])
  }
  return failures
}

const isFailing = (pod: Pod, nowMs: number): boolean => {
  if (!isEnded(pod.state)) return pod.restarts >= RESTARTS_MIN && !isReady(pod)
  const ranMs = pod.stateChangedAtMs - pod.createdAtMs
  return (
    pod.state === 'failed' &&
    Math.abs(ranMs) < NEVER_RAN_MS &&
    Math.abs(nowMs - pod.stateChangedAtMs) < WINDOW_MS
  )
}
