/**
 * Pending ACME challenges, stored as objects in the replicated state. Every node uses them to recognize the cluster's
 * own HTTP-01 tokens, and proxies requests for all other tokens to the pods. A new leader uses them to clean up the TXT
 * records that its predecessor has left.
 */
import { createHash, randomBytes } from 'node:crypto'
import { defineKind, type NodeId, protocolOf, type State } from '../../scheduler/index.ts'
import type { Consensus } from '../consensus/consensus.ts'
import type { TxtRecord } from './dns/providers.ts'

export const CHALLENGE_KIND = defineKind<PendingChallenge>('acme-challenge')

export type PendingChallenge = {
  /** The Raft term of the leader that started the challenge. */
  readonly term: number
  /** Absent for HTTP-01. `provider` is the name of the DNS provider's secret. */
  readonly dns?: { readonly provider: string; readonly record: TxtRecord }
}

/** Hashes the token, because the ACME server chooses it and it may not be a valid object name. */
export const challengeNameOf = (token: string): string => createHash('sha256').update(token).digest('hex')

export const listChallenges = (state: State): readonly (PendingChallenge & { readonly name: string })[] =>
  CHALLENGE_KIND.list(state).map(row => ({ term: 0, ...CHALLENGE_KIND.documentOf(row), name: row.spec.name }))

/** Nodes recognize preflight tokens by this prefix, so a preflight check needs no write to the Raft log. */
const PREFLIGHT_PREFIX = 'tutti-preflight-'

export const createPreflightToken = (): string => PREFLIGHT_PREFIX + randomBytes(18).toString('base64url')

const TOKEN = /^[\w-]{1,256}$/
/**
 * The read barrier is short: without a quorum the cluster orders nothing, and a pod's own ACME challenge must not be
 * delayed for long.
 */
const BARRIER_TIMEOUT_MS = 2_000
/**
 * Leaders with an earlier cluster protocol version do not record their tokens, so every token is then treated as the
 * cluster's own.
 */
const FIRST_PROTOCOL_WITH_TOKENS = 5

/** Returns a function that checks whether an HTTP-01 token is the cluster's own. */
export const createTokenCheck = (
  consensus: Pick<Consensus, 'state' | 'status' | 'barrier'>,
): ((token: string) => Promise<boolean>) => {
  let running: Promise<unknown> = Promise.resolve()
  let queued: Promise<unknown> | null = null

  /**
   * Waits for a read barrier. Any client can send tokens, so concurrent requests are coalesced into one barrier. They
   * wait for the next barrier, because the one in flight may have started before the token was written.
   */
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
    // The validation request may arrive before the challenge has been replicated to this node.
    await catchUp()
    return isPending(token)
  }
}
