/**
 * Pending challenges, as stored objects in the log. They tell every node which HTTP-01 tokens are the cluster's own, so that all other tokens
 * reach the pods. They also tell a new leader which TXT records its predecessor has left.
 */
import { createHash, randomBytes } from 'node:crypto'
import { defineKind, type NodeId, protocolOf, type State } from '../../scheduler/index.ts'
import type { Consensus } from '../consensus/consensus.ts'
import type { TxtRecord } from './dns/providers.ts'

export const CHALLENGE_KIND = defineKind<PendingChallenge>('acme-challenge')

export type PendingChallenge = {
  /** The Raft term of the leader that has begun it. */
  readonly term: number
  /** Absent: HTTP-01. `provider`: the name of its secret. */
  readonly dns?: { readonly provider: string; readonly record: TxtRecord }
}

/** The ACME server chooses the token, so it may be no valid object name. */
export const challengeNameOf = (token: string): string => createHash('sha256').update(token).digest('hex')

export const listChallenges = (state: State): readonly (PendingChallenge & { readonly name: string })[] =>
  CHALLENGE_KIND.list(state).map(row => ({ term: 0, ...CHALLENGE_KIND.documentOf(row), name: row.spec.name }))

/** Nodes recognise these tokens by the prefix, so a preflight writes nothing to the log. */
const PREFLIGHT_PREFIX = 'tutti-preflight-'

export const createPreflightToken = (): string => PREFLIGHT_PREFIX + randomBytes(18).toString('base64url')

const TOKEN = /^[\w-]{1,256}$/
/** Without a quorum nothing is ordered, and the pod's own challenge must not wait long. */
const BARRIER_TIMEOUT_MS = 2_000
/** Leaders of earlier protocols do not record their tokens. */
const FIRST_PROTOCOL_WITH_TOKENS = 5

/** The returned function says whether an HTTP-01 token is the cluster's own. */
export const createTokenCheck = (
  consensus: Pick<Consensus, 'state' | 'status' | 'barrier'>,
): ((token: string) => Promise<boolean>) => {
  let running: Promise<unknown> = Promise.resolve()
  let queued: Promise<unknown> | null = null

  /** Anybody can send tokens, so requests share one barrier: the next, because the running one may be older than the token. */
  const catchUp = (): Promise<unknown> => {
    queued ??= running.then(() => {
      queued = null
      running = consensus.barrier({ timeoutMs: BARRIER_TIMEOUT_MS }).catch(() => undefined)
      return running
    })
    return queued
  }

  const isPending = (token: string): boolean =>
    consensus.state().objects.has(CHALLENGE_KIND.key(challengeNameOf(token)))

  return async token => {
    if (!TOKEN.test(token)) return false
    if (token.startsWith(PREFLIGHT_PREFIX) || isPending(token)) return true
    const { role, leader } = consensus.status()
    if (role === 'leader') return false
    const row = leader === null ? undefined : consensus.state().nodes.get(leader as NodeId)
    if (row !== undefined && protocolOf(row) < FIRST_PROTOCOL_WITH_TOKENS) return true
    // The ACME server may be faster than the replication to this node.
    await catchUp()
    return isPending(token)
  }
}
