/** Only the leader knows which schedulers are connected and what they are offered. So it answers questions about that. */

import type { DialectDeps } from '../../../api/dialect.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Answer } from '../../../api/requests/route.ts'
import { hasCode } from '../../../diagnostics/errors.ts'
import { leaderRow } from './master.ts'

/** Without a leader, this node answers with what it knows. */
export type AskLeader = (request: ApiRequest, answer: () => Answer | Promise<Answer>) => Promise<Answer>

export const createAskLeader =
  (deps: Pick<DialectDeps, 'gateway' | 'node' | 'peers'>): AskLeader =>
  async (request, answer) => {
    const leader = leaderRow(deps)
    if (leader === null || leader.id === deps.node.id || request.isForwarded) return answer()
    try {
      return await deps.peers.forward(leader, request)
    } catch (thrown) {
      if (hasCode(thrown, 'E_UNREACHABLE')) return answer()
      throw thrown
    }
  }
