/** Classifies the new pod of one slot during a rollout: available, failed or still undecided. */

import type { ContainerStatus } from '../model/container.ts'
import { isReady } from '../model/lifecycle.ts'
import type { Pod } from '../model/pod.ts'
import type { RestartPolicy, Workload } from '../model/workload.ts'
import { backoffMs } from '../primitives/backoff.ts'
import { isBlocked } from '../rules/network/blocked-ports.ts'
import { isOutdated } from '../rules/pods/replacement.ts'
import type { SlotView } from '../rules/slots/slot-view.ts'
import type { State } from '../state/state.ts'
import { minReadyEndMs } from './min-ready.ts'

/**
 * After this many consecutive failed starts or early exits, a pod is crash-looping. If the update tolerates failures,
 * other slots no longer wait for it.
 */
const FAILURES_MAX = 3
/**
 * How long a crash-looping pod is retried before it counts as failed, if the update has no explicit deadline. Something
 * that it needs, such as its image or a database, may arrive late.
 */
const TRIED_MS_MAX = 120_000
/** The minimum time counted for each attempt, regardless of the restart policy's backoff. */
const TRY_MS_MIN = 1_000
/** The shell's exit codes for a command that is not executable (126) or not found (127). */
const COMMAND_EXIT_CODES: ReadonlySet<number | null> = new Set([126, 127])

/**
 * `ready` means that the pod is available (ready for `minReady`) or has completed. `failed` means that no further retry
 * is worth waiting for, and includes the failing pod. `open` means neither yet.
 */
export type NewPod =
  | { readonly type: 'ready' }
  | { readonly type: 'open'; readonly pod: Pod | null; readonly minReadyEndMs: number | null }
  | { readonly type: 'failed'; readonly pod: Pod }

export const newPodOf = (state: State, workload: Workload, view: SlotView, nowMs: number): NewPod => {
  const pod = newestOf(workload, view)
  const untilMs = pod && minReadyEndMs(workload, pod, nowMs)
  if (pod && isReady(pod) && untilMs === null) return { type: 'ready' }
  const failing = failingPodOf(state, workload, view)
  if (failing && hasFailed(workload, failing, nowMs)) return { type: 'failed', pod: failing }
  const last = view.past.findLast(({ generation }) => generation === workload.generation)
  const isDone = !pod && last?.state === 'succeeded' && workload.spec.restart.policy !== 'always'
  return isDone ? { type: 'ready' } : { type: 'open', pod, minReadyEndMs: untilMs }
}

const isFailing = (pod: Pod): boolean => !isBlocked(pod) && (pod.failures ?? 0) >= FAILURES_MAX

/** Whether a pod is crash-looping and its next retry is not worth waiting for. The update then fails. */
export const isGivenUp = (workload: Workload, pod: Pod, nowMs: number): boolean =>
  isFailing(pod) && hasFailed(workload, pod, nowMs)

const hasFailed = ({ spec, rollout }: Workload, pod: Pod, nowMs: number): boolean => {
  if (pod.state === 'failed' || pod.containers.some(isFaulty)) return true
  const { progressDeadlineMs: deadlineMs } = spec.update
  if (deadlineMs === undefined) return triedMs(spec.restart, pod.failures ?? 0) >= TRIED_MS_MAX
  // Without a rollout, as on a workload's first start, the deadline counts from the pod's creation.
  return deadlineMs !== null && nowMs - (rollout?.progressedAtMs ?? pod.createdAtMs) >= deadlineMs
}

/**
 * Whether waiting cannot fix the failure: the command cannot run, or the container failed after it had passed its
 * health or readiness check.
 */
const isFaulty = ({ refusedFor, exitCode, wasProven }: ContainerStatus): boolean =>
  refusedFor === 'command' || COMMAND_EXIT_CODES.has(exitCode) || wasProven === true

/**
 * Returns the total backoff time between the pod's attempts. A slow image pull before the first attempt does not count.
 */
const triedMs = (policy: RestartPolicy, failures: number): number => {
  let sumMs = 0
  for (let restart = 0; restart < failures - 1 && sumMs < TRIED_MS_MAX; restart++)
    sumMs += Math.max(TRY_MS_MIN, backoffMs(policy.backoffMs, policy.backoffMsMax, restart))
  return sumMs
}

/**
 * Returns the slot's pod of the current version that is crash-looping or has failed, or null. A port conflict or a lost
 * node is not blamed on the version.
 */
export const failingPodOf = ({ nodes }: State, workload: Workload, view: SlotView): Pod | null => {
  const pod = newestOf(workload, view)
  if (pod && isFailing(pod)) return pod
  const ended = view.past.filter(({ generation }) => generation === workload.generation)
  if (!pod && ended.at(-1)?.state === 'succeeded') return null
  return ended.findLast(one => one.state === 'failed' && nodes.get(one.node)?.state === 'alive') ?? null
}

const newestOf = (workload: Workload, { current, outgoing }: SlotView): Pod | null =>
  [current, outgoing].find(one => one !== null && !isOutdated(one, workload)) ?? null
