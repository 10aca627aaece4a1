/**
 * Checks scheduling decisions. When a pod is created, its node is alive and schedulable, its slot is desired and free,
 * and its ports and resources are available. Only the pod's own node reports its status.
 */
import { isDesiredSlot, type Node, type Pod, type State, type Workload } from '../../../../scheduler/index.ts'
import { nodeMatcher } from '../../../../scheduler/rules/nodes/match.ts'
import type { Committed } from '../../history.ts'
import type { Check } from '../checker.ts'

const ENDED: ReadonlySet<string> = new Set(['succeeded', 'failed', 'stopped', 'lost'])

const isLive = (pod: Pod): boolean => !ENDED.has(pod.state)

export const placement: Check = fail => ({
  name: 'placement',
  committed({ entry, request, state }) {
    if (request?.command.type === 'pod/Report') return checkReport({ entry, request, state }, fail)
    if (request?.command.type !== 'plan/Apply') return
    const live = [...state.pods.values()].filter(isLive)
    for (const pod of live) {
      if (pod.createdIndex !== entry.index) continue
      const problem = problemOf(pod, live, state)
      if (problem !== null) fail(`entry ${entry.index} placed ${pod.workload}.${pod.slot}: ${problem}`)
    }
    for (const pod of state.pods.values()) {
      if (pod.state !== 'lost' || pod.modifiedIndex !== entry.index) continue
      const node = state.nodes.get(pod.node)
      // A pod that cannot start because of a full disk is also marked as lost.
      if (node?.state === 'alive' && node.diskProblem === undefined)
        fail(
          `entry ${entry.index} marked ${pod.workload}.${pod.slot} as lost, although node ${pod.node} is alive`,
        )
    }
  },
})

const checkReport = (
  {
    entry,
    request,
    state,
  }: Pick<Committed, 'entry' | 'state'> & { request: NonNullable<Committed['request']> },
  fail: (what: string) => void,
): void => {
  const { command } = request
  if (command.type !== 'pod/Report') return
  for (const { id } of command.reports) {
    const pod = state.pods.get(id)
    if (pod?.modifiedIndex === entry.index && pod.node !== command.node)
      fail(
        `entry ${entry.index}: ${command.node} reported on ${pod.workload}.${pod.slot}, which is ${pod.node}'s`,
      )
  }
}

const problemOf = (pod: Pod, live: readonly Pod[], state: State): string | null => {
  const node = state.nodes.get(pod.node)
  const workload = state.workloads.get(pod.workload)
  if (node === undefined || node.state !== 'alive') return `its node ${pod.node} is not alive`
  if (node.stalled) return `its node ${pod.node} is stalled`
  if (!node.schedulable) return `its node ${pod.node} is drained`
  if (workload === undefined || workload.stopped) return 'its workload is stopped or removed'
  if (workload.spec.kind !== 'global' && !isDesiredSlot(workload, pod.slot)) return 'its slot is not desired'
  const rival = live.find(
    other =>
      other.id !== pod.id &&
      other.workload === pod.workload &&
      other.slot === pod.slot &&
      !mayOverlap(other, pod, workload, state.nodes.get(other.node)),
  )
  if (rival !== undefined)
    return `${rival.id} on ${rival.node} holds the slot (${rival.state}, desired ${rival.desired})`
  return capacityProblem(pod, live, node)
}

/**
 * Whether `other` may briefly share its slot with the new pod: during a start-first update, when its node no longer
 * satisfies the constraints, or when a service's pod is being moved. Also when a service's node was declared dead
 * after a stall, unless the pod has a lease or a volume.
 */
const mayOverlap = (other: Pod, pod: Pod, workload: Workload, node: Node | undefined): boolean => {
  if (other.desired === 'stopped') return false
  const { kind, update, maxUnavailable, maxUnavailablePercent } = workload.spec
  const { surge = update.order === 'start-first' ? 1 : 0, blueGreen = false } = update
  const mayMissNone = (maxUnavailablePercent ?? maxUnavailable) === 0
  const isRuledOut = node !== undefined && !nodeMatcher(workload.spec)(node)
  const isUpdate =
    (other.generation < pod.generation || isRuledOut) &&
    (surge > 0 || blueGreen || mayMissNone) &&
    kind !== 'batch'
  const isDrained = node?.state === 'alive' && !node.schedulable
  const isMove = kind === 'service' && (isDrained || other.movesTo === pod.node)
  const isStalled =
    kind === 'service' && node?.state === 'dead' && node.stalled === true && !other.lease && !other.volumes
  return isUpdate || isMove || isStalled
}

const capacityProblem = (pod: Pod, live: readonly Pod[], node: Node): string | null => {
  const beside = live.filter(other => other.node === pod.node)
  const cpuMillis = beside.reduce((sum, other) => sum + other.resources.cpuMillis, 0)
  const memoryBytes = beside.reduce((sum, other) => sum + other.resources.memoryBytes, 0)
  if (pod.resources.cpuMillis > 0 && cpuMillis > node.capacity.cpuMillis)
    return `${pod.node} has too few cores`
  if (pod.resources.memoryBytes > 0 && memoryBytes > node.capacity.memoryBytes)
    return `${pod.node} has too little memory`
  for (const { host, protocol } of pod.ports) {
    const holders = beside.filter(other =>
      other.ports.some(port => port.host === host && port.protocol === protocol),
    )
    if (holders.length > 1) return `port ${host}/${protocol} of ${pod.node} is taken`
  }
  return null
}
