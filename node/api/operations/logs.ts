/** Reads the logs of pods on any nodes, merged by timestamp. */
import { isEnded, type Pod, type PodId, podsOfSlot, type State } from '../../../scheduler/index.ts'
import { createFanIn, mergeOrdered } from '../../async/stream.ts'
import { type Failure, invalid } from '../../diagnostics/errors.ts'
import type { LogOptions } from '../../peers/local-logs.ts'
import { isOwn } from '../requests/access.ts'
import { type OperationDeps, operation, VIEWER } from './operation.ts'
import { type PodLogLine, type PodLogsDeps, readPodLogs } from './pod-logs.ts'

/** The maximum number of pods that one request reads. */
const PODS_MAX = 100

/** Which pods to read. The set may change while their logs are followed. */
export type LogTarget = {
  pods(state: State): readonly Pod[]
  /** True if the target is one specific pod, regardless of its workload. The stream then ends with that pod. */
  readonly isOnePod: boolean
}

export type LogsInput = Omit<LogOptions, 'signal'> & {
  readonly target: LogTarget
  /** Null selects all containers. */
  readonly container: string | null
}

type LogsRequest = LogsInput & Pick<LogOptions, 'signal'>

type ReadLogs = (request: LogsRequest) => AsyncIterable<PodLogLine>

export const logOperations = (deps: OperationDeps) => {
  const readLogs = createReadLogs({ ...deps, selfId: deps.node.id })
  return {
    /** Reads the target's logs, and skips pods that the caller may not see. */
    read: operation('read logs', VIEWER, ({ caller, signal }, input: LogsInput) => {
      const { target } = input
      const pods = (state: State) =>
        target.pods(state).filter(pod => isOwn(pod.workload, caller) && !isOfEarlierWorkload(state, pod))
      return readLogs({ ...input, target: { ...target, pods }, signal })
    }),
  }
}

/** Whether the pod was still stopping when a new workload, perhaps of another tenant, reused the name. */
const isOfEarlierWorkload = ({ workloads }: State, pod: Pod): boolean =>
  pod.createdIndex < (workloads.get(pod.workload)?.createdIndex ?? 0)

/** `tail` applies per pod. Throws E_INVALID synchronously if the target has more than PODS_MAX pods. */
export const createReadLogs =
  (deps: PodLogsDeps): ReadLogs =>
  request => {
    const state = deps.gateway.state()
    const named = request.target.pods(state)
    const pods = request.isPrevious === true ? named.map(pod => lastEnded(state, pod)) : named
    if (pods.length > PODS_MAX) throw tooManyPods(pods.length)
    if (request.follow) return followPods(deps, request, pods)
    return mergeOrdered(
      pods.map(pod => readPodLogs(deps, pod, request)),
      compareTimes,
    )
  }

/**
 * Returns the pod that has the previous run: the same pod after a restart, and otherwise the last one that exited in
 * this slot (replica number).
 */
const lastEnded = (state: State, pod: Pod): Pod => {
  const hasEndedRun = pod.restarts > 0 || pod.containers.some(({ exitCode }) => exitCode !== null)
  if (isEnded(pod.state) || hasEndedRun) return pod
  const slot = podsOfSlot(state, pod.workload, pod.slot)
  const hasExited = (other: Pod): boolean => other.state === 'failed' || other.state === 'succeeded'
  return slot.findLast(other => hasExited(other) && !isOfEarlierWorkload(state, other)) ?? pod
}

const compareTimes = ({ at: a }: PodLogLine, { at: b }: PodLogLine): number => (a < b ? -1 : a > b ? 1 : 0)

/**
 * How long the merge waits for a quiet pod or a slow node: `firstMs` for its first line, and `nextMs` for later ones.
 */
const ORDER = { compare: compareTimes, firstMs: 1_500, nextMs: 200 }

const tooManyPods = (count: number): Failure =>
  invalid({
    message: `the logs of ${count} pods cannot be read at once`,
    why: `at most ${PODS_MAX} pods are read for one request`,
    try: 'name one slot, such as web.1, or a node, such as web@ash',
    facts: { count, countMax: PODS_MAX },
  })

/** Follows the logs, and adds the target's new pods, such as replacements, as they appear in the state. */
async function* followPods(
  deps: PodLogsDeps,
  request: LogsRequest,
  first: readonly Pod[],
): AsyncGenerator<PodLogLine> {
  const { gateway, clock } = deps
  const merged = createFanIn<PodLogLine>(request.signal, { ...ORDER, clock })
  const seen = new Set<PodId>()
  const add = (pods: readonly Pod[], tail: number | null): void => {
    for (const pod of pods) {
      if (seen.has(pod.id)) continue
      seen.add(pod.id)
      merged.add(readPodLogs(deps, pod, { ...request, tail }))
    }
  }
  add(first, request.tail)
  if (request.target.isOnePod) merged.seal()
  const unsubscribe = gateway.subscribe(() => add(request.target.pods(gateway.state()), null))
  try {
    yield* merged.values
  } finally {
    unsubscribe()
  }
}
