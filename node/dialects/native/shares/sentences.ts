/** Who has the room that a waiting pod needs. */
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
import type { ShareView } from './schema.ts'
import { shareView } from './view.ts'

/** Those with the largest shares. */
const NAMED_MAX = 5

const fits = (pod: Resources, room: Resources): boolean =>
  pod.cpuMillis <= room.cpuMillis && pod.memoryBytes <= room.memoryBytes

const isWaiting = (explanation: Explanation): boolean =>
  explanation.type === 'slot'
    ? explanation.pendingReason !== null
    : explanation.type === 'workload' && explanation.pendingCount > 0

const percent = (share: number): string => `${Math.round(share * 100)} %`

const shareText = ({ tenant, share, fairShare }: ShareView): string =>
  `${tenant} ${percent(share)} (may have ${percent(fairShare)})`

/** `nodes`: with room for the pod. */
const reservedSentences = (state: State, pod: Resources, nodes: readonly Node[]): readonly string[] => {
  const isKept = (node: Node): boolean => {
    const free = freeOn(state, node)
    const { cpuMillis, memoryBytes } = unusedOn(state, node.id)
    return !fits(pod, {
      cpuMillis: free.cpuMillis - cpuMillis,
      memoryBytes: free.memoryBytes - memoryBytes,
    })
  }
  if (!nodes.every(isKept)) return []
  const names = nodes.slice(0, NAMED_MAX).map(({ name }) => name)
  return [`Frameworks of Mesos have reserved what is free on ${names.join(', ')}: tutti explain ${names[0]}.`]
}

/** None while there is one tenant only, or where something else is missing than room. */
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
  return [`The cluster is shared: ${named.map(shareText).join(', ')}${more}.`]
}
