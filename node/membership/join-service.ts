/**
 * The members' side of a join. Any member answers, and this is the only protocol for non-members. Malformed requests are refused, and
 * nothing is written to the log before the sender has proven a valid secret.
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
  type StandingReply,
  textOfOwner,
} from './join-messages.ts'
import { type Handshake, isProof } from './join-proof.ts'

const SUBMIT_TIMEOUT_MS = 15_000
/** Wrong proofs for each address and minute. A typing error needs a few, and guessing a secret 2^159. */
export const WRONG_PROOFS_PER_MINUTE = 10
/** Nodes between `hello` and `admit`. With more, the oldest one must start again. */
const GREETED_MAX = 1_024

export type JoinService = {
  readonly transport: Pick<Transport, 'onCall' | 'self'>
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'barrier'>
  readonly clock: Clock
  readonly log: Log
  /** Called for each refusal, for the audit trail. `token` is the id of a known token, else null. */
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
  const greeted = new Map<PeerId, Nonces>()
  const wrongProofs = new HostCounts(clock)

  const greet = (from: PeerId, joinerNonce: string): HelloReply => {
    const cluster = clusterOf(consensus.state())
    const memberNonce = freshNonce()
    greeted.delete(from)
    greeted.set(from, { joinerNonce, memberNonce })
    const [oldest] = greeted.keys()
    if (greeted.size > GREETED_MAX && oldest !== undefined) greeted.delete(oldest)
    const statement = { says: 'join', nonce: joinerNonce, asker: from, member: transport.self } as const
    const signature = signAs(cluster, statement)
    return {
      clusterPublicKey: cluster.publicKey,
      signature,
      nonce: memberNonce,
      ranges: cluster.network ?? null,
    }
  }

  transport.onCall('join', async function* ({ from, host, request }) {
    const asked = joinRequest(request)
    if (asked === undefined) throw new Failure('E_INVALID', 'that is not a join request')
    switch (asked.type) {
      case 'hello':
        yield greet(from, asked.nonce)
        return
      case 'standing':
        yield {
          ...removalAnswerOf(consensus.state(), { nonce: asked.nonce, asker: from, member: transport.self }),
          ...(await addressOf(consensus.state(), asked, from)),
        }
        return
      case 'admit': {
        const nonces = greeted.get(from)
        // Each nonce is used only once, also for a failed attempt.
        greeted.delete(from)
        if (wrongProofs.of(host) >= WRONG_PROOFS_PER_MINUTE) throw tooMany()
        const onWrongProof = () => wrongProofs.add(host)
        yield await admit(service, asked, { from, host, nonces, onWrongProof })
      }
    }
  })
}

/** The answer `left` is signed with the cluster's key, because the asker then ends its pods. */
const removalAnswerOf = (
  state: State,
  parts: { readonly nonce: string; readonly asker: PeerId; readonly member: PeerId },
): StandingReply => {
  if (departedOf(state, parts.asker as NodeId) !== null)
    return { isLeft: true, signature: signAs(clusterOf(state), { says: 'left', ...parts }) }
  return { isLeft: false, signature: '' }
}

/** Only for an asker with the node's own key, such as a second process of the same node (`duplicate.ts`). */
const addressOf = async (
  state: State,
  { owner, nonce }: Extract<JoinRequest, { type: 'standing' }>,
  asker: PeerId,
): Promise<Pick<StandingReply, 'address'>> => {
  const address = state.nodes.get(owner?.id as NodeId)?.peerAddress
  if (owner === undefined || address === undefined) return {}
  return (await isSignedBy(owner.id, textOfOwner({ nonce, asker }), owner.signature)) ? { address } : {}
}

type Attempt = Pick<Call, 'from' | 'host'> & {
  readonly nonces: Nonces | undefined
  readonly onWrongProof: () => void
}

const admit = async (
  { transport, consensus, clock, log, onRefused }: JoinService,
  asked: AdmitRequest,
  { from, host, nonces, onWrongProof }: Attempt,
): Promise<AdmitReply> => {
  const { facts, tokenId, requestId } = asked
  const cluster = clusterOf(consensus.state())
  if (facts.id !== from) throw new Failure('E_INVALID', 'a node can only ask for itself')
  if (nonces === undefined)
    throw new Failure('E_INVALID', 'a proof needs a nonce, and this node has not asked for one')
  const commandNow = (): Join => ({
    type: 'node/Join',
    atMs: clock.wallMs(),
    node: facts,
    tokenId,
    secretHash: provenHash(consensus.state().tokens.get(tokenId)?.secretHash, asked.proof, {
      clusterPublicKey: cluster.publicKey,
      member: transport.self,
      joiner: from,
      tokenId,
      ...nonces,
    }),
  })
  const refuse = ({ code, message }: Refusal): never => {
    if (code === 'E_JOIN_TOKEN_UNKNOWN') onWrongProof()
    log.warn('join refused', { peer: from, host, token: tokenId, code })
    onRefused?.({ peer: from, host, token: consensus.state().tokens.get(tokenId)?.id ?? null, code })
    throw refusalOf(code, message)
  }
  // A non-member must not write to the log. The own replica may lack a new token, so a refusal is checked again after a barrier.
  if (refusalBeforeLog(consensus.state(), commandNow()) !== null)
    await consensus.barrier({ timeoutMs: SUBMIT_TIMEOUT_MS })
  const command = commandNow()
  const early = refusalBeforeLog(consensus.state(), command)
  if (early !== null) refuse(early)
  const outcome = await consensus.submit(command, {
    // The id from the node alone could be that of another request, whose result it would get.
    requestId: `join ${from} ${requestId}`,
    timeoutMs: SUBMIT_TIMEOUT_MS,
  })
  if (!outcome.ok) refuse(outcome.refusal)
  log.info('node joined', { peer: from, host, name: facts.name, token: tokenId })
  return {
    clusterId: cluster.id,
    clusterName: cluster.name,
    members: membersOf(consensus.state(), from),
  }
}

/** The token's hash in the log, if the node has proven the secret; else a hash that no token has. */
const provenHash = (keptHash: string | undefined, proof: string, handshake: Handshake): string =>
  isProof(keptHash, proof, handshake) && keptHash !== undefined ? keptHash : ''

type Join = Extract<Command, { type: 'node/Join' }>

/** Why the request must not get into the log; null: the sender has a valid token or is a member. */
const refusalBeforeLog = (state: State, { node, tokenId, secretHash, atMs }: Join): Refusal | null => {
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
    message: 'too many wrong tokens from this address',
    why: 'the number of attempts is limited, so that no token can be guessed',
    try: 'wait a minute, then use a new token: on any member, tutti token create',
  })

const refusalOf = (code: ErrorCode, message: string): Failure =>
  new Failure(code, {
    message: `the cluster refused the join: ${message}`,
    ...(code.startsWith('E_JOIN_TOKEN') ? { try: 'on any member: tutti token create' } : {}),
    ...(code === 'E_NAME_TAKEN' ? { try: 'tutti start --name ANOTHER …' } : {}),
    ...(code === 'E_VERSION' ? { try: 'see the versions: tutti nodes -o wide' } : {}),
    ...(code === 'E_NODE_LEFT' ? { try: 'move the data directory away, then join again' } : {}),
    ...(code === 'E_LOG_LOST' ? LOG_LOST : {}),
  })

const LOG_LOST = {
  why: 'a node that has lost entries it confirmed must not vote again with the same key',
  try: 'tutti repair --join HOST:PORT --token TOKEN with the same --data, which fetches its state from that member',
}
