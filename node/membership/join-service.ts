/**
 * The server side of the join protocol. Every member serves it, and it is the only protocol open to non-members.
 * Malformed requests are rejected, and nothing is written to the Raft log before the sender has proven a valid token.
 */
import {
  type Cluster,
  type Command,
  checkJoinToken,
  checkProtocol,
  departedOf,
  type NodeId,
  type Refusal,
  type State,
} from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { type ErrorCode, Failure } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { HostCounts } from '../measures/host-counts.ts'
import { isSignedBy } from '../transport/identity.ts'
import type { Call, PeerId, Transport } from '../transport/transport.ts'
import { signAs } from './cluster-proof.ts'
import { freshNonce } from './join.ts'
import {
  type AdmitReply,
  type AdmitRequest,
  type HelloReply,
  type JoinRequest,
  joinRequest,
  ownerStatement,
  type StandingReply,
} from './join-messages.ts'
import { type Handshake, isProof } from './join-proof.ts'

const SUBMIT_TIMEOUT_MS = 15_000
/**
 * The rate limit for invalid token proofs per client address. A typo needs a few attempts, and guessing a secret needs
 * 2^159.
 */
export const WRONG_PROOFS_PER_MINUTE = 10
/**
 * The most handshakes that may be pending between `hello` and `admit`. Beyond that the oldest is evicted, and its node
 * must start over.
 */
const HANDSHAKES_MAX = 1_024

export type JoinService = {
  readonly transport: Pick<Transport, 'onCall' | 'self'>
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'barrier'>
  readonly clock: Clock
  readonly log: Log
  /** Called for each rejected join, for the audit log. `token` is the token's id, or null if the token is unknown. */
  readonly onRefused?: (refused: RefusedJoin) => void
}

export type RefusedJoin = {
  readonly peer: PeerId
  readonly host: string
  readonly token: string | null
  readonly code: ErrorCode
}

type Nonces = { readonly joinerNonce: string; readonly memberNonce: string }

export const serveJoins = (service: JoinService): void => {
  const { transport, consensus, clock } = service
  const handshakes = new Map<PeerId, Nonces>()
  const wrongProofs = new HostCounts(clock)

  const greet = (from: PeerId, joinerNonce: string): HelloReply => {
    const cluster = clusterOf(consensus.state())
    const memberNonce = freshNonce()
    handshakes.delete(from)
    handshakes.set(from, { joinerNonce, memberNonce })
    const [oldest] = handshakes.keys()
    if (handshakes.size > HANDSHAKES_MAX && oldest !== undefined) handshakes.delete(oldest)
    const statement = { says: 'join', nonce: joinerNonce, asker: from, member: transport.self } as const
    const signature = signAs(cluster, statement)
    return {
      clusterPublicKey: cluster.publicKey,
      signature,
      nonce: memberNonce,
      ranges: cluster.network ?? null,
    }
  }

  transport.onCall('join', async function* ({ from, host, request: payload }) {
    const request = joinRequest(payload)
    if (request === undefined) throw new Failure('E_INVALID', 'invalid join request')
    switch (request.type) {
      case 'hello':
        yield greet(from, request.nonce)
        return
      case 'standing':
        yield {
          ...removalStatus(consensus.state(), { nonce: request.nonce, asker: from, member: transport.self }),
          ...(await addressOf(consensus.state(), request, from)),
        }
        return
      case 'admit': {
        const nonces = handshakes.get(from)
        // Each nonce is used only once, also for a failed attempt.
        handshakes.delete(from)
        if (wrongProofs.of(host) >= WRONG_PROOFS_PER_MINUTE) throw tooMany()
        const onWrongProof = () => wrongProofs.add(host)
        yield await admit(service, request, { from, host, nonces, onWrongProof })
      }
    }
  })
}

/**
 * Reports whether the requester has left the cluster. A positive response is signed with the cluster key, because the
 * requester then stops its pods.
 */
const removalStatus = (
  state: State,
  parts: { readonly nonce: string; readonly asker: PeerId; readonly member: PeerId },
): StandingReply => {
  if (departedOf(state, parts.asker as NodeId) !== null)
    return { isLeft: true, signature: signAs(clusterOf(state), { says: 'left', ...parts }) }
  return { isLeft: false, signature: '' }
}

/**
 * Returns a node's recorded address, but only to a requester that holds that node's key, such as a second process of
 * the same node (`duplicate.ts`).
 */
const addressOf = async (
  state: State,
  { owner, nonce }: Extract<JoinRequest, { type: 'standing' }>,
  asker: PeerId,
): Promise<Pick<StandingReply, 'address'>> => {
  const address = state.nodes.get(owner?.id as NodeId)?.peerAddress
  if (owner === undefined || address === undefined) return {}
  return (await isSignedBy(owner.id, ownerStatement({ nonce, asker }), owner.signature)) ? { address } : {}
}

