/** Routes that stream events and logs as JSON lines. */

import type { Pod, State } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { nearest } from '../../../api/manifests/nearest.ts'
import type { LogTarget } from '../../../api/operations/logs.ts'
import { VIEWER } from '../../../api/operations/operation.ts'
import { ownTarget } from '../../../api/requests/access.ts'
import { listed } from '../../../api/requests/names.ts'
import { jsonLines, type Reply } from '../../../api/requests/reply.ts'
import { type ApiRequest, queryFlag, queryInteger } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { Failure, invalid, notFound } from '../../../diagnostics/errors.ts'
import type { LogView } from '../schema/api.ts'
import { eventsView } from '../views/access.ts'
import { checkTarget, logTarget, previousTarget } from '../views/target.ts'
import { route } from './endpoint.ts'

const TAIL_MAX = 100_000

export const streamRoutes = ({ gateway, clock, operations }: DialectDeps): readonly Route[] => {
  const logs = async (
    request: ApiRequest,
    targets: readonly string[],
    { isPrevious }: { readonly isPrevious: boolean },
  ): Promise<Reply<AsyncIterable<LogView>>> => {
    const state = gateway.state()
    for (const target of targets) checkTarget(state, target, request.caller)
    const pods = anyOf(targets.map(target => (isPrevious ? previousTarget : logTarget)(state, target)))
    const { container = null } = request.query
    if (container !== null) checkContainer(state, pods.pods(state), container)
    const follow = queryFlag(request, 'follow')
    if (follow && isPrevious) throw invalid('the logs of a previous run cannot be followed: omit follow')
    const tail = queryInteger(request, 'tail', { min: 0, max: TAIL_MAX })
    const input = { target: pods, container, follow, tail, sinceMs: parseSince(request), isPrevious }
    return jsonLines(await operations.logs.read.run(request, input))
  }
  return [
    route('GET', '/events', VIEWER, request => {
      const fromIndex = queryInteger(request, 'from', { min: 0, max: Number.MAX_SAFE_INTEGER }) ?? 0
      const watched = gateway.events({
        fromIndex,
        follow: queryFlag(request, 'follow'),
        signal: request.signal,
      })
      return jsonLines(eventsView(watched, { nowMs: () => clock.wallMs(), caller: request.caller }))
    }),
    route('GET', '/logs/:target', operations.logs.read.access, (request, { target = '' }) =>
      logs(request, [target], { isPrevious: false }),
    ),
    route('GET', '/logs', operations.logs.read.access, request => {
      const named = request.parameters.target ?? []
      const targets = named.map(name => ownTarget(name, request.caller, gateway.state()))
      if (targets.length === 0) throw invalid('target is missing: it names a workload or a pod')
      return logs(request, targets, { isPrevious: queryFlag(request, 'previous') })
    }),
    // A separate path, because older nodes would ignore a new parameter and return all runs.
    route('GET', '/logs/:target/previous', operations.logs.read.access, (request, { target = '' }) =>
      logs(request, [target], { isPrevious: true }),
    ),
  ]
}

/** The union of several targets. A pod that matches more than one is included once. */
const anyOf = (targets: readonly LogTarget[]): LogTarget => ({
  pods: state => [...new Set(targets.flatMap(target => target.pods(state)))],
  isOnePod: targets.every(target => target.isOnePod),
})

/** Parses `?since=` as ISO 8601. Returns 0 if it is absent. Throws E_INVALID. */
const parseSince = ({ query: { since } }: ApiRequest): number => {
  if (since === undefined) return 0
  const atMs = Date.parse(since)
  if (!Number.isNaN(atMs)) return Math.max(0, atMs)
  throw new Failure('E_INVALID', `since must be a time such as 2026-01-31T12:00:00Z, got "${since}"`, {
    facts: { field: 'since' },
  })
}

/** Throws E_NOT_FOUND if no pod has the container, because a following client would otherwise wait forever. */
const checkContainer = (state: State, pods: readonly Pod[], container: string): void => {
  const specs = pods.flatMap(pod => state.workloads.get(pod.workload)?.spec.pod.containers ?? [])
  const names = new Set([...specs, ...pods.flatMap(pod => pod.containers)].map(({ name }) => name))
  if (names.has(container) || names.size === 0) return
  const guess = nearest(container, names)
  throw notFound({
    message: `there is no container "${container}"`,
    why: `the pods have ${listed([...names])}`,
    ...(guess === null ? {} : { try: `did you mean "${guess}"?` }),
    facts: { container, ...(guess === null ? {} : { guess }) },
  })
}
