/** Explains why a slot's pod is on its node, or why the slot has no pod, and what would change that. */

import { isEnded } from '../model/lifecycle.ts'
import type { Candidate, Decision, Pod } from '../model/pod.ts'
import { isDesiredSlot, isDormant } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { checkFeasibility } from '../place/place.ts'
import type { Feasibility } from '../place/placement.ts'
import { desiredNodes } from '../reconcile/desired.ts'
import { queuedReason } from '../reconcile/parallelism.ts'
import { diskMessage, isStranded } from '../rules/nodes/disk.ts'
import { explainFencing, waitsForSilence } from '../rules/pods/lease.ts'
import { mayRunOn } from '../rules/pods/stopped-node.ts'
import { nextStartOf } from '../rules/slots/next-start.ts'
import { viewSlot } from '../rules/slots/slot-view.ts'
import { explainVolumeWait } from '../rules/volumes/promotion.ts'
import { describeEnd } from '../rules/workloads/batch-phrases.ts'
import { waitsForNode } from '../rules/workloads/volumes.ts'
import type { State } from '../state/state.ts'
import { podsOfSlot, slotKey } from '../state/tables.ts'
import type { PastPod, SlotExplanation } from './explanation.ts'
import { describePod, explainUndesired, nodeSentence } from './sentences.ts'

type SlotQuery = {
  readonly workload: string
  readonly slot: number
  /** The pod that the user specified, or null if the user named only the slot. */
  readonly pod: Pod | null
}

/**
 * Returns the slot's newest live pod, preferring one that is not stopping. Returns null if all its pods have
 * terminated.
 */
export const livePodOf = (pods: readonly Pod[]): Pod | null => {
  const live = pods.filter(pod => !isEnded(pod.state))
  return live.findLast(pod => pod.desired === 'running') ?? live.at(-1) ?? null
}

/** The cluster state and the time to explain it for. */
export type Moment = { readonly state: State; readonly nowMs: number }

export const explainSlot = ({ state, nowMs }: Moment, query: SlotQuery): SlotExplanation => {
  const { workload: name, slot } = query
  const pods = podsOfSlot(state, name, slot)
  const live = livePodOf(pods)
  const pod = query.pod ?? live ?? pods.at(-1) ?? null
  const workload = state.workloads.get(name)
  const now = workload ? checkFeasibility(state, { workload: name, slot, nowMs }) : null
  const waits = live ? workload?.pending.find(other => other.slot === slot) : undefined
  const pendingReason = workload && !live ? explainVacancy(state, workload, slot, () => now) : null
  const past = pods.filter(other => other !== pod && isEnded(other.state)).toReversed()
  const unwanted = live || isDue(state, workload, pods) ? null : explainUndesired(workload, name, slot)
  const wouldChange = pod && !isEnded(pod.state) ? whatWouldMove(pod.decision) : unwanted ? [] : remedies(now)
  const candidatesNow = now?.candidates ?? []
  return {
    type: 'slot',
    workload: name,
    slot,
    pod,
    decision: pod && (isWithoutScores(pod) ? { ...pod.decision, candidates: candidatesNow } : pod.decision),
    candidatesNow,
    pendingReason,
    wouldChange,
    past: past.map(other => pastPodOf(state, other)),
    sentences: [
      ...(pod ? podSentences({ state, nowMs }, pod) : []),
      ...describeVictims(state, slotKey(name, slot)),
      ...(waits ? [`${slotKey(name, slot)} is to be replaced, but not yet: ${waits.reason}.`] : []),
      ...(unwanted ? [`${slotKey(name, slot)} is not needed: ${unwanted}.`] : []),
      ...(pendingReason ? [`${slotKey(name, slot)} has no pod now: ${pendingReason}.`] : []),
      ...wouldChange,
    ],
  }
}

/**
 * Whether a live pod was placed in bulk, without recorded scores (see `RANKED_ROWS_MAX`). The current scores are shown
 * instead.
 */
const isWithoutScores = ({ state, decision: { candidates, consideredCount } }: Pod): boolean =>
  candidates.length === 0 && consideredCount > 1 && !isEnded(state)

const pastPodOf = (state: State, pod: Pod): PastPod => ({
  id: pod.id,
  node: pod.node,
  nodeName: state.nodes.get(pod.node)!.name,
  generation: pod.generation,
  state: pod.state,
  reason: pod.reason,
  cause: pod.decision.cause,
  createdAtMs: pod.createdAtMs,
  endedAtMs: pod.stateChangedAtMs,
})

/**
 * Whether a global workload needs this slot. Such a workload has no count, so it needs the slot if it should run on the
 * node of the slot's last pod.
 */
const isDue = (state: State, workload: Workload | undefined, pods: readonly Pod[]): boolean => {
  const last = pods.at(-1)
  if (workload?.spec.kind !== 'global' || workload.stopped || !last) return false
  return desiredNodes(state, workload).some(({ id }) => id === last.node)
}

/**
 * Returns why a slot has no live pod. Returns null if it needs none, because the slot is not desired or has completed.
 */
