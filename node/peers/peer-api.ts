/** Calls to other nodes: forwarded requests, logs, clocks, digests and connectivity. */
import type { Clock } from '../async/clock.ts'
import { withDeadline } from '../async/stream.ts'
import { failureOf } from '../diagnostics/errors.ts'
import type { Transport } from '../transport/transport.ts'
import type { ConnectivityReport } from './connectivity-message.ts'
import { forward } from './forward.ts'
import type { ForwardReply, OutgoingRequest } from './forwarding.ts'
import type { LocalLogLine, LogOptions } from './local-logs.ts'
import { type AskPeer, cutShort, type Peer, silent, unreachable } from './peer.ts'
import { answerOf, type ImageAnswer, type ImageCall, type PeerAnswer, type PeerCall } from './peer-message.ts'
import type { StateDigest } from './state-digest.ts'
import type { NodeUse } from './stats-message.ts'
import { createUploads, type UploadPart, type Uploads } from './uploads.ts'
import type { VolumeQuestion } from './volume-message.ts'

/** To reach the node at all. */
const REACH_TIMEOUT_MS = 5_000
/** A node sends a heartbeat every 5 s while it works on an answer. Two may be late. */
const SILENCE_MS_MAX = 15_000

/** All throw E_UNREACHABLE naming the node when it does not answer, or stops answering. */
export type PeerApi = {
  /** Returns the peer's reply, even if that is an error. Resolves with the head; the body follows. */
  forward(peer: Peer, request: OutgoingRequest): Promise<ForwardReply>
  /** Bytes from clients of this node whose requests other nodes answer. */
  readonly uploads: Uploads
  /** Bytes from a client of the peer whose request this node answers. */
  readUpload(peer: Peer, id: string, part: UploadPart, signal: AbortSignal): AsyncIterable<Uint8Array>
  /** What the peer has of an image, and its archive if that is wanted. */
  image(
    peer: Peer,
    call: Omit<ImageCall, 'type'>,
    signal: AbortSignal,
  ): Promise<Omit<ImageAnswer, 'type'> & { readonly archive: AsyncIterable<Uint8Array> }>
  /** What the peer answers about its volumes. */
  volume(peer: Peer, call: VolumeQuestion, signal: AbortSignal): AsyncIterable<PeerAnswer>
  /** The log lines of one of the peer's pods. */
  logs(peer: Peer, pod: string, container: string | null, options: LogOptions): AsyncIterable<LocalLogLine>
  /** What the peer and its containers use now. */
  stats(peer: Peer, signal: AbortSignal): Promise<NodeUse>
  /** The peer's wall clock, milliseconds since the epoch. */
  wallMs(peer: Peer, signal: AbortSignal): Promise<number>
  /** The digest of the peer's state. */
  digest(peer: Peer, signal: AbortSignal): Promise<StateDigest>
  /** The text, as the peer sent it back. */
  echo(peer: Peer, text: string, signal: AbortSignal): Promise<string>
  /** How the peer reaches the other nodes. */
  survey(peer: Peer, signal: AbortSignal): Promise<ConnectivityReport>
}

export const createPeerApi = (transport: Pick<Transport, 'call'>, clock: Clock): PeerApi => {
  const uploads = createUploads()

  const ask: AskPeer = async function* (peer, call, signal) {
    const answers = transport.call(peer.id, 'api', call, { timeoutMs: REACH_TIMEOUT_MS, signal })
    try {
      for await (const value of withDeadline(answers, SILENCE_MS_MAX, clock, () => silent(peer))) {
        const answer = answerOf(value)
        if (answer.type !== 'open' && answer.type !== 'beat') yield answer
      }
    } catch (thrown) {
      throw unreachable(peer, failureOf(thrown))
    }
  }

  /** The first answer of the type. */
  const askFor = async <Type extends PeerAnswer['type']>(
    type: Type,
    peer: Peer,
    call: PeerCall,
    signal: AbortSignal,
  ): Promise<Extract<PeerAnswer, { readonly type: Type }>> => {
    for await (const answer of ask(peer, call, signal))
      if (answer.type === type) return answer as Extract<PeerAnswer, { readonly type: Type }>
    throw cutShort(peer)
  }

  return {
    forward: (peer, request) => forward({ ask, uploads }, peer, request),
    uploads,
    async *readUpload(peer, id, part, signal) {
      for await (const answer of ask(peer, { type: 'upload', id, part }, signal))
        if (answer.type === 'bytes') yield answer.bytes
    },
    async image(peer, call, signal) {
      const answers = ask(peer, { type: 'image', ...call }, signal)
      const first = await answers.next()
      if (first.done === true || first.value.type !== 'image') throw cutShort(peer)
      const { type: _, ...found } = first.value
      if (!call.isWanted) await answers.return(undefined)
      return { ...found, archive: bytesOf(answers) }
    },
    volume: (peer, call, signal) => ask(peer, { type: 'volume', ...call }, signal),
    async *logs(peer, pod, container, { signal, isPrevious = false, ...options }) {
      const call: PeerCall = { type: 'logs', pod, container, isPrevious, ...options }
      for await (const answer of ask(peer, call, signal)) if (answer.type === 'line') yield answer.line
    },
    stats: (peer, signal) => askFor('stats', peer, { type: 'stats' }, signal),
    wallMs: async (peer, signal) => (await askFor('time', peer, { type: 'clock' }, signal)).wallMs,
    digest: (peer, signal) => askFor('digest', peer, { type: 'digest' }, signal),
    echo: async (peer, text, signal) => (await askFor('echo', peer, { type: 'echo', text }, signal)).text,
    async survey(peer, signal) {
      const { mtu, sights } = await askFor('survey', peer, { type: 'survey' }, signal)
      return { mtu, sights }
    },
  }
}

async function* bytesOf(answers: AsyncIterable<PeerAnswer>): AsyncGenerator<Uint8Array> {
  for await (const answer of answers) if (answer.type === 'bytes') yield answer.bytes
}
