/** Reads a request body within size and time limits, and parses it as JSON. */
import type { Clock } from '../../async/clock.ts'
import { withDeadline } from '../../async/stream.ts'
import { Failure, invalid } from '../../diagnostics/errors.ts'
import { limitHeapGrowth } from '../../measures/heap-growth.ts'
import { findExcess, findJsonExcess } from '../requests/body-limits.ts'
import type { ApiRequest } from '../requests/request.ts'

/** The size limit of a parsed body. A body that is streamed as bytes has no limit. */
export const BODY_BYTES_MAX = 1024 * 1024
/** The nesting limit. It is deeper than any spec, and far below what would overflow the stack of a recursive reader. */
const DEPTH_MAX = 64
/** The timeout for a whole parsed body, and for each chunk of a streamed body. */
const BODY_TIMEOUT_MS = 30_000

export type RequestBody = {
  /** The Content-Length, or null if there is none. */
  readonly lengthBytes: number | null
  /** Can be read only once. Leaving the iteration early keeps the connection open for the reply. */
  readonly bytes: AsyncIterable<Uint8Array>
  /**
   * Takes the whole body if it has already arrived, as a small one has, and otherwise returns null. That needs no
   * timers and no stream iterator.
   */
  takeArrived?(): Uint8Array | null
}

/** Yields chunks as they arrive. Throws E_REQUEST_TIMEOUT if the client stalls, and E_INVALID if it disconnects. */
export async function* readBytes(body: RequestBody, clock: Clock): AsyncGenerator<Uint8Array> {
  const arrived = takeArrived(body)
  if (arrived !== null) return yield arrived
  try {
    for await (const chunk of withDeadline(body.bytes, BODY_TIMEOUT_MS, clock, tooSlow)) {
      limitHeapGrowth(chunk.byteLength)
      yield chunk
    }
  } catch (thrown) {
    throw bodyFailure(thrown)
  }
}

/** A larger body is read as a stream, which also applies the limits on its size and on the heap. */
const ARRIVED_BYTES_MAX = 16 * 1024

const takeArrived = (body: RequestBody): Uint8Array | null =>
  body.lengthBytes && body.lengthBytes < ARRIVED_BYTES_MAX ? (body.takeArrived?.() ?? null) : null

const bodyFailure = (thrown: unknown): Failure =>
  thrown instanceof Failure ? thrown : new Failure('E_INVALID', 'the body was cut short', { cause: thrown })

/**
 * Returns the two ways to read a body. After `body`, `bytes` yields the same JSON again, so that the request can still
 * be forwarded.
 */
export const bodyReaders = (body: RequestBody, clock: Clock): Pick<ApiRequest, 'body' | 'bytes'> => {
  let parsed: Promise<unknown> | null = null
  return {
    body: () => (parsed ??= readJson(body, clock)),
    bytes: () => (parsed === null ? readBytes(body, clock) : reserialize(parsed)),
  }
}

async function* reserialize(parsed: Promise<unknown>): AsyncGenerator<Uint8Array> {
  const value = await parsed
  if (value !== undefined) yield Buffer.from(JSON.stringify(value))
}

/** Returns the parsed JSON, or undefined for an empty body. Throws E_TOO_LARGE, E_INVALID or E_REQUEST_TIMEOUT. */
export const readJson = async (body: RequestBody, clock: Clock): Promise<unknown> =>
  parseBody(takeArrived(body) ?? (await readAll(body, clock)))

const readAll = async (body: RequestBody, clock: Clock): Promise<Uint8Array> => {
  const timeout = Promise.withResolvers<never>()
  const cancel = clock.after(BODY_TIMEOUT_MS, () => timeout.reject(tooSlow()))
  try {
    return await Promise.race([collect(body), timeout.promise])
  } catch (thrown) {
    throw bodyFailure(thrown)
  } finally {
    cancel()
  }
}

const collect = async ({ lengthBytes, bytes }: RequestBody): Promise<Uint8Array> => {
  if ((lengthBytes ?? 0) > BODY_BYTES_MAX) throw tooLarge()
  const chunks: Uint8Array[] = []
  let count = 0
  for await (const chunk of bytes) {
    limitHeapGrowth(chunk.byteLength)
    count += chunk.byteLength
    if (count > BODY_BYTES_MAX) throw tooLarge()
    chunks.push(chunk)
  }
  return chunks.length === 1 ? (chunks[0] as Uint8Array) : Buffer.concat(chunks)
}

const tooSlow = (): Failure =>
  new Failure('E_REQUEST_TIMEOUT', {
    message: 'the body did not arrive in time',
    why: `no data arrived for ${BODY_TIMEOUT_MS / 1_000} s, or a JSON body took longer than that`,
  })

/** Throws E_INVALID. */
export const parseBody = (bytes: Uint8Array): unknown => {
  const text = decodeUtf8(bytes)
  if (text.trim() === '') return undefined
  rejectExcess(findJsonExcess(text, DEPTH_MAX))
  let document: unknown
  try {
    document = parseJson(text)
  } catch (cause) {
    throw invalid({ message: 'the body is not valid JSON', why: (cause as Error).message, cause })
  }
  rejectExcess(findExcess(document, DEPTH_MAX))
  return document
}

const rejectExcess = (message: string | null): void => {
  if (message !== null) throw invalid({ message, try: 'tutti help limits' })
}

/**
 * Fields whose values are strings. A number in them must keep its source text: `1.10` is not 1.1, and long numbers
 * would be rounded.
 */
const STRING_FIELDS = new Set(['env', 'labels', 'command', 'entrypoint', 'exec', 'sysctls', 'headers'])
/** Matches numbers that JavaScript may print differently. A false match inside a string only costs time. */
const UNUSUAL_NUMBER = /\d{16}|\.\d{15}|\.\d*0[\s,\]}]|\d[eE][-+\d]|-0/

/** Parses JSON. In string fields, a number that would print differently is replaced by its source text. */
const parseJson = (text: string): unknown => {
  if (!UNUSUAL_NUMBER.test(text)) return JSON.parse(text)
  const spellings = new WeakMap<object, Map<string, string>>()
  function keepSpelling(this: object, key: string, value: unknown, context?: { source?: string }): unknown {
    const source = context?.source
    if (typeof value === 'number' && source !== undefined && source !== String(value)) {
      const siblings = spellings.get(this) ?? new Map<string, string>()
      spellings.set(this, siblings.set(key, source))
    }
    if (!STRING_FIELDS.has(key) || typeof value !== 'object' || value === null) return value
    for (const [name, spelling] of spellings.get(value) ?? []) Reflect.set(value, name, spelling)
    return value
  }
  return JSON.parse(text, keepSpelling)
}

const UTF8 = new TextDecoder('utf-8', { fatal: true })

const decodeUtf8 = (bytes: Uint8Array): string => {
  try {
    return UTF8.decode(bytes)
  } catch (cause) {
    throw new Failure('E_INVALID', 'the body is not valid UTF-8', { cause })
  }
}

const tooLarge = (): Failure =>
  new Failure('E_TOO_LARGE', {
    message: 'the body is too large',
    why: `the limit is ${BODY_BYTES_MAX / 1024} KiB`,
    facts: { bytesMax: BODY_BYTES_MAX },
  })