export const explainVacancy = (
  state: State,
  workload: Workload,
  slot: number,
  feasibilityOf: (slot: number) => Feasibility | null,
): string | null => {
  const { name, kind } = workload.spec
  if (isDormant(workload) || (kind !== 'global' && !isDesiredSlot(workload, slot))) return null
  const pending = workload.pending.find(other => other.slot === slot)
  if (pending) return pending.reason
  const pods = podsOfSlot(state, name, slot)
  if (kind === 'global' && !isDue(state, workload, pods)) return null
  const { end } = workload.batch ?? {}
  if (end?.as === 'succeeded') return null
  const endedAtMs = pods.at(-1)?.stateChangedAtMs ?? 0
  const view = viewSlot(state, workload, { slot, pin: null, pods })
  const vacancy = nextStartOf(state, view.version, view, endedAtMs)
  if (end && vacancy.type !== 'done') return describeEnd(end)
  if (vacancy.type === 'later')
    return `its last pod ${pods.at(-1)?.state}; the next starts ${seconds(vacancy.atMs - endedAtMs)} after that`
  if (vacancy.type === 'due') {
    const turn = queuedReason(state, workload)
    if (turn !== null) return turn
    return (kind === 'global' ? null : feasibilityOf(slot)?.reason) ?? 'the leader is about to start one'
  }
  if (vacancy.as === 'succeeded') return null
  const { reason: how, state: lastState } = pods.at(-1) ?? {}
  const what = lastState === 'lost' || lastState === 'stopped' ? `is ${lastState}` : 'failed'
  return `its last pod ${what}${how ? ` (${how})` : ''}, and the restart policy allows no replacement`
}

/** Returns a sentence that names the slots which were preempted for the slot `key`, if there are any. */
const describeVictims = (state: State, key: string): readonly string[] => {
  const pods = [...state.pods.values()].filter(({ gaveWayTo }) => gaveWayTo === key)
  const names = [...new Set(pods.map(({ workload, slot }) => slotKey(workload, slot)))]
  return names.length === 0 ? [] : [`It preempted ${names.join(', ')}, because it has a higher priority.`]
}

const seconds = (ms: number): string => `${Math.ceil(ms / 1_000)} s`

const podSentences = ({ state, nowMs }: Moment, pod: Pod): readonly string[] => {
  const { decision } = pod
  const node = state.nodes.get(pod.node)!
  const chosen = decision.candidates.find(candidate => candidate.node === pod.node)
  const refused = decision.candidates.filter(({ refusal }) => refusal !== null)
  const key = slotKey(pod.workload, pod.slot)
  const isNodeStopped = node.stopped !== undefined && !isEnded(pod.state)
  const mustWait = isNodeStopped && pod.lease === undefined && mayRunOn(state, pod)
  const isHeld = !isEnded(pod.state) && waitsForNode(state, pod)
  const volumeWait = isHeld ? explainVolumeWait(state, pod.volumes![0]!) : null
  return [
    describePod(state, pod),
    ...(pod.movesTo === undefined || isEnded(pod.state)
      ? []
      : [
          `It moves to ${state.nodes.get(pod.movesTo)?.name ?? pod.movesTo} for a more even load, once its successor is ready there.`,
        ]),
    ...(isNodeStopped ? [`${nodeSentence(node, nowMs)}.`] : []),
    ...(volumeWait === null ? [] : [`${key} waits, because ${volumeWait}.`]),
    ...(isHeld && volumeWait === null
      ? [
          `${node.name} is dead, and only it has the volume ${pod.volumes![0]}: ${key} resumes when ${node.name} is back. To start elsewhere from a backup: tutti volume restore. To lose the data and start elsewhere: tutti node rm ${node.name} --force, then tutti volume move --force.`,
        ]
      : []),
    ...(!isHeld && !isEnded(pod.state) && waitsForSilence(state, pod)
      ? [explainFencing(state, pod, nowMs)]
      : []),
    ...(isStranded(pod, node) ? [`${node.name} can't start it now: ${diskMessage(node.diskProblem!)}.`] : []),
    ...(mustWait
      ? [
          `${key} may still run there, and must not run twice (restart: never): it waits until ${node.name} is back, or until: tutti node rm ${node.name}.`,
        ]
      : []),
    ...(pod.resumes === undefined
      ? []
      : [`It reuses the containers of an earlier pod, which are on ${node.name}.`]),
    decision.consideredCount === 1
      ? `It was started there because of: ${decision.cause}; no other node was considered.`
      : `It was started because of: ${decision.cause}. ${node.name} was the best of ${decision.consideredCount} nodes ` +
        `by strategy ${decision.strategy}${chosen ? describeScore(chosen) : ''}.`,
    ...(isWithoutScores(pod)
      ? ['It was placed in bulk, so its scores were not recorded: the scores shown are for a pod placed now.']
      : []),
    ...refused.map(({ name, refusal }) => `${name} was ruled out: it ${refusal}.`),
  ]
}

const describeScore = ({ score, parts }: Candidate): string => {
  const list = Object.entries(parts).map(([part, share]) => `${part} ${share}`)
  return ` with a score of ${score} (${list.join(', ')})`
}

/**
 * Describes what would have changed a placement. Uses only the recorded decision, so it also works for past decisions.
 */
const whatWouldMove = (decision: Decision): readonly string[] => {
  const [chosen, next] = decision.candidates.filter(({ refusal }) => refusal === null)
  const refused = decision.candidates.filter(({ refusal }) => refusal !== null)
  return [
    ...(chosen && next
      ? [
          next.score === chosen.score
            ? `${next.name} scored the same; the tie was broken randomly.`
            : `Without ${chosen.name}, ${next.name} would have been chosen (score ${next.score}).`,
        ]
      : []),
    ...refused.map(
      ({ name, refusal }) => `${name} would be a candidate once this is resolved: it ${refusal}.`,
    ),
  ]
}

const remedies = (now: Feasibility | null): readonly string[] =>
  now?.reason ? now.remedies.map(remedy => `What would help: ${remedy}.`) : []
