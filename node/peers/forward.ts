/** Forwards a client's API request to another node, and returns that node's reply. */
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import type { ForwardReply, OutgoingRequest } from './forwarding.ts'
import { type CallPeer, cutShort, type Peer } from './peer.ts'
import type { PeerReply } from './peer-message.ts'
import type { Uploads } from './uploads.ts'

/**
 * Bodies up to this size are sent inline. The other node pulls larger bodies, and those of unknown length, with an
 * `upload` call.
 */
const CONTENT_BYTES_MAX = 64 * 1024

export type ForwardDeps = { readonly ask: CallPeer; readonly uploads: Uploads }

export const forward = async (
  deps: ForwardDeps,
  peer: Peer,
  request: OutgoingRequest,
): Promise<ForwardReply> => {
  const { method, path, headers, requestId, caller, signal } = request
  const upload = deps.uploads.open(peer.id)
  signal.addEventListener('abort', upload.close, { once: true })
  try {
    const content = isSmall(headers) ? await buffer(request.bytes()) : null
    if (content === null) upload.give('body', request.bytes())
    const parameters = withoutNode(request.parameters)
    const call = { method, path, parameters, headers, requestId, caller, content, upload: upload.id }
    const responses = deps.ask(peer, { type: 'forward', ...call }, signal)
    const { value: head } = await responses.next()
    if (head?.type !== 'head') throw cutShort(peer)
    const { status } = head
    const output = bytesOf(responses, upload.close)
    if (head.connects !== true) return { status, headers: head.headers, body: output }
    return {
      status,
      headers: head.headers,
      async connect(connection) {
        // A client may half-close its connection and continue to read.
        upload.give('connection', connection.iterator({ destroyOnReturn: false }))
        await pipeline(output, connection, { end: false })
      },
    }
  } catch (thrown) {
    upload.close()
    throw thrown
  }
}

/** Removes `?node=`, so that the other node serves the request itself instead of forwarding it again. */
const withoutNode = ({
  node: _chosen,
  ...others
}: OutgoingRequest['parameters']): OutgoingRequest['parameters'] => others

const isSmall = (headers: OutgoingRequest['headers']): boolean =>
  headers['transfer-encoding'] === undefined && Number(headers['content-length'] ?? 0) <= CONTENT_BYTES_MAX

async function* bytesOf(responses: AsyncIterable<PeerReply>, close: () => void): AsyncGenerator<Uint8Array> {
  try {
    for await (const response of responses) if (response.type === 'bytes') yield response.bytes
  } finally {
    close()
  }
}
