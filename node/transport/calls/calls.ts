/**
 * Server-streaming RPC over a pipe: one request frame, then value frames, then an end frame or an error frame. A pipe
 * that closes before its end frame is a failed call, never a complete one.
 */
import type { Clock } from '../../async/clock.ts'
import { createNotifier } from '../../async/stream.ts'
import { Failure, failureFrom, failureMessageOf, failureOf } from '../../diagnostics/errors.ts'
import { decode, encode, FRAME_BYTES_MAX } from '../../encoding/codec.ts'
import type { Call, CallOptions, Responder } from '../transport.ts'
import type { Pipe } from './pipe.ts'

const VALUE = 0
const ERROR = 1
const END = 2

/** Backpressure: the pipe is paused while more than this many received bytes are unread. */
const UNREAD_BYTES_MAX = 1024 * 1024

/** Encodes a value. Throws E_TOO_LARGE if it does not fit in a frame. */
export const encoded = (value: unknown): Uint8Array => {
  const payload = encode(value)
  if (payload.byteLength <= FRAME_BYTES_MAX) return payload
  throw new Failure('E_TOO_LARGE', {
    message: `a value of ${payload.byteLength} bytes does not fit a frame`,
    why: `a frame holds ${FRAME_BYTES_MAX} bytes`,
    facts: { bytes: payload.byteLength, bytesMax: FRAME_BYTES_MAX },
  })
}

/** Serves an inbound pipe: `serveCall` or `acceptPipe`, bound to its handler. */
export type PipeServer = (
  pipe: Pipe,
  caller: Pick<Call, 'from' | 'host'>,
  on: { onMalformed(reason: string): void },
) => void

/**
 * Serves one call. A second frame from the caller, or a frame that cannot be decoded, aborts the call and is reported
 * as malformed.
 */
export const serveCall = (
  pipe: Pipe,
  caller: Pick<Call, 'from' | 'host'>,
  responder: Responder,
  on: { onMalformed(reason: string): void },
): void => {
  const controller = new AbortController()
  const change = createNotifier()
  let isClosed = false
  let isFull = false
  let isStarted = false

  const close = () => {
    if (isClosed) return
    isClosed = true
    controller.abort()
    change.notify()
  }

  /** Returns the responder's next value, or null if the caller disconnects first. */
  const awaitNext = async (values: AsyncIterator<unknown>): Promise<IteratorResult<unknown> | null> => {
    let settled: IteratorResult<unknown> | null = null
    let thrown: { readonly error: unknown } | null = null
    values.next().then(
      result => {
        settled = result
        change.notify()
      },
      error => {
        thrown = { error }
        change.notify()
      },
    )
    while (settled === null && thrown === null && !isClosed) await change.next()
    if (thrown !== null) throw (thrown as { readonly error: unknown }).error
    return settled
  }

  const respond = async (request: unknown): Promise<void> => {
    let values: AsyncIterator<unknown> | null = null
    try {
      values = responder({ ...caller, request, signal: controller.signal })[Symbol.asyncIterator]()
      while (!isClosed) {
        const next = await awaitNext(values)
        if (next === null || isClosed) break
        if (next.done === true) {
          pipe.send(encode([END]))
          break
        }
        isFull = !pipe.send(encoded([VALUE, next.value]))
        while (isFull && !isClosed) await change.next()
      }
    } catch (thrown) {
      if (!isClosed) pipe.send(encode([ERROR, failureMessageOf(failureOf(thrown))]))
    }
    // The signal cancels a responder that is still waiting. Its cleanup is not awaited.
    controller.abort()
    void Promise.resolve(values?.return?.()).catch(() => {})
    pipe.end()
  }

  pipe.attach({
    onFrame(payload) {
      if (isStarted) {
        on.onMalformed('a caller must send only one frame')
        pipe.abort()
        return close()
      }
      isStarted = true
      const request = decodeRequest(payload, pipe, on)
      if (request === null) return close()
      void respond(request.value)
    },
    onDrain() {
      isFull = false
      change.notify()
    },
    onClose: close,
  })
}

/** Decodes a request. If it is malformed, reports that, aborts the pipe and returns null. */
export const decodeRequest = (
  payload: Uint8Array,
  pipe: Pipe,
  { onMalformed }: { onMalformed(reason: string): void },
): { readonly value: unknown } | null => {
  try {
    return { value: decode(payload) }
  } catch {
    onMalformed('the request cannot be decoded')
    pipe.abort()
    return null
  }
}

