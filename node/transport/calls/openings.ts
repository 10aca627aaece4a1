/**
 * The handshake of a bidirectional stream: one request frame, then one frame that accepts or rejects it. After that
 * both sides send freely. A pipe has no half-close, so a protocol that needs one sends it as a frame.
 */

import { Failure, failureFrom, failureMessageOf, failureOf } from '../../diagnostics/errors.ts'
import { decode } from '../../encoding/codec.ts'
import type { Acceptor, Call } from '../transport.ts'
import { decodeRequest, encoded, type PlacedCall, timeoutFailure } from './calls.ts'
import type { Pipe, PipeSink } from './pipe.ts'

const ACCEPTED = 0
const REJECTED = 1

/** Routes inbound streams by the field `service` of their request. */
export class Acceptors {
  readonly #byService = new Map<unknown, Acceptor>()

  set(acceptor: Acceptor, service: string | undefined): void {
    this.#byService.set(service, acceptor)
  }

  readonly accept: Acceptor = async opening => {
    const { service } = Object(opening.request) as { readonly service?: unknown }
    const acceptor = this.#byService.get(service) ?? this.#byService.get(undefined)
    if (acceptor === undefined)
      throw new Failure('E_UNREACHABLE', 'the node does not accept such streams yet')
    return acceptor(opening)
  }
}

/** Serves the handshake of one inbound stream. */
export const acceptPipe = (
  pipe: Pipe,
  caller: Pick<Call, 'from' | 'host'>,
  acceptor: Acceptor,
  on: { onMalformed(reason: string): void },
): void => {
  const controller = new AbortController()
  const respond = async (payload: Uint8Array, rest: Pipe): Promise<void> => {
    const request = decodeRequest(payload, pipe, on)
    if (request === null) return
    try {
      const use = await acceptor({ ...caller, request: request.value, signal: controller.signal })
      pipe.send(encoded([ACCEPTED]))
      use(rest)
    } catch (thrown) {
      pipe.send(encoded([REJECTED, failureMessageOf(failureOf(thrown))]))
      pipe.end()
    }
  }
  takeFirst(pipe, {
    onFirst: (payload, rest) => void respond(payload, rest),
    onClose: () => controller.abort(),
  })
}

/**
 * Opens a pipe and performs the handshake. Throws Failure: E_TIMEOUT, E_UNREACHABLE, or the error with which the peer
 * rejects the stream.
 */
export const openPipe = async (call: PlacedCall): Promise<Pipe> => {
  const { open, request, options, clock, callee } = call
  const cancelled = new AbortController()
  const { timeoutMs, signal } = options
  const cancelTimer = clock.after(timeoutMs, () => cancelled.abort(timeoutFailure(call)))
  const onAbort = () => cancelled.abort(new Failure('E_UNREACHABLE', `the call to ${callee} was cancelled`))
  signal?.addEventListener('abort', onAbort, { once: true })
  if (signal?.aborted === true) onAbort()
  try {
    cancelled.signal.throwIfAborted()
    const payload = encoded(request)
    const opening = open(cancelled.signal)
    const pipe = await unlessAborted(opening, cancelled.signal, tooLate => tooLate.abort())
    const accepted = awaitAccept(pipe, payload, callee)
    return await unlessAborted(accepted, cancelled.signal, () => {}).catch(thrown => {
      pipe.abort()
      throw thrown
    })
  } catch (thrown) {
    throw cancelled.signal.aborted ? cancelled.signal.reason : failureOf(thrown, 'E_UNREACHABLE')
  } finally {
    cancelTimer()
    signal?.removeEventListener('abort', onAbort)
  }
}

const awaitAccept = (pipe: Pipe, request: Uint8Array, callee: string): Promise<Pipe> =>
  new Promise((resolve, reject) => {
    takeFirst(pipe, {
      onFirst(payload, rest) {
        try {
          const frame = decode(payload)
          const [kind, reason] = Array.isArray(frame) ? (frame as unknown[]) : []
          if (kind === ACCEPTED) resolve(rest)
          else reject(failureFrom(reason))
        } catch (thrown) {
          reject(thrown)
        }
      },
      onClose: () =>
        reject(new Failure('E_UNREACHABLE', `${callee} closed the connection without a response`)),
    })
    pipe.send(request)
  })

/**
 * Resolves with the result of `work`, or rejects with the signal's reason. `drop` receives a result that arrives after
 * the abort.
 */
const unlessAborted = <T>(work: Promise<T>, signal: AbortSignal, drop: (late: T) => void): Promise<T> =>
  new Promise((resolve, reject) => {
    const onAbort = () => {
      reject(signal.reason)
      work.then(drop, () => {})
    }
    if (signal.aborted) return onAbort()
    signal.addEventListener('abort', onAbort, { once: true })
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', onAbort))
  })

type FirstSink = {
  /** `rest` is the same pipe without this frame. It is paused until a sink is attached. */
  onFirst(payload: Uint8Array, rest: Pipe): void
  /** The pipe closed before a sink was attached to `rest`. */
  onClose(): void
}

const takeFirst = (pipe: Pipe, first: FirstSink): void => {
  /** Buffers frames that arrived in the same chunk as the first frame, because pausing does not hold those back. */
  const early: Uint8Array[] = []
  let sink: PipeSink | null = null
  let hasBegun = false
  let isPaused = false
  let isClosed = false
  const rest: Pipe = {
    send: payload => pipe.send(payload),
    end: () => pipe.end(),
    abort: () => pipe.abort(),
    pause() {
      isPaused = true
      pipe.pause()
    },
    resume() {
      isPaused = false
      pipe.resume()
    },
    attach(given) {
      sink = given
      for (const payload of early.splice(0)) given.onFrame(payload)
      if (!isPaused) pipe.resume()
      if (isClosed) given.onClose()
    },
  }
  pipe.attach({
    onFrame(payload) {
      if (sink !== null) return sink.onFrame(payload)
      if (hasBegun) return void early.push(payload)
      hasBegun = true
      pipe.pause()
      first.onFirst(payload, rest)
    },
    onDrain: () => sink?.onDrain(),
    onClose() {
      isClosed = true
      if (sink === null) first.onClose()
      else sink.onClose()
    },
  })
}
