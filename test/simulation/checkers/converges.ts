/**
 * Checks liveness. After the faults end, the cluster converges: one leader, equal replicas, nothing left to plan, and
 * exactly the desired containers, all healthy.
 */

import {
  countDesired,
  isOutdated,
  isReady,
  nextDueMs,
  type Pod,
  plan,
  type State,
} from '../../../scheduler/index.ts'
import { allObjects } from '../../../scheduler/state/object-table.ts'
import type { Machine } from '../world/machine.ts'
import type { Check } from './checker.ts'
import { membershipProblem } from './membership.ts'
import type { View } from './view.ts'

const ENDED: ReadonlySet<string> = new Set(['succeeded', 'failed', 'stopped', 'lost'])

export const converges: Check = fail => ({
  name: 'converges',
  atEnd(world) {
    const problem = unsettled(world)
    if (problem !== null) fail(problem)
  },
})

/** Returns the first difference from the desired state, or null. Cheap checks come first. */
export const unsettled = (world: View): string | null => {
  const idle = world.machines.find(machine => machine.node?.isReady() !== true)
  if (idle !== undefined) return `${idle.id} has not rejoined its cluster`
  return leadershipProblem(world) ?? replicaProblem(world) ?? membershipProblem(world) ?? workProblem(world)
}

const leadershipProblem = (world: View): string | null => {
  const { machines } = world
  const statuses = machines.flatMap(({ node }) => (node === null ? [] : [node.consensus.status()]))
  const leaders = statuses.filter(({ role }) => role === 'leader')
  if (leaders.length !== 1) return `${leaders.length} nodes lead`
  const leaderless = statuses.find(({ leader, hasQuorum }) => leader !== leaders[0]?.id || !hasQuorum)
  if (leaderless !== undefined) return `${leaderless.id} knows no leader with a quorum`
  // Until it commits in its own term, a leader serves no reads, changes no membership, and does not know the commit
  // index.
  const hasCommitted = world.leader()?.node?.consensus.state().term === leaders[0]?.term
  return hasCommitted ? null : `${leaders[0]?.id} leads and has committed nothing in its term`
}

const replicaProblem = ({ machines }: View): string | null => {
  const indexes = new Set(machines.map(({ node }) => node?.consensus.state().index))
  return indexes.size === 1 ? null : `replicas are at entries ${[...indexes].join(', ')}`
}

const workProblem = (world: View): string | null => {
  const leader = world.leader()
  if (leader === null || leader.node === null) return 'there is no leader'
  const state = leader.node.consensus.state()
  for (const { spec } of allObjects(state).values())
    if (spec.type === 'volume' && spec.movingTo !== undefined)
      return `volume ${spec.name} still moves to ${spec.movingTo}`
  const live = [...state.pods.values()].filter(pod => !ENDED.has(pod.state))
  const unready = live.find(pod => !isSettled(pod, state))
  if (unready !== undefined)
    return `${unready.workload}.${unready.slot} on ${unready.node} is ${unready.state}, ${unready.health}, desired ${unready.desired}: ${unready.reason}`
  for (const workload of state.workloads.values()) {
    if (workload.spec.kind === 'batch') continue
    const own = live.filter(pod => pod.workload === workload.spec.name)
    const missing = countDesired(state, workload) - own.length - workload.pending.length
    if (missing > 0) return `${missing} pods of ${workload.spec.name} are missing`
  }
  for (const machine of world.machines) {
    const problem = containerProblem(machine, live)
    if (problem !== null) return problem
  }
  const nowMs = leader.clock.wallMs()
  const due = plan(state, { nowMs, seed: 1, podId: () => 'nobody' as Pod['id'] })
  if (due !== null) return `the leader has not planned ${JSON.stringify(due.changes[0])}`
  if (nextDueMs(withoutLongWaits(state), nowMs) !== null) return 'a slot waits for the end of its back-off'
  return null
}

/**
 * Disables two timers that would delay convergence by minutes: rebalancing onto a node after its probation, and the
 * ten-minute progress deadline of an update.
 */
const withoutLongWaits = (state: State): State => ({
  ...state,
  workloads: new Map(
    [...state.workloads].map(([name, { spec, ...row }]) => [
      name,
      {
        ...row,
        spec: {
          ...spec,
          place: { ...spec.place, rebalance: false },
          update: { ...spec.update, progressDeadlineMs: null },
        },
      },
    ]),
  ),
})

/**
 * A pod is settled if it is ready and up to date. An outdated pod is settled if it runs while its update waits for
 * capacity or has failed; outdated pods have no health checks.
 */
const isSettled = (pod: Pod, state: State): boolean => {
  const workload = state.workloads.get(pod.workload)
  if (workload === undefined || pod.desired === 'stopped' || workload.spec.kind === 'batch') return false
  if (isOutdated(pod, workload))
    return pod.state === 'running' && (workload.pending.length > 0 || workload.rollout?.state === 'failed')
  return isReady(pod)
}

const containerProblem = (machine: Machine, live: readonly Pod[]): string | null => {
  const own = live.filter(pod => pod.node === machine.id)
  // Resumed containers (`keepContainers`) carry the ID of their first pod.
  const desired = new Map(own.map(pod => [(pod.resumes ?? pod.id) as string, pod]))
  const missing = new Map(desired)
  for (const { state } of machine.host.containers()) {
    if (state.state !== 'running') continue
    const pod = desired.get(state.key.pod)
    if (pod === undefined)
      return `${state.key.podName} (${state.key.pod}) runs on ${machine.id} without a live pod`
    if (pod.health === 'healthy' && !machine.host.isHealthy(state.key))
      return `${state.key.podName} on ${machine.id} is not healthy`
    missing.delete(state.key.pod)
  }
  const [first] = missing.values()
  return first === undefined ? null : `${first.workload}.${first.slot} does not run on ${machine.id}`
}
