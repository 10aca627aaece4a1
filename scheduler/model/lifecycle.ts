/** The pod state machine: which transitions are allowed, and who may make them. States only move forward. */
import type { Pod, PodState } from './pod.ts'

/** Who changes a pod's state: the pod's own `node` through a status report, or the `leader` through a plan. */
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

/** Whether the state is terminal. A terminal pod holds no ports, resources or slot, and never changes again. */
export const isEnded = (state: PodState): boolean => RANK[state] === RANK.stopped

/**
 * Whether `writer` may move a pod from one state to a later one. States may be skipped. A node may also repeat a
 * non-terminal state, to report new health or restart counts.
 */
export const canTransition = (from: PodState, to: PodState, writer: Writer): boolean => {
  if (isEnded(from)) return false
  if (writer === 'leader') return to === 'lost'
  if (to === 'lost') return false
  return from === to || RANK[to] > RANK[from]
}

/**
 * Whether the pod is running, healthy if it has a health check, and ready for traffic. A pod that only fails readiness
 * keeps running.
 */
export const isReady = (pod: Pod): boolean =>
  pod.state === 'running' &&
  (pod.health === 'healthy' || pod.health === 'none') &&
  pod.containers.every(({ ready }) => ready !== false)

/** Whether the pod is waiting to restart: its state is `running`, but none of its containers is running. */
export const isRestarting = (pod: Pick<Pod, 'state' | 'containers'>): boolean =>
  pod.state === 'running' &&
  pod.containers.length > 0 &&
  pod.containers.every(container => container.state !== 'running')

/**
 * Whether the pod owns its slot (its replica number): it is not terminal, and its desired state is `running`. A slot
 * has two owners only during a move or a start-first update.
 */
export const isOwner = (pod: Pod): boolean => !isEnded(pod.state) && pod.desired === 'running'
