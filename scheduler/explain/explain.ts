/**
 * Implements `tutti explain`: describes why a workload, slot, pod or node is in its current state. Past placements are
 * explained from the decision that is stored with each pod. Pending slots are explained by their stored reason, or by
 * running the real placement filters again, so that explanations agree with the scheduler. Nothing here changes the
 * state.
 */

import { isEnded, isReady, isRestarting } from '../model/lifecycle.ts'
import type { Node } from '../model/node.ts'
import type { Pod, PodId } from '../model/pod.ts'
import { desiredSlots, isDormant } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { findTarget } from '../names/namespace.ts'
import { checkFeasibility } from '../place/place.ts'
import type { Feasibility } from '../place/placement.ts'
import { compareText } from '../primitives/canonical.ts'
import { amount, cores } from '../primitives/phrases.ts'
import { countDesired } from '../reconcile/desired.ts'
import { reservedOn } from '../rules/nodes/capacity.ts'
import type { State } from '../state/state.ts'
import { podsOfNode, podsOfSlot, podsOfWorkload, slotKey } from '../state/tables.ts'
import type { Explanation, NodeExplanation, WorkloadExplanation } from './explanation.ts'
import { reservationSentences } from './reservations.ts'
import {
  autoscaleSentences,
  counted,
  describePod,
  nodeSentence,
  nodeWarnings,
  restText,
} from './sentences.ts'
import { explainSlot, explainVacancy, livePodOf, type Moment } from './slot.ts'
import { standbySentences } from './standby.ts'

/**
 * Resolves `text` as a workload, slot or pod (see `parseTarget`), or else as a node name or id. Returns null if nothing
 * matches.
 */
export const explain = (state: State, text: string, nowMs: number): Explanation | null => {
  const moment = { state, nowMs }
  const target = findTarget(state, text)
  if (target === null) {
    const node = findNode(state, text)
    return node && explainNode(moment, node)
  }
  if (target.type === 'pod') return explainPod(moment, state.pods.get(target.id as PodId)!)
  const { workload: name, slot, node: nodeName } = target
  if (nodeName !== null) {
    const node = findNode(state, nodeName)
    const pods = podsOfWorkload(state, name).filter(
      pod => pod.node === node?.id && (slot ?? pod.slot) === pod.slot,
    )
    const pod = pods.at(-1)
    return pod ? explainPod(moment, pod) : null
  }
  if (slot !== null) return explainSlot(moment, { workload: name, slot, pod: null })
  const workload = state.workloads.get(name)
  return workload ? explainWorkload(moment, workload) : null
}

const explainPod = (moment: Moment, pod: Pod): Explanation =>
  explainSlot(moment, { workload: pod.workload, slot: pod.slot, pod })

/** Prefers a current member, because a node that has left may have had the same name. */
const findNode = (state: State, text: string): Node | null => {
  const nodes = [...state.nodes.values()].filter(node => node.id === text || node.name === text)
  return nodes.find(node => node.state !== 'left') ?? nodes[0] ?? null
}

const explainWorkload = ({ state, nowMs }: Moment, workload: Workload): WorkloadExplanation => {
  const { spec } = workload
  const pods = podsOfWorkload(state, spec.name)
  const live = pods.filter(pod => !isEnded(pod.state))
  const wantedCount = countDesired(state, workload)
  const numbers = new Set(live.map(pod => pod.slot))
  if (spec.kind !== 'global')
    for (const slot of isDormant(workload) || workload.batch?.end ? [] : desiredSlots(workload))
      numbers.add(slot)
  for (const { slot } of workload.pending) numbers.add(slot)
  let feasibility: Feasibility | null = null
  const checkOnce = (slot: number): Feasibility => {
    feasibility ??= checkFeasibility(state, { workload: spec.name, slot, nowMs })
    return feasibility
  }
  const slots = [...numbers]
    .sort((a, b) => a - b)
    .map(slot => {
      const pod = livePodOf(podsOfSlot(state, spec.name, slot))
      return { slot, pod, reason: pod ? null : explainVacancy(state, workload, slot, checkOnce) }
    })
  const isUnknown = (pod: Pod): boolean => state.nodes.get(pod.node)!.state === 'dead'
  const readyCount = live.filter(pod => isReady(pod) && !isUnknown(pod)).length
  const where = spec.kind === 'global' ? 'on every matching node' : `as a ${spec.kind}`
  const ended = spec.kind === 'batch' ? `, ${countSucceeded(workload, pods)} succeeded` : ''
  const ending = live.length === 0 ? '' : `; ${counted(live.length, 'pod')} still terminating`
  const rest = restText(workload, nowMs)
  const sentences = [
    rest !== null
      ? `${rest}${ending}.`
      : `${spec.name} runs ${where}: ${wantedCount} desired, ${live.length} live, ${readyCount} ready${ended}.`,
    ...autoscaleSentences(workload, nowMs),
    ...standbySentences(state, workload, nowMs),
    ...slots.flatMap(({ slot, pod, reason }) => {
      if (reason) return [`${slotKey(spec.name, slot)} has no pod: ${reason}.`]
      if (pod && isUnknown(pod)) return [describePod(state, pod)]
      return pod && (!isReady(pod) || isRestarting(pod)) && pod.reason ? [describePod(state, pod)] : []
    }),
  ]
  return {
    type: 'workload',
    workload: spec.name,
    wantedCount,
    liveCount: live.length,
    readyCount,
    pendingCount: workload.pending.length,
    slots,
    sentences,
  }
}

const countSucceeded = ({ generation }: Workload, pods: readonly Pod[]): number =>
  new Set(
    pods.filter(pod => pod.state === 'succeeded' && pod.generation === generation).map(({ slot }) => slot),
  ).size

const explainNode = ({ state, nowMs }: Moment, node: Node): NodeExplanation => {
  const pods = podsOfNode(state, node.id).sort(
    (a, b) => compareText(a.workload, b.workload) || a.slot - b.slot,
  )
  const reserved = reservedOn(state, node)
  const { cpuMillis, memoryBytes } = node.capacity
  return {
    type: 'node',
    node,
    pods,
    cpuMillisReserved: reserved.cpuMillis,
    memoryBytesReserved: reserved.memoryBytes,
    sentences: [
      `${nodeSentence(node, nowMs)}.`,
      ...nodeWarnings(node, nowMs),
      pods.length === 0
        ? 'It has no pods.'
        : `It has ${counted(pods.length, 'pod')}, which ${pods.length === 1 ? 'reserves' : 'reserve'} ` +
          `${cores(reserved.cpuMillis)} of ${cores(cpuMillis)} CPU ` +
          `and ${amount(reserved.memoryBytes)} of ${amount(memoryBytes)} of memory.`,
      ...reservationSentences(state, node),
    ],
  }
}