type Attempt = Pick<Call, 'from' | 'host'> & {
  readonly nonces: Nonces | undefined
  readonly onWrongProof: () => void
}

const admit = async (
  { transport, consensus, clock, log, onRefused }: JoinService,
  request: AdmitRequest,
  { from, host, nonces, onWrongProof }: Attempt,
): Promise<AdmitReply> => {
  const { facts, tokenId, requestId } = request
  const cluster = clusterOf(consensus.state())
  if (facts.id !== from) throw new Failure('E_INVALID', 'a node can only request its own admission')
  if (nonces === undefined)
    throw new Failure('E_INVALID', 'a proof requires a nonce, and this node has not requested one')
  const commandNow = (): Join => ({
    type: 'node/Join',
    atMs: clock.wallMs(),
    node: facts,
    tokenId,
    secretHash: provenHash(consensus.state().tokens.get(tokenId)?.secretHash, request.proof, {
      clusterPublicKey: cluster.publicKey,
      member: transport.self,
      joiner: from,
      tokenId,
      ...nonces,
    }),
  })
  const reject = ({ code, message }: Refusal): never => {
    if (code === 'E_JOIN_TOKEN_UNKNOWN') onWrongProof()
    log.warn('join rejected', { peer: from, host, token: tokenId, code })
    onRefused?.({ peer: from, host, token: consensus.state().tokens.get(tokenId)?.id ?? null, code })
    throw joinFailure(code, message)
  }
  // Validates before submitting, because a non-member must not write to the Raft log. The local replica may lack a new
  // token, so a rejection is checked again after a read barrier.
  if (validateJoin(consensus.state(), commandNow()) !== null)
    await consensus.barrier({ timeoutMs: SUBMIT_TIMEOUT_MS })
  const command = commandNow()
  const early = validateJoin(consensus.state(), command)
  if (early !== null) reject(early)
  const outcome = await consensus.submit(command, {
    // The id is scoped to the peer. Otherwise a node could reuse another request's id and receive its result.
    requestId: `join ${from} ${requestId}`,
    timeoutMs: SUBMIT_TIMEOUT_MS,
  })
  if (!outcome.ok) reject(outcome.refusal)
  log.info('node joined', { peer: from, host, name: facts.name, token: tokenId })
  return {
    clusterId: cluster.id,
    clusterName: cluster.name,
    members: membersOf(consensus.state(), from),
  }
}

/** Returns the token's stored hash if the proof is valid, or else the empty string, which matches no token. */
const provenHash = (storedHash: string | undefined, proof: string, handshake: Handshake): string =>
  isProof(storedHash, proof, handshake) && storedHash !== undefined ? storedHash : ''

type Join = Extract<Command, { type: 'node/Join' }>

/** Returns why the request must not reach the Raft log. Null if the sender has a valid token or is already a member. */
const validateJoin = (state: State, { node, tokenId, secretHash, atMs }: Join): Refusal | null => {
  const departed = departedOf(state, node.id)
  if (departed !== null)
    return { code: 'E_NODE_LEFT', message: `node ${departed.name} has left the cluster`, facts: {} }
  if (state.nodes.has(node.id)) return null
  return checkJoinToken(state.tokens.get(tokenId), secretHash, atMs) ?? checkProtocol(state, node)
}

const clusterOf = (state: State): Cluster => {
  if (state.cluster !== null) return state.cluster
  throw new Failure('E_NO_LEADER', {
    message: 'this node does not know its cluster yet',
    try: 'try again in a moment, or join through another member',
  })
}

const membersOf = (state: State, joiner: string): AdmitReply['members'] =>
  [...state.nodes.values()]
    .filter(node => node.id !== joiner && node.state !== 'left')
    .map(node => ({ id: node.id, addresses: [node.peerAddress] }))

const tooMany = (): Failure =>
  new Failure('E_BUSY', {
    message: 'too many invalid tokens from this address',
    why: 'the number of attempts is limited, so that no token can be guessed',
    try: 'wait a minute, then use a new token: on any member, tutti token create',
  })

const joinFailure = (code: ErrorCode, message: string): Failure =>
  new Failure(code, {
    message: `the cluster rejected the join: ${message}`,
    ...(code.startsWith('E_JOIN_TOKEN') ? { try: 'on any member: tutti token create' } : {}),
    ...(code === 'E_NAME_TAKEN' ? { try: 'tutti start --name ANOTHER …' } : {}),
    ...(code === 'E_VERSION' ? { try: 'see the versions: tutti nodes -o wide' } : {}),
    ...(code === 'E_NODE_LEFT' ? { try: 'move the data directory away, then join again' } : {}),
    ...(code === 'E_LOG_LOST' ? LOG_LOST : {}),
  })

const LOG_LOST = {
  why: 'a node that has lost acknowledged entries must not vote again with the same key',
  try: 'tutti repair --join HOST:PORT --token TOKEN with the same --data, which fetches its state from that member',
}
