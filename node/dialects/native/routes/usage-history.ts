/** Routes for the history of resource usage. */
import type { DialectDeps } from '../../../api/dialect.ts'
import type { History } from '../../../api/operations/usage/history.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { json } from '../../../api/requests/reply.ts'
import { type ApiRequest, queryInteger } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { MINUTE_MS, MINUTES_MAX } from '../../../peers/history-message.ts'
import type { UsageHistoryView } from '../schema/usage-history.ts'
import { route } from './endpoint.ts'
import { listOf } from './envelope.ts'

const minutesOf = (request: ApiRequest): number =>
  queryInteger(request, 'minutes', { min: 1, max: MINUTES_MAX }) ?? MINUTES_MAX

export const usageHistoryRoutes = (deps: DialectDeps): readonly Route[] => {
  const { read, readNode } = deps.operations.history
  const reply = (history: History) =>
    json(listOf<UsageHistoryView>(viewInputOf(deps), [{ ...history, stepMs: MINUTE_MS }]))
  return [
    route('GET', '/stats/history', read.access, async request => {
      const { workload: workloads = [], site: sites = [] } = request.parameters
      return reply(await read.run(request, { workloads, sites, minutes: minutesOf(request) }))
    }),
    route('GET', '/stats/nodes/:name/history', readNode.access, async (request, { name = '' }) =>
      reply(await readNode.run(request, { name, minutes: minutesOf(request) })),
    ),
  ]
}
