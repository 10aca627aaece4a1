/** Builds the phrases and sentences of explanations. */

import { isEnded, isRestarting } from '../model/lifecycle.ts'
import type { Node } from '../model/node.ts'
import type { Pod, PodState } from '../model/pod.ts'
import { isDesiredSlot } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { diskMessage } from '../rules/nodes/disk.ts'
import { lossesOf, probationLeftMs } from '../rules/nodes/probation.ts'
import { formatTaint } from '../rules/nodes/taints.ts'
import { formatStopped, podsKeptMsOf } from '../rules/pods/stopped-node.ts'
import { endText } from '../rules/workloads/batch-phrases.ts'
import type { State } from '../state/state.ts'
import { slotKey } from '../state/tables.ts'

/** Formats a count with its noun: `1 pod`, `3 pods`, `no pods`. */
export const counted = (number: number, one: string): string =>
  `${number === 0 ? 'no' : number} ${one}${number === 1 ? '' : 's'}`

const STATE_PHRASES: Readonly<Record<PodState, string>> = {
  assigned: 'is assigned to',
  preparing: 'is being prepared on',
  starting: 'is starting on',
  running: 'is running on',
  stopping: 'is stopping on',
  succeeded: 'has succeeded on',
  failed: 'has failed on',
  stopped: 'was stopped on',
  lost: 'was lost with',
}

/** Describes a pod's status, such as `web.2 is starting on ash: pulling busybox.` */
export const describePod = ({ nodes }: Pick<State, 'nodes'>, pod: Pod): string => {
  const node = nodes.get(pod.node)!
  if (node.state === 'dead' && !isEnded(pod.state))
    return `The state of ${slotKey(pod.workload, pod.slot)} is unknown: its node ${node.name} is dead.`
  const status = isRestarting(pod) ? 'waits to be restarted on' : STATE_PHRASES[pod.state]
  const reason = pod.reason ? `: ${pod.reason.replace(/\.$/, '')}` : ''
  return `${slotKey(pod.workload, pod.slot)} ${status} ${node.name}${reason}.`
}

/** Describes a node's status, such as `ash is alive and drained: it gets no new pods`. */
export const nodeSentence = (node: Node, nowMs: number): string => {
  const { name, state, schedulable, ailing, stopped } = node
  if (state === 'left') return `${name} has left the cluster`
  if (state === 'dead')
    return `${name} ${stopped === undefined ? 'is dead' : 'was stopped and is not back'}${schedulable ? '' : ', and was drained'}`
  const leftMs = podsKeptMsOf(node, nowMs)
  if (leftMs !== null) return `${name} is ${formatStopped(leftMs)}${schedulable ? '' : ', and it is drained'}`
  if (node.stalled)
    return `${name} is stalled${schedulable ? '' : ' and drained'}: its daemon does not respond, so it keeps its pods and gets no new ones`
  const by = ailing === undefined ? '' : ` automatically because it is unhealthy (${ailing})`
  return `${name} is alive${schedulable ? '' : ` and drained${by}: it gets no new pods`}`
}

/**
 * Returns one sentence for each further reason why a node gets few or no new pods: cordon, taints, disk problems and
 * probation.
 */
export const nodeWarnings = (node: Node, nowMs: number): readonly string[] => {
  if (node.state === 'left') return []
  const disk =
    node.diskProblem === undefined ? [] : [`It gets no new pods for now: ${diskMessage(node.diskProblem)}.`]
  const cordon = node.cordoned ? ['It is cordoned: it keeps its pods and gets no new ones.'] : []
  const taints = (node.taints ?? []).map(taint => `It has the taint ${formatTaint(taint)}.`)
  return [...cordon, ...taints, ...disk, ...lossWarnings(node, nowMs)]
}

const lossWarnings = (node: Node, nowMs: number): readonly string[] => {
  const losses = lossesOf(node, nowMs)
  const leftMs = probationLeftMs(node, nowMs)
  if (leftMs > 0)
    return [
      `It was lost ${losses} times recently: for ${Math.ceil(leftMs / 1_000)} s more it gets new pods only where no other node fits.`,
    ]
  const returns =
    node.ailing === undefined ? [] : [`To schedule pods on it again, run: tutti activate ${node.name}.`]
  if (losses === 0) return returns
  return [`It was lost ${losses === 1 ? 'once' : `${losses} times`} recently.`, ...returns]
}

/**
 * Describes a workload that is stopped, asleep or finished, such as `web is stopped`. Returns null if the workload
 * should have pods.
 */
export const restText = (workload: Workload, nowMs: number): string | null => {
  const { isAsleep, spec, stopped, usedAtMs = 0 } = workload
  if (stopped) return `${spec.name} is stopped`
  if (!isAsleep) return endText(workload)
  return `${spec.name} is asleep, last used ${formatDuration(nowMs - usedAtMs)} ago: the next connection to its service wakes it`
}

const formatDuration = (ms: number): string => {
  const seconds = Math.max(0, Math.floor(ms / 1_000))
  if (seconds < 120) return `${seconds} s`
  return seconds < 7_200 ? `${Math.floor(seconds / 60)} min` : `${Math.floor(seconds / 3_600)} h`
}

/** Describes the autoscaling limits of a workload, and the reason for its last scaling decision. */
export const autoscaleSentences = ({ spec, autoscaled }: Workload, nowMs: number): readonly string[] => {
  if (!spec.autoscale) return []
  const { min, max } = spec.autoscale
  const limits = `It autoscales between ${min} and ${counted(max, 'pod')}`
  if (spec.count === 0) return [`${limits}, but not while its count is 0.`]
  if (!autoscaled) return [`${limits}.`]
  const { atMs, from, to, reason } = autoscaled
  return [`${limits}: ${formatDuration(nowMs - atMs)} ago from ${from} to ${to}, because ${reason}.`]
}

/**
 * Returns why a slot (a replica number) needs no pod, or null if it needs one. For a global workload, call this only if
 * no matching node owns the slot: the function does not check that.
 */
export const explainUndesired = (
  workload: Workload | undefined,
  name: string,
  slot: number,
): string | null => {
  if (!workload) return `there is no workload ${name} any more`
  const { kind, count } = workload.spec
  if (workload.pending.some(other => other.slot === slot)) return null
  if (workload.stopped) return `${name} is stopped`
  if (workload.isAsleep) return `${name} is asleep until its next connection`
  if (kind === 'global') return `${name} runs one pod on each matching node, and none has this number`
  return isDesiredSlot(workload, slot) ? null : `${name} is scaled to ${counted(count, 'pod')}`
}
