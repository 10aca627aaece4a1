/** The types of forwarded API requests and their replies, for both the forwarding and the receiving node. */
import type { Duplex } from 'node:stream'
import type { Caller } from './caller.ts'

type RequestHead = {
  readonly method: string
  /** The path without the query string, still percent-encoded. */
  readonly path: string
  /** All values of each query parameter. */
  readonly parameters: Readonly<Record<string, readonly string[]>>
  /** Headers by lowercase name, with credentials removed. */
  readonly headers: Readonly<Record<string, string>>
  readonly caller: Caller
  readonly requestId: string
  readonly signal: AbortSignal
}

/** Only one of `body` and `bytes` may be called, and only once. `body` is for peers that run an older version. */
export type OutgoingRequest = RequestHead & {
  body(): Promise<unknown>
  bytes(): AsyncIterable<Uint8Array>
}

export type IncomingRequest = RequestHead & {
  /** The request body, which can be read only once. */
  readonly content: AsyncIterable<Uint8Array>
}

type ReplyHead = { readonly status: number; readonly headers: Readonly<Record<string, string>> }

type PlainReply = ReplyHead & {
  readonly body: string | Uint8Array | AsyncIterable<string | Uint8Array>
}

/** A reply that takes over (hijacks) the client's connection. `connect` resolves when all output has been sent. */
export type ConnectionReply = ReplyHead & { connect(connection: Duplex): Promise<void> }

export type ForwardReply = PlainReply | ConnectionReply

/** Builds a request that originates on this node, with a JSON body. */
export const ownRequest = (
  head: Pick<RequestHead, 'method' | 'path' | 'caller' | 'requestId' | 'signal'>,
  body?: unknown,
): OutgoingRequest => ({
  ...head,
  parameters: {},
  headers: {},
  body: async () => body,
  async *bytes() {
    if (body !== undefined) yield Buffer.from(JSON.stringify(body))
  },
})

/** Reads the whole body as a string. Throws for a reply that takes over the connection. */
export const replyText = async (reply: ForwardReply): Promise<string> => {
  if ('connect' in reply) throw new Error('cannot read an upgraded connection as a string')
  const { body } = reply
  if (typeof body === 'string') return body
  const chunks: Uint8Array[] = []
  for await (const chunk of body instanceof Uint8Array ? [body] : body) chunks.push(Buffer.from(chunk))
  return Buffer.concat(chunks).toString('utf8')
}
