/** The sentences of `tutti explain` about which tenants hold the capacity that a pending pod needs. */
import {
  type Explanation,
  freeOn,
  type Node,
  type Resources,
  resourceRequestsOf,
  type State,
  tenantOf,
  unusedOn,
} from '../../../../scheduler/index.ts'
import { sharesOf } from '../../../api/operations/shares.ts'
import type { ShareView } from '../schema/shares.ts'
import { shareView } from './shares.ts'

/** The maximum number of tenants (those with the largest shares) or nodes that a sentence names. */
const NAMED_MAX = 5

const fits = (pod: Resources, free: Resources): boolean =>
  pod.cpuMillis <= free.cpuMillis && pod.memoryBytes <= free.memoryBytes

const isWaiting = (explanation: Explanation): boolean =>
  explanation.type === 'slot'
    ? explanation.pendingReason !== null
    : explanation.type === 'workload' && explanation.pendingCount > 0

const percent = (share: number): string => `${Math.round(share * 100)} %`

const formatShare = ({ tenant, share, fairShare }: ShareView): string =>
  `${tenant} ${percent(share)} (may have ${percent(fairShare)})`

/** Explains when Mesos reservations block all `nodes`, which otherwise have enough free capacity for the pod. */
const reservedSentences = (state: State, pod: Resources, nodes: readonly Node[]): readonly string[] => {
  const isReserved = (node: Node): boolean => {
    const free = freeOn(state, node)
    const { cpuMillis, memoryBytes } = unusedOn(state, node.id)
    return !fits(pod, {
      cpuMillis: free.cpuMillis - cpuMillis,
      memoryBytes: free.memoryBytes - memoryBytes,
    })
  }
  if (!nodes.every(isReserved)) return []
  const names = nodes.slice(0, NAMED_MAX).map(({ name }) => name)
  return [
    `Mesos frameworks have reserved the free capacity on ${names.join(', ')}: tutti explain ${names[0]}.`,
  ]
}

/** Returns nothing if there is only one tenant, or the pod is pending for a reason other than capacity. */
export const shareSentences = (state: State, explanation: Explanation): readonly string[] => {
  if (explanation.type === 'node' || !isWaiting(explanation)) return []
  const workload = state.workloads.get(explanation.workload)
  if (workload === undefined) return []
  const shares = sharesOf(state).map(shareView)
  if (shares.length < 2) return []
  const pod = resourceRequestsOf(workload.spec.pod)
  const large = [...state.nodes.values()].filter(
    node => node.state === 'alive' && node.schedulable && fits(pod, node.capacity),
  )
  if (large.length === 0) return []
  const open = large.filter(node => fits(pod, freeOn(state, node)))
  if (open.length > 0) return reservedSentences(state, pod, open)
  const own = tenantOf(state, workload.spec.name)
  const others = shares.filter(({ tenant }) => tenant !== own).sort((a, b) => b.share - a.share)
  const named = [...shares.filter(({ tenant }) => tenant === own), ...others.slice(0, NAMED_MAX)]
  const more = others.length > NAMED_MAX ? `, and ${others.length - NAMED_MAX} others the rest` : ''
  return [`The cluster is shared: ${named.map(formatShare).join(', ')}${more}.`]
}
