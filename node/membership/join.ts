/**
 * The client side of the join protocol, with mutual authentication. First the member proves that it holds the cluster
 * key that the token pins. Only then does the joining node prove that it has the token's secret, without sending it
 * (`join-proof.ts`). The member then commits the new node to the Raft log, and returns the member list.
 * `join-service.ts` is the server side.
 */
import { randomBytes, randomUUID } from 'node:crypto'
import type { ClusterNetwork, NodeRegistration } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { type ErrorCode, Failure } from '../diagnostics/errors.ts'
import type { Transport } from '../transport/transport.ts'
import { isSignedBy } from './cluster-proof.ts'
import { type AdmitReply, admitReply, helloReply } from './join-messages.ts'
import { proofOf } from './join-proof.ts'
import { type ParsedToken, parseToken, pinOf } from './token.ts'

export type Joined = AdmitReply

/**
 * A host without a node refuses the connection at once. A member may need seconds if fifty nodes are starting on its
 * machine.
 */
const HELLO_TIMEOUT_MS = 10_000
/** The member commits to the Raft log, which may require an election first. */
const ADMIT_TIMEOUT_MS = 20_000
const NONCE_BYTES = 32

/** Errors that every seed would return, so no further seed is tried. */
const FINAL: readonly ErrorCode[] = [
  'E_JOIN_TOKEN_UNKNOWN',
  'E_JOIN_TOKEN_EXPIRED',
  'E_JOIN_TOKEN_SPENT',
  'E_JOIN_TOKEN_REVOKED',
  'E_NAME_TAKEN',
  'E_VERSION',
  'E_NODE_LEFT',
  'E_LOG_LOST',
  'E_INVALID',
  'E_CONFLICT',
]

/**
 * Errors that mean the cluster cannot commit right now, for example during an election. The request is retried with the
 * same id.
 */
const TEMPORARY: readonly ErrorCode[] = ['E_NO_LEADER', 'E_NO_QUORUM', 'E_TIMEOUT', 'E_BUSY']
/** How long temporary errors are retried in total. */
const RETRY_MS_MAX = 20_000
const PAUSE_MS = 500

export type JoinOptions = {
  readonly clock: Clock
  readonly transport: Pick<Transport, 'callAddress' | 'self'>
  /** `host:port` of members, tried in this order. */
  readonly seeds: readonly string[]
  readonly token: string
  /** This node's row for the replicated state. */
  readonly facts: NodeRegistration
  /**
   * Called before the token is used. Throws E_CONFLICT if the cluster's pod or service CIDR cannot be used on this
   * machine.
   */
  readonly checkRanges?: (ranges: ClusterNetwork) => Promise<void>
}

/**
 * Resolves once the join is committed. Throws Failure: E_JOIN_…, E_NAME_TAKEN, E_NODE_LEFT, E_LOG_LOST, or
 * E_UNREACHABLE with the error of each seed.
 */
export const joinCluster = async (options: JoinOptions): Promise<Joined> => {
  const { transport, clock, seeds, facts } = options
  const token = parseToken(options.token)
  const requestId = randomUUID()
  const failures: Failure[] = []
  const untilMs = clock.monotonicMs() + RETRY_MS_MAX
  const joinThrough = async (seed: string): Promise<Joined> => {
    try {
      const member = await checkMember(transport, seed, token)
      if (member.ranges !== null) await options.checkRanges?.(member.ranges)
      return await requestAdmission(transport, { seed, member, token, facts, requestId })
    } catch (thrown) {
      if (!isTemporary(thrown) || clock.monotonicMs() >= untilMs) throw thrown
      await new Promise<void>(resolve => void clock.after(PAUSE_MS, resolve))
      return joinThrough(seed)
    }
  }
  for (const seed of seeds) {
    try {
      return await joinThrough(seed)
    } catch (thrown) {
      if (!(thrown instanceof Failure) || FINAL.includes(thrown.code)) throw thrown
      failures.push(thrown)
    }
  }
  const [first] = failures
  if (first !== undefined && (seeds.length === 1 || first.code === 'E_JOIN_WRONG_CLUSTER')) throw first
  throw new Failure('E_UNREACHABLE', {
    message: 'no member could be reached',
    why: failures.map((failure, position) => `${seeds[position]}: ${failure.message}`).join('; then '),
    try: 'check the addresses and that a node runs there: tutti status',
  })
}

