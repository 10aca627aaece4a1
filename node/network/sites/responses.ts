/**
 * Sends the responses that the proxy generates itself, and hides the differences between Node's HTTP/1.1 and HTTP/2
 * responses.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { Http2ServerResponse } from 'node:http2'
import { grouped } from './headers.ts'

/** These types also stand for HTTP/2 requests and responses, whose compatibility API is nearly the same. */
export type WebRequest = IncomingMessage
export type WebResponse = ServerResponse

/** Thrown to reject a request with an HTTP status. `message` is a sentence for the end user. */
export class HttpError extends Error {
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

export const http2Of = (response: WebResponse): Http2ServerResponse | null =>
  (response as unknown) instanceof Http2ServerResponse ? (response as unknown as Http2ServerResponse) : null

/** Whether the client has closed its connection or reset its stream. */
export const isGone = (response: WebResponse): boolean =>
  http2Of(response)?.stream.destroyed ?? response.destroyed

/** Node throws for other reason phrases. Dropping them is safe, because they carry no meaning (RFC 9112, section 4). */
const REASON = /^[\t -~]*$/

export const writeHead = (response: WebResponse, status: number, headers: string[], reason = ''): void => {
  if (http2Of(response) !== null) response.writeHead(status, grouped(headers))
  else if (reason !== '' && REASON.test(reason)) response.writeHead(status, reason, headers)
  else response.writeHead(status, headers)
}

/**
 * Aborts a response, so that the client knows it is incomplete. Without an error, HTTP/2 would reset the stream with
 * NO_ERROR.
 */
export const breakOff = (response: WebResponse): void =>
  void response.destroy(http2Of(response) === null ? undefined : new Error('the response is incomplete'))

/** A complete response. `headers` must not include `Content-Length`. */
export type Reply = { readonly status: number; readonly headers: string[]; readonly body: string | Buffer }

/** A plain-text response. `text` is a sentence for the end user. */
export const textReply = (status: number, text: string, ...headers: readonly string[]): Reply => ({
  status,
  headers: ['content-type', 'text/plain; charset=utf-8', 'cache-control', 'no-store', ...headers],
  body: `${text}\n`,
})

export const redirectReply = (status: number, location: string): Reply => ({
  status,
  headers: ['location', location],
  body: '',
})

export const send = (response: WebResponse, { status, headers, body }: Reply): void => {
  if (response.headersSent) return
  writeHead(response, status, [...headers, 'content-length', `${Buffer.byteLength(body)}`])
  response.end(body.length === 0 || response.req.method === 'HEAD' ? undefined : body)
}

export const refuse = (response: WebResponse, status: number, text: string): void =>
  send(response, textReply(status, text))

/** Handles an exception by failing only this request. An uncaught exception would crash the daemon. */
export const failRequest = (response: WebResponse, thrown: unknown): void => {
  if (thrown instanceof HttpError && !response.headersSent) refuse(response, thrown.status, thrown.message)
  else breakOff(response)
}
