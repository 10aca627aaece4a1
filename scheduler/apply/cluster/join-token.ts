/** Validates join tokens. Expiry is checked against the command's timestamp, not a local clock. */

import type { Token } from '../../model/access.ts'
import type { Refusal } from '../../state/commands.ts'
import { refuse } from '../step.ts'

/**
 * Returns the rejection, or null if the token is valid. The secret is checked first, so callers without it learn
 * nothing about the token.
 */
export const checkJoinToken = (
  token: Token | undefined,
  secretHash: string,
  atMs: number,
): Refusal | null => {
  if (token?.kind !== 'join' || token.secretHash !== secretHash)
    return refuse('E_JOIN_TOKEN_UNKNOWN', 'this cluster has not issued that join token')
  const facts = { token: token.id }
  if (token.revoked) return refuse('E_JOIN_TOKEN_REVOKED', `token ${token.id} was revoked`, facts)
  if (atMs >= token.expiresAtMs)
    return refuse('E_JOIN_TOKEN_EXPIRED', `token ${token.id} has expired`, {
      ...facts,
      expiredMsAgo: atMs - token.expiresAtMs,
    })
  if (token.usesLeft === 0) return refuse('E_JOIN_TOKEN_SPENT', `token ${token.id} has no use left`, facts)
  return null
}