/**
 * A closed connection is retried too: the member may be busy, or may have admitted this node on the previous attempt.
 */
const isTemporary = (thrown: unknown): boolean =>
  thrown instanceof Failure && (TEMPORARY.includes(thrown.code) || thrown.facts.isReached === true)

export type ProvenCaller = Pick<Transport, 'callAddress' | 'self'>

/** A member that has proven that it holds the cluster key, and the nonces for the next request. */
export type CheckedMember = {
  readonly id: string
  readonly clusterPublicKey: string
  readonly joinerNonce: string
  readonly memberNonce: string
  /** The cluster's pod and service CIDRs. Null if it has none, or the member runs an older version. */
  readonly ranges: ClusterNetwork | null
}

export const freshNonce = (): string => randomBytes(NONCE_BYTES).toString('base64')

/** Authenticates the peer at `seed`. Throws E_JOIN_WRONG_CLUSTER if it cannot prove that it holds the cluster key. */
export const checkMember = async (
  transport: ProvenCaller,
  seed: string,
  token: ParsedToken,
): Promise<CheckedMember> => {
  const nonce = freshNonce()
  const { member, answer } = await callAt(transport, seed, { type: 'hello', nonce }, HELLO_TIMEOUT_MS)
  const reply = helloReply(answer)
  if (reply !== undefined && pinOf(reply.clusterPublicKey) === token.pin) {
    const { clusterPublicKey, signature, nonce: memberNonce, ranges = null } = reply
    const statement = { says: 'join', nonce, asker: transport.self, member } as const
    if (isSignedBy(clusterPublicKey, statement, signature))
      return { id: member, clusterPublicKey, joinerNonce: nonce, memberNonce, ranges }
  }
  throw new Failure('E_JOIN_WRONG_CLUSTER', {
    message: `${seed} is not a member of the cluster that the token belongs to`,
    why: 'it could not prove that it holds the pinned cluster key, so the token was not sent to it',
    try: 'check the address, or create a token on that cluster: tutti token create',
  })
}

const requestAdmission = async (
  transport: ProvenCaller,
  attempt: {
    readonly seed: string
    readonly member: CheckedMember
    readonly token: ParsedToken
    readonly facts: NodeRegistration
    readonly requestId: string
  },
): Promise<Joined> => {
  const { seed, member, token, facts, requestId } = attempt
  const { id, clusterPublicKey, joinerNonce, memberNonce } = member
  const proof = proofOf(token.secret, {
    clusterPublicKey,
    tokenId: token.id,
    member: id,
    joiner: transport.self,
    memberNonce,
    joinerNonce,
  })
  const request = { type: 'admit', tokenId: token.id, proof, facts, requestId }
  const { answer } = await callAt(transport, seed, request, ADMIT_TIMEOUT_MS, id)
  const reply = admitReply(answer)
  if (reply !== undefined) return reply
  throw new Failure('E_UNREACHABLE', `${seed} sent a response that this version does not understand`)
}

/**
 * Sends a join protocol request once the connection has authenticated its peer. If `expected` is set, the peer must
 * have that id.
 */
export const callAt = async (
  transport: ProvenCaller,
  address: string,
  request: unknown,
  timeoutMs: number,
  expected: string | null = null,
): Promise<{ readonly member: string; readonly answer: unknown }> => {
  let member: string | null = null
  for await (const value of transport.callAddress(address, 'join', request, { timeoutMs })) {
    if (member !== null) return { member, answer: value }
    member = String(value)
    if (expected !== null && member !== expected)
      throw new Failure('E_UNREACHABLE', `the node at ${address} changed during the join`)
  }
  const message = `${address} closed the connection without a response`
  throw new Failure('E_UNREACHABLE', { message, facts: { isReached: true } })
}
