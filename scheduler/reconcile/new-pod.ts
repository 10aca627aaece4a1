/** How the new pod of one slot does. */

import type { ContainerStatus } from '../model/container.ts'
import { isReady } from '../model/lifecycle.ts'
import type { Pod } from '../model/pod.ts'
import type { RestartPolicy, Workload } from '../model/workload.ts'
import { backoffMs } from '../primitives/backoff.ts'
import { isBlocked } from '../rules/network/blocked-ports.ts'
import { isOutdated } from '../rules/pods/replacement.ts'
import type { SlotView } from '../rules/slots/slot-view.ts'
import type { State } from '../state/state.ts'
import { trialEndMs } from './min-ready.ts'

/** Failed starts and early exits in a row. Then the pod is failing, and others need not wait for it where failures are tolerated. */
const FAILURES_MAX = 3
/**
 * How long a failing pod is tried again before it counts as failed, where the update has no deadline of its own. What it needs may come late: its
 * image, or a database.
 */
const TRIED_MS_MAX = 120_000
/** So long a try takes at least, whatever the policy for restarts says. */
const TRY_MS_MIN = 1_000
/** A shell's exit codes for a program that may not be run, or that does not exist. */
const COMMAND_EXIT_CODES: ReadonlySet<number | null> = new Set([126, 127])

/** `ready`: it has stayed up, or has done its work. `failed`: with the pod that shows it, and no try is to come that is worth the wait. `open`: neither yet. */
export type NewPod =
  | { readonly type: 'ready' }
  | { readonly type: 'open'; readonly pod: Pod | null; readonly trialEndMs: number | null }
  | { readonly type: 'failed'; readonly pod: Pod }

export const newPodOf = (state: State, workload: Workload, view: SlotView, nowMs: number): NewPod => {
  const pod = newestOf(workload, view)
  const untilMs = pod && trialEndMs(workload, pod, nowMs)
  if (pod && isReady(pod) && untilMs === null) return { type: 'ready' }
  const failing = failingPodOf(state, workload, view)
  if (failing && hasFailed(workload, failing, nowMs)) return { type: 'failed', pod: failing }
  const last = view.past.findLast(({ generation }) => generation === workload.generation)
  const isDone = !pod && last?.state === 'succeeded' && workload.spec.restart.policy !== 'always'
  return isDone ? { type: 'ready' } : { type: 'open', pod, trialEndMs: untilMs }
}

const isFailing = (pod: Pod): boolean => !isBlocked(pod) && (pod.failures ?? 0) >= FAILURES_MAX

/** Whether a pod fails again and again, and its next try is not worth waiting for. An update ends then. */
export const isGivenUp = (workload: Workload, pod: Pod, nowMs: number): boolean =>
  isFailing(pod) && hasFailed(workload, pod, nowMs)

const hasFailed = ({ spec, rollout }: Workload, pod: Pod, nowMs: number): boolean => {
  if (pod.state === 'failed' || pod.containers.some(isFaulty)) return true
  const { progressDeadlineMs: deadlineMs } = spec.update
  if (deadlineMs === undefined) return triedMs(spec.restart, pod.failures ?? 0) >= TRIED_MS_MAX
  // A first start is no update.
  return deadlineMs !== null && nowMs - (rollout?.progressedAtMs ?? pod.createdAtMs) >= deadlineMs
}

/** Nothing that it may still get would help. */
const isFaulty = ({ refusedFor, exitCode, wasProven }: ContainerStatus): boolean =>
  refusedFor === 'command' || COMMAND_EXIT_CODES.has(exitCode) || wasProven === true

/** The pauses between its tries. A long pull before the first one does not count. */
const triedMs = (policy: RestartPolicy, failures: number): number => {
  let sumMs = 0
  for (let restart = 0; restart < failures - 1 && sumMs < TRIED_MS_MAX; restart++)
    sumMs += Math.max(TRY_MS_MIN, backoffMs(policy.backoffMs, policy.backoffMsMax, restart))
  return sumMs
}

/** The pod that fails in this slot again and again; null: none does. A port in use and a lost node are no faults of the version. */
export const failingPodOf = ({ nodes }: State, workload: Workload, view: SlotView): Pod | null => {
  const pod = newestOf(workload, view)
  if (pod && isFailing(pod)) return pod
  const ended = view.past.filter(({ generation }) => generation === workload.generation)
  if (!pod && ended.at(-1)?.state === 'succeeded') return null
  return ended.findLast(one => one.state === 'failed' && nodes.get(one.node)?.state === 'alive') ?? null
}

const newestOf = (workload: Workload, { current, outgoing }: SlotView): Pod | null =>
  [current, outgoing].find(one => one !== null && !isOutdated(one, workload)) ?? null
