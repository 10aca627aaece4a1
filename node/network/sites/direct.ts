/**
 * Sends one request to a pod on a dedicated connection, using Node's HTTP client. undici is faster, but it supports
 * neither `Expect` nor request trailers, and it treats an unsolicited 100 (Continue) as an error.
 */
import { request } from 'node:http'
import { connect, type Socket } from 'node:net'
import type { Readable } from 'node:stream'
import type { Resolver, Target } from '../proxy/balancer.ts'
import { KEEP_ALIVE } from '../proxy/connection.ts'
import { filterHeaders, grouped, valueIn } from './headers.ts'
import { DIAL_MS, RESPONSE_HEADER_BYTES_MAX } from './upstreams.ts'

/** The subset of undici's `DispatchController` that an `Exchange` uses. */
export type Controller = {
  readonly rawHeaders?: unknown
  readonly rawTrailers?: unknown
  abort(reason: Error): void
  pause(): void
  resume(): void
}

/**
 * Modelled on undici's `DispatchHandler`. The last call is one of `onResponseEnd`, `onResponseError` and `onSwitch`.
 */
export type Handler = {
  onRequestStart(controller: Controller): void
  onResponseStart(controller: Controller, status: number, headers: unknown, reason?: string): void
  onResponseData(controller: Controller, chunk: Buffer): void
  onResponseEnd(controller: Controller): void
  onResponseError(controller: Controller | undefined, error: Error): void
  /** Called when the pod responds with 101 (Switching Protocols). */
  onSwitch(headers: readonly string[], socket: Socket): void
}

type DirectRequest = {
  readonly method: string
  readonly path: string
  readonly headers: readonly string[]
  readonly body: Readable | null
  /** Called after the body has ended. */
  trailers(): readonly string[]
}

export const dispatchDirect = (
  { address, port }: Target,
  resolver: Resolver | undefined,
  direct: DirectRequest,
  handler: Handler,
): void => {
  const socket = connect({ host: address, port, lookup: resolver?.lookup, noDelay: true, ...KEEP_ALIVE })
  let isOver = false
  const fail = (error: Error): void => {
    socket.destroy()
    if (isOver) return
    isOver = true
    direct.body?.destroy()
    handler.onResponseError(undefined, error)
  }
  /** Wraps an event listener, because an uncaught exception would crash the daemon. */
  const guarded =
    <Values extends unknown[]>(listener: (...values: Values) => void) =>
    (...values: Values): void => {
      try {
        if (!isOver) listener(...values)
      } catch (thrown) {
        fail(thrown as Error)
      }
    }
  const finish = (): void => {
    isOver = true
  }
  const onTimeout = (): void => fail(new Error('the connection timed out'))
  socket.on('error', fail).setTimeout(DIAL_MS, onTimeout)
  socket.once(
    'connect',
    guarded(() => {
      socket.setTimeout(0, onTimeout)
      sendRequest(socket, direct, handler, { fail, guarded, finish })
    }),
  )
}

type Outcome = {
  fail(error: Error): void
  finish(): void
  guarded<Values extends unknown[]>(listener: (...values: Values) => void): (...values: Values) => void
}

const sendRequest = (socket: Socket, direct: DirectRequest, handler: Handler, outcome: Outcome): void => {
  const { fail, guarded, finish } = outcome
  const { method, path, body } = direct
  let incoming: Readable | null = null
  const controller = {
    rawHeaders: [] as readonly string[],
    rawTrailers: [] as readonly string[],
    abort: fail,
    pause: () => void incoming?.pause(),
    resume: () => void incoming?.resume(),
  }
  handler.onRequestStart(controller)
  if (socket.destroyed) return
  const outgoing = request({
    createConnection: () => socket,
    method,
    path,
    headers: withFraming(direct),
    maxHeaderSize: RESPONSE_HEADER_BYTES_MAX,
  })
  // From here on, Node's HTTP client reports socket errors, and only after any response that preceded them.
  socket.off('error', fail).on('error', () => undefined)
  outgoing.on('error', error => incoming === null && fail(error))
  outgoing.on(
    'information',
    guarded(({ statusCode, rawHeaders }) => {
      controller.rawHeaders = rawHeaders
      handler.onResponseStart(controller, statusCode, null)
    }),
  )
  outgoing.on(
    'upgrade',
    guarded(({ rawHeaders }, _socket, head) => {
      socket.unshift(head)
      handler.onSwitch(rawHeaders, socket)
      finish()
    }),
  )
  outgoing.on(
    'response',
    guarded(response => {
      incoming = response
      response.on('error', fail)
      if (response.statusCode === 101) throw new Error('the pod sent 101 without an upgrade protocol')
      controller.rawHeaders = response.rawHeaders
      handler.onResponseStart(controller, response.statusCode ?? 0, null, response.statusMessage)
      response.on(
        'data',
        guarded((chunk: Buffer) => handler.onResponseData(controller, chunk)),
      )
      response.on(
        'end',
        guarded(() => {
          controller.rawTrailers = response.rawTrailers
          handler.onResponseEnd(controller)
          finish()
          socket.destroy()
        }),
      )
    }),
  )
  if (body === null) return void outgoing.end()
  outgoing.flushHeaders()
  body.on('error', fail).pipe(outgoing, { end: false })
  body.on(
    'end',
    guarded(() => {
      outgoing.addTrailers(grouped(direct.trailers()))
      outgoing.end()
    }),
  )
}

/**
 * Sets the framing headers explicitly, because Node would choose the framing by method, and only a chunked body can
 * have trailers.
 */
const withFraming = ({ method, headers, body }: DirectRequest): readonly string[] => {
  const hasLength = valueIn(headers, 'content-length') !== undefined
  if (body === null) {
    const rest = filterHeaders(headers, name => name !== 'trailer')
    return hasLength || method === 'GET' || method === 'HEAD' ? rest : [...rest, 'content-length', '0']
  }
  if (hasLength && valueIn(headers, 'trailer') === undefined) return headers
  return [...filterHeaders(headers, name => name !== 'content-length'), 'transfer-encoding', 'chunked']
}
