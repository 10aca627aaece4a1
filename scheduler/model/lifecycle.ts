/** The states of a pod: which transitions are allowed, and who may make them. States only go forward. */
import type { Pod, PodState } from './pod.ts'

/** `node`: the pod's own node by a report. `leader`: a plan in the log. */
export type Writer = 'node' | 'leader'

const RANK: Readonly<Record<PodState, number>> = {
  assigned: 0,
  preparing: 1,
  starting: 2,
  running: 3,
  stopping: 4,
  succeeded: 5,
  failed: 5,
  stopped: 5,
  lost: 5,
}

/** An ended pod holds no port, no resources and no slot, and never changes again. */
export const isEnded = (state: PodState): boolean => RANK[state] === RANK.stopped

/**
 * Whether `writer` may move a pod from one state to a later one. States may be skipped. A node may also report an unfinished pod in
 * the same state again, with new health or restarts.
 */
export const canTransition = (from: PodState, to: PodState, writer: Writer): boolean => {
  if (isEnded(from)) return false
  if (writer === 'leader') return to === 'lost'
  if (to === 'lost') return false
  return from === to || RANK[to] > RANK[from]
}

/** Running, healthy if it has a health check, and ready for traffic. A pod that is only not ready runs on. */
export const isReady = (pod: Pod): boolean =>
  pod.state === 'running' &&
  (pod.health === 'healthy' || pod.health === 'none') &&
  pod.containers.every(({ ready }) => ready !== false)

/** The pod waits for a restart: none of its containers runs. */
export const isRestarting = (pod: Pick<Pod, 'state' | 'containers'>): boolean =>
  pod.state === 'running' &&
  pod.containers.length > 0 &&
  pod.containers.every(container => container.state !== 'running')

/** Owns its slot: the pod has not ended and is wanted. A slot has two owners only during a move or a start-first update. */
export const isOwner = (pod: Pod): boolean => !isEnded(pod.state) && pod.desired === 'running'
