/** The two kinds of response: a `Reply` with a body, and a `Takeover`, which hijacks the connection. */
import type { Duplex } from 'node:stream'

declare const CONTENT: unique symbol

export type Reply<Content = unknown> = {
  /** A phantom field that is never set. It lets the type checker compare a serialized body with the documented one. */
  readonly [CONTENT]?: Content
  readonly status: number
  /** Header names are lower case. With `keep-alive: timeout=SECONDS`, the idle connection stays open for that time. */
  readonly headers: Readonly<Record<string, string>>
  /** The whole body, or a stream of chunks. The server pulls the next chunk only when the previous one is sent. */
  readonly body: string | Uint8Array | AsyncIterable<string | Uint8Array>
}

/**
 * A hijacked connection: after the response head it carries another protocol, in both directions. A client that
 * requested an upgrade gets `status`, usually 101, and the headers `connection` and `upgrade`. Any other client gets
 * 200, and sends its input as the request body.
 */
export type Takeover = {
  readonly status: number
  /** Header names are lower case. */
  readonly headers: Readonly<Record<string, string>>
  /**
   * Called after the head is sent. The connection closes when the promise settles. The request's signal aborts when the
   * client disconnects. A client may half-close and still read.
   */
  connect(connection: Duplex): Promise<void>
}

export const isTakeover = (reply: Reply | Takeover): reply is Takeover => 'connect' in reply

export const json = <Content>(value: Content, status = 200): Reply<Content> => ({
  status,
  headers: { 'content-type': 'application/json' },
  body: `${JSON.stringify(value)}\n`,
})

/** A reply without a body. Defaults to 204 No Content. */
export const empty = (status = 204): Reply => ({ status, headers: {}, body: '' })

/** Streams the values as newline-delimited JSON. */
export const jsonLines = <Line>(values: AsyncIterable<Line>): Reply<AsyncIterable<Line>> => ({
  status: 200,
  headers: { 'content-type': 'application/x-ndjson' },
  body: linesOf(values),
})

async function* linesOf(values: AsyncIterable<unknown>): AsyncGenerator<string> {
  for await (const value of values) yield `${JSON.stringify(value)}\n`
}

/** Whether the response is streamed or hijacked, and so may be long-lived. */
export const isStream = (reply: Reply | Takeover): boolean =>
  isTakeover(reply) || !(typeof reply.body === 'string' || reply.body instanceof Uint8Array)
