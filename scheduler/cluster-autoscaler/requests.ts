/** Tracks the requests to add or remove machines: which are still open, which have timed out, and when to retry. */

import { formatCount } from '../events/machine-phrases.ts'
import type { MachineRequest, MachineSettings } from '../model/machines.ts'
import type { Node, NodeId } from '../model/node.ts'
import { backoffMs } from '../primitives/backoff.ts'
import { REQUESTS_MAX, START_MS_DEFAULT, truncate } from '../rules/nodes/machine-settings.ts'
import type { State } from '../state/state.ts'
import { type Expected, isElastic } from './demand.ts'

const PAUSE_MS = 5_000
const PAUSE_MS_MAX = 600_000

/** Exponential backoff: the delay before the next call of the operator's hook. */
export const pauseMs = (failures: number): number =>
  failures === 0 ? 0 : backoffMs(PAUSE_MS, PAUSE_MS_MAX, failures - 1)

export const isOpen = ({ endedAtMs }: MachineRequest): boolean => endedAtMs === undefined

export const changed = (
  requests: readonly MachineRequest[],
  id: string,
  facts: Partial<MachineRequest>,
): readonly MachineRequest[] =>
  requests.map(request => (request.id === id ? { ...request, ...facts } : request))

/** Appends a request. Beyond `REQUESTS_MAX`, the oldest finished requests are dropped. */
export const added = (
  requests: readonly MachineRequest[],
  request: MachineRequest,
): readonly MachineRequest[] => {
  let surplus = requests.length + 1 - REQUESTS_MAX
  return [...requests.filter(one => isOpen(one) || surplus-- <= 0), request]
}

/**
 * Returns the machines that have yet to join, by request id. Each node that has joined counts toward the oldest earlier
 * request that it matches.
 */
export const expectedOf = (
  { nodes }: Pick<State, 'nodes'>,
  requests: readonly MachineRequest[],
): ReadonlyMap<string, Expected> => {
  const counted = new Set<NodeId>()
  const isNew = (node: Node, { afterIndex = 0, region }: MachineRequest): boolean =>
    isElastic(node) &&
    node.joinedIndex > afterIndex &&
    !counted.has(node.id) &&
    (region === undefined || node.labels.region === region)
  const expected = new Map<string, Expected>()
  for (const request of requests) {
    const { id, action, count, region, failures } = request
    // `failures` is set if the hook has rejected the request.
    if (action === 'remove' || failures !== undefined) continue
    const joined = [...nodes.values()].filter(node => isNew(node, request)).slice(0, count)
    for (const node of joined) counted.add(node.id)
    if (isOpen(request)) expected.set(id, { count: count - joined.length, region })
  }
  return expected
}

type Moment = { readonly nowMs: number; readonly settings: MachineSettings }

/** Marks requests as finished once all of their machines have joined, or `startMs` has elapsed. */
export const settled = (
  requests: readonly MachineRequest[],
  expected: ReadonlyMap<string, Expected>,
  { nowMs, settings: { startMs = START_MS_DEFAULT } }: Moment,
): readonly MachineRequest[] =>
  requests.map(request => {
    const missing = expected.get(request.id)
    if (missing === undefined) return request
    if (missing.count === 0) return { ...request, endedAtMs: nowMs }
    if (nowMs - request.atMs < startMs) return request
    const problem = `${formatCount(missing.count)} of ${request.count} did not join within ${Math.round(startMs / 1_000)} s`
    return { ...request, endedAtMs: nowMs, problem }
  })

/** Returns the earliest time for the next scale-up, with backoff after consecutive failed requests. */
export const nextRequestMs = (requests: readonly MachineRequest[]): number => {
  const ended = requests.filter(request => request.action === 'add' && !isOpen(request))
  const failures = ended.length - 1 - ended.findLastIndex(({ problem }) => problem === undefined)
  return failures === 0 ? 0 : ended.at(-1)!.endedAtMs! + pauseMs(failures)
}

type HookResult = {
  /** The hook's error, or null if the hook succeeded. */
  readonly problem: string | null
  readonly nowMs: number
}

/**
 * Records the result of a hook call. A failed removal stays open and is retried. A failed scale-up is finished, and its
 * retry is a new request.
 */
export const withResult = (
  requests: readonly MachineRequest[],
  id: string,
  { problem, nowMs }: HookResult,
): readonly MachineRequest[] =>
  requests.map(request => {
    if (request.id !== id || !isOpen(request)) return request
    if (problem === null) return { ...request, answeredAtMs: nowMs }
    const { action, failures = 0 } = request
    const ended = action === 'add' ? { endedAtMs: nowMs } : {}
    return { ...request, ...ended, failures: failures + 1, problem: truncate(problem) }
  })
