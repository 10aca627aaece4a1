/** The logs of pods on any nodes, in the order of time. */
import { isEnded, type Pod, type PodId, type State, slotKey } from '../../../scheduler/index.ts'
import { createFanIn, mergeOrdered } from '../../async/stream.ts'
import { type Failure, invalid } from '../../diagnostics/errors.ts'
import type { LogOptions } from '../../peers/local-logs.ts'
import { isOwn } from '../requests/access.ts'
import { type OperationDeps, operation, VIEWER } from './operation.ts'
import { type PodLogLine, type PodLogsDeps, readPodLogs } from './pod-logs.ts'

/** Pods read at once for one request. */
const PODS_MAX = 100

/** Which pods to read. The set may change while their logs are followed. */
export type LogTarget = {
  pods(state: State): readonly Pod[]
  /** One pod, whatever happens to its workload. Its logs end with it. */
  readonly isOnePod: boolean
}

export type LogsInput = Omit<LogOptions, 'signal'> & {
  readonly target: LogTarget
  /** Null: all containers. */
  readonly container: string | null
}

type LogsRequest = LogsInput & Pick<LogOptions, 'signal'>

type ReadLogs = (request: LogsRequest) => AsyncIterable<PodLogLine>

export const logOperations = (deps: OperationDeps) => {
  const readLogs = createReadLogs({ ...deps, selfId: deps.node.id })
  return {
    /** Leaves out pods that the caller may not see. */
    read: operation('read logs', VIEWER, ({ caller, signal }, input: LogsInput) => {
      const { target } = input
      const pods = (state: State) =>
        target.pods(state).filter(pod => isOwn(pod.workload, caller) && !isOfEarlierWorkload(state, pod))
      return readLogs({ ...input, target: { ...target, pods }, signal })
    }),
  }
}

/** It was still stopping when a new workload took the name, perhaps for another tenant. */
const isOfEarlierWorkload = ({ workloads }: State, pod: Pod): boolean =>
  pod.createdIndex < (workloads.get(pod.workload)?.createdIndex ?? 0)

/** `tail` counts per pod. Throws E_INVALID at once for a target of more than PODS_MAX pods. */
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

/** The pod with the previous run: the same pod after a restart, else the one that failed in this slot. */
const lastEnded = (state: State, pod: Pod): Pod => {
  const hasEndedRun = pod.restarts > 0 || pod.containers.some(({ exitCode }) => exitCode !== null)
  if (isEnded(pod.state) || hasEndedRun) return pod
  const slot = [...(state.podsBySlot.get(slotKey(pod.workload, pod.slot)) ?? [])].map(id =>
    state.pods.get(id),
  )
  const hasExited = (other: Pod): boolean => other.state === 'failed' || other.state === 'succeeded'
  return (
    slot.findLast(other => other !== undefined && hasExited(other) && !isOfEarlierWorkload(state, other)) ??
    pod
  )
}

const compareTimes = ({ at: a }: PodLogLine, { at: b }: PodLogLine): number => (a < b ? -1 : a > b ? 1 : 0)

/** A pod that is silent, or whose node is slow, holds up the others for this long. */
const ORDER = { compare: compareTimes, firstMs: 1_500, nextMs: 200 }

const tooManyPods = (count: number): Failure =>
  invalid({
    message: `the logs of ${count} pods cannot be read at once`,
    why: `at most ${PODS_MAX} pods are read for one request`,
    try: 'name one slot, such as web.1, or a node, such as web@ash',
    facts: { count, countMax: PODS_MAX },
  })

/** Adds new pods of the target, such as replacements, as they appear in the state. */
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