/** Resolves with null when the signal aborts. */
const whenAborted = (signal: AbortSignal): Promise<null> =>
  new Promise(resolve => {
    if (signal.aborted) return resolve(null)
    signal.addEventListener('abort', () => resolve(null), { once: true })
  })

export type PlacedCall = {
  /** Opens the pipe; may reject with a Failure. The signal aborts when the call is cancelled. */
  open(signal: AbortSignal): Promise<Pipe>
  readonly request: unknown
  readonly options: CallOptions
  readonly clock: Clock
  /** The peer id or address of the callee, for error messages. */
  readonly callee: string
}

export const timeoutFailure = ({ callee, options: { timeoutMs } }: PlacedCall): Failure =>
  new Failure('E_TIMEOUT', `${callee} did not respond within ${timeoutMs} ms`, { facts: { timeoutMs } })

/** Opens a pipe, sends the request and yields the values in order. Ending the iteration early aborts the responder. */
export async function* placeCall(call: PlacedCall): AsyncGenerator<unknown, void> {
  const { clock, options, callee } = call
  const cancelled = new AbortController()
  const change = createNotifier()
  const unread: Uint8Array[] = []
  let unreadBytes = 0
  let isPaused = false
  let isClosed = false
  let isTimedOut = false
  let pipe: Pipe | null = null
  const cancelTimer = clock.after(options.timeoutMs, () => {
    isTimedOut = true
    cancelled.abort()
    change.notify()
  })
  const onAbort = () => {
    cancelled.abort()
    change.notify()
    // Aborts the pipe now, because a cancelled caller may never request the next value.
    pipe?.abort()
  }
  options.signal?.addEventListener('abort', onAbort, { once: true })

  const throwIfCancelled = () => {
    if (options.signal?.aborted) throw new Failure('E_UNREACHABLE', `the call to ${callee} was cancelled`)
    if (isTimedOut) throw timeoutFailure(call)
  }

  let isEnded = false
  try {
    if (options.signal?.aborted) cancelled.abort()
    throwIfCancelled()
    const request = encoded(call.request)
    pipe = await openUnlessCancelled(call.open(cancelled.signal), cancelled.signal, throwIfCancelled)
    const opened = pipe
    opened.attach({
      onFrame(payload) {
        unread.push(payload)
        unreadBytes += payload.byteLength
        if (unreadBytes > UNREAD_BYTES_MAX && !isPaused) {
          isPaused = true
          opened.pause()
        }
        change.notify()
      },
      onDrain() {},
      onClose() {
        isClosed = true
        change.notify()
      },
    })
    opened.send(request)
    while (true) {
      throwIfCancelled()
      const payload = unread.shift()
      if (payload === undefined) {
        if (isClosed) throw new Failure('E_UNREACHABLE', `the connection to ${callee} broke during the call`)
        await change.next()
        continue
      }
      unreadBytes -= payload.byteLength
      if (isPaused && unreadBytes <= UNREAD_BYTES_MAX / 2) {
        isPaused = false
        opened.resume()
      }
      cancelTimer()
      const frame = decode(payload)
      const [kind, value] = Array.isArray(frame) ? (frame as unknown[]) : []
      if (kind === VALUE) yield value
      else {
        isEnded = true
        if (kind === END) return
        throw failureFrom(value)
      }
    }
  } finally {
    cancelTimer()
    options.signal?.removeEventListener('abort', onAbort)
    cancelled.abort()
    if (isEnded) pipe?.end()
    else pipe?.abort()
  }
}

/** Waits for the pipe to open. A pipe that opens after the call was cancelled is aborted. */
const openUnlessCancelled = async (
  opening: Promise<Pipe>,
  signal: AbortSignal,
  throwIfCancelled: () => void,
): Promise<Pipe> => {
  const pipe = await Promise.race([opening, whenAborted(signal)]).catch(thrown => {
    throwIfCancelled()
    throw failureOf(thrown, 'E_UNREACHABLE')
  })
  if (pipe !== null) return pipe
  void opening.then(
    tooLate => tooLate.abort(),
    () => {},
  )
  throwIfCancelled()
  throw new Failure('E_UNREACHABLE', 'the call was cancelled')
}
