/**
 * Serves API requests that other nodes forward: converts the peer call to an API request, and streams the reply back as
 * peer messages.
 */
import { Duplex, PassThrough, Readable } from 'node:stream'
import type { Call } from '../transport/transport.ts'
import type { ConnectionReply, ForwardReply, IncomingRequest } from './forwarding.ts'
import type { PeerApi } from './peer-api.ts'
import type { PeerCall, PeerReply } from './peer-message.ts'

/** The chunk size, well below the transport's frame limit. */
const CHUNK_BYTES_MAX = 256 * 1024

export type ForwardHandlerDeps = {
  /** Handles the request as if a client had sent it to this node. Never throws. */
  answer(request: IncomingRequest): Promise<ForwardReply>
  readonly peers: Pick<PeerApi, 'readUpload'>
}

type CallContext = Pick<Call, 'from' | 'signal'>

export async function* answerForward(
  { answer, peers }: ForwardHandlerDeps,
  call: Extract<PeerCall, { readonly type: 'forward' }>,
  { from, signal }: CallContext,
): AsyncGenerator<PeerReply> {
  const { content, upload, caller, ...head } = call
  const client = { id: from, name: from }
  const reply = await answer({
    ...head,
    // `via` comes from the authenticated connection, so a message cannot claim to come from another node.
    caller: { ...caller, via: from },
    signal,
    content: content === null ? peers.readUpload(client, upload, 'body', signal) : singleChunk(content),
  })
  const { status, headers } = reply
  if ('connect' in reply) {
    yield { type: 'head', status, headers, connects: true }
    yield* serveConnection(reply, ended => peers.readUpload(client, upload, 'connection', ended), signal)
    return
  }
  const { body } = reply
  if (typeof body === 'string' || body instanceof Uint8Array) {
    const length = String(Buffer.byteLength(body))
    yield { type: 'head', status, headers: { 'content-length': length, ...headers } }
    if (call.method !== 'HEAD') yield* piecesOf(Buffer.from(body))
    return
  }
  yield { type: 'head', status, headers }
  if (call.method !== 'HEAD') for await (const chunk of body) yield* piecesOf(Buffer.from(chunk))
}

/**
 * Serves an upgraded connection: gives the reply a duplex stream that is tunnelled to the client through the forwarding
 * node, and yields the stream's output.
 */
async function* serveConnection(
  { connect }: ConnectionReply,
  readInput: (signal: AbortSignal) => AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): AsyncGenerator<PeerReply> {
  const ended = new AbortController()
  const output = new PassThrough()
  const input = Readable.from(readInput(ended.signal), { objectMode: false })
  const connection = Duplex.from({ readable: input, writable: output })
  const end = (): void => {
    ended.abort()
    connection.destroy()
  }
  // The reply's handler sees its connection close. Nothing else needs to receive the error.
  connection.on('error', () => undefined)
  signal.addEventListener('abort', end, { once: true })
  const done = connect(connection).then(
    () => void output.end(),
    (thrown: Error) => void output.destroy(thrown),
  )
  try {
    for await (const bytes of output) yield* piecesOf(bytes as Uint8Array)
    await done
  } finally {
    signal.removeEventListener('abort', end)
    end()
  }
}

export function* piecesOf(bytes: Uint8Array): Generator<PeerReply> {
  for (let start = 0; start < bytes.byteLength; start += CHUNK_BYTES_MAX)
    yield { type: 'bytes', bytes: bytes.subarray(start, start + CHUNK_BYTES_MAX) }
}

async function* singleChunk(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  if (bytes.byteLength > 0) yield bytes
}
