/**
 * Forwards operator requests to the leader, because only the leader knows the connected schedulers and their offers.
 */

import type { DialectDeps } from '../../../api/dialect.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { RouteResult } from '../../../api/requests/route.ts'
import { hasCode } from '../../../diagnostics/errors.ts'
import { leaderRow } from '../views/master.ts'

/**
 * Forwards a request to the leader. Runs `handle` locally if this node is the leader, the request was already
 * forwarded, or no leader is reachable.
 */
export type OnLeader = (
  request: ApiRequest,
  handle: () => RouteResult | Promise<RouteResult>,
) => Promise<RouteResult>

export const createOnLeader =
  (deps: Pick<DialectDeps, 'gateway' | 'node' | 'peers'>): OnLeader =>
  async (request, handle) => {
    const leader = leaderRow(deps)
    if (leader === null || leader.id === deps.node.id || request.isForwarded) return handle()
    try {
      return await deps.peers.forward(leader, request)
    } catch (thrown) {
      if (hasCode(thrown, 'E_UNREACHABLE')) return handle()
      throw thrown
    }
  }
