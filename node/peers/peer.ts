/** Identifies another node, and builds the errors for calls that fail to reach it. */
import { Failure } from '../diagnostics/errors.ts'
import type { PeerId } from '../transport/transport.ts'
import type { PeerCall, PeerReply } from './peer-message.ts'

export type Peer = {
  readonly id: PeerId
  readonly name: string
  /** The protocol version from the node's row in the state. Absent if it is 1 or unknown. */
  readonly protocol?: number
}

/** Sends a call and streams its responses, without heartbeats. */
export type CallPeer = (peer: Peer, call: PeerCall, signal: AbortSignal) => AsyncGenerator<PeerReply>

export const silent = (peer: Peer): Failure => new Failure('E_TIMEOUT', `${peer.name} stopped responding`)

export const cutShort = (peer: Peer): Failure =>
  unreachable(peer, new Failure('E_UNREACHABLE', `${peer.name} ended its response prematurely`))

/** Adds the node's name to connection failures. Errors that the node itself returned are passed on unchanged. */
export const unreachable = (peer: Peer, failure: Failure): Failure => {
  if (failure.code !== 'E_UNREACHABLE' && failure.code !== 'E_TIMEOUT') return failure
  return new Failure(
    'E_UNREACHABLE',
    { message: `node ${peer.name} does not answer`, why: failure.message, try: 'tutti nodes' },
    { facts: { node: peer.name }, cause: failure },
  )
}
