/** Reads a request's body inside limits of size and time, and parses it as JSON. */
import type { Clock } from '../../async/clock.ts'
import { withDeadline } from '../../async/stream.ts'
import { Failure, invalid } from '../../diagnostics/errors.ts'
import { limitHeapGrowth } from '../../measures/heap-growth.ts'
import { findExcess, findJsonExcess } from '../requests/body-limits.ts'
import type { ApiRequest } from '../requests/request.ts'

/** Of a body that is parsed. One that is read as bytes has no limit. */
export const BODY_BYTES_MAX = 1024 * 1024
/** Deeper than any spec. A recursive reader could take much more. */
const DEPTH_MAX = 64
/** For the whole of a body that is parsed, and for each next piece of one that is read as bytes. */
const BODY_TIMEOUT_MS = 30_000

export type RequestBody = {
  /** The announced length; null: there is none. */
  readonly lengthBytes: number | null
  /** Read once. Leaving the iteration early keeps the connection open for the reply. */
  readonly bytes: AsyncIterable<Uint8Array>
}

/** The pieces as they come. Throws E_REQUEST_TIMEOUT when the client stops sending, E_INVALID when it goes away. */
export async function* readBytes({ bytes }: RequestBody, clock: Clock): AsyncGenerator<Uint8Array> {
  try {
    for await (const piece of withDeadline(bytes, BODY_TIMEOUT_MS, clock, tooSlow)) {
      limitHeapGrowth(piece.byteLength)
      yield piece
    }
  } catch (thrown) {
    throw bodyFailure(thrown)
  }
}

const bodyFailure = (thrown: unknown): Failure =>
  thrown instanceof Failure ? thrown : new Failure('E_INVALID', 'the body was cut short', { cause: thrown })

/** The two ways to read one body. After `body`, `bytes` returns the same JSON, so that a request can still be forwarded. */
export const bodyReaders = (body: RequestBody, clock: Clock): Pick<ApiRequest, 'body' | 'bytes'> => {
  let parsed: Promise<unknown> | null = null
  return {
    body: () => (parsed ??= readJson(body, clock)),
    bytes: () => (parsed === null ? readBytes(body, clock) : jsonOf(parsed)),
  }
}

async function* jsonOf(parsed: Promise<unknown>): AsyncGenerator<Uint8Array> {
  const value = await parsed
  if (value !== undefined) yield Buffer.from(JSON.stringify(value))
}

/** The parsed JSON, undefined for an empty body. Throws E_TOO_LARGE, E_INVALID, E_REQUEST_TIMEOUT. */
export const readJson = async (body: RequestBody, clock: Clock): Promise<unknown> =>
  parseBody(await readWhole(body, clock))

const readWhole = async (body: RequestBody, clock: Clock): Promise<Uint8Array> => {
  const late = Promise.withResolvers<never>()
  const cancel = clock.after(BODY_TIMEOUT_MS, () => late.reject(tooSlow()))
  try {
    return await Promise.race([collect(body), late.promise])
  } catch (thrown) {
    throw bodyFailure(thrown)
  } finally {
    cancel()
  }
}

const collect = async ({ lengthBytes, bytes }: RequestBody): Promise<Uint8Array> => {
  if ((lengthBytes ?? 0) > BODY_BYTES_MAX) throw tooLarge()
  const pieces: Uint8Array[] = []
  let count = 0
  for await (const piece of bytes) {
    limitHeapGrowth(piece.byteLength)
    count += piece.byteLength
    if (count > BODY_BYTES_MAX) throw tooLarge()
    pieces.push(piece)
  }
  return pieces.length === 1 ? (pieces[0] as Uint8Array) : Buffer.concat(pieces)
}

const tooSlow = (): Failure =>
  new Failure('E_REQUEST_TIMEOUT', {
    message: 'the body did not arrive in time',
    why: `nothing came for ${BODY_TIMEOUT_MS / 1_000} s, or a JSON body took longer than that`,
  })

/** Throws E_INVALID. */
export const parseBody = (bytes: Uint8Array): unknown => {
  const text = utf8Of(bytes)
  if (text.trim() === '') return undefined
  rejectExcess(findJsonExcess(text, DEPTH_MAX))
  let document: unknown
  try {
    document = parseJson(text)
  } catch (cause) {
    throw invalid({
      message: 'the body is not valid JSON',
      why: (cause as Error).message,
      cause,
    })
  }
  rejectExcess(findExcess(document, DEPTH_MAX))
  return document
}

const rejectExcess = (message: string | null): void => {
  if (message !== null) throw invalid({ message, try: 'tutti help limits' })
}

/** Fields that hold texts. Their numbers must keep their spelling: `1.10` is not 1.1, and long numbers would be rounded. */
const TEXT_FIELDS = new Set(['env', 'labels', 'command', 'entrypoint', 'exec', 'sysctls', 'headers'])
/** Numbers that JavaScript may spell in another way. A match inside a text only costs some time. */
const UNUSUAL_NUMBER = /\d{16}|\.\d{15}|\.\d*0[\s,\]}]|\d[eE][-+\d]|-0/

/** Numbers in text fields become the characters that were sent. */
const parseJson = (text: string): unknown => {
  if (!UNUSUAL_NUMBER.test(text)) return JSON.parse(text)
  const spellings = new WeakMap<object, Map<string, string>>()
  function keepSpelling(this: object, key: string, value: unknown, context?: { source?: string }): unknown {
    const source = context?.source
    if (typeof value === 'number' && source !== undefined && source !== String(value)) {
      const siblings = spellings.get(this) ?? new Map<string, string>()
      spellings.set(this, siblings.set(key, source))
    }
    if (!TEXT_FIELDS.has(key) || typeof value !== 'object' || value === null) return value
    for (const [name, spelling] of spellings.get(value) ?? []) Reflect.set(value, name, spelling)
    return value
  }
  return JSON.parse(text, keepSpelling)
}

const UTF8 = new TextDecoder('utf-8', { fatal: true })

const utf8Of = (bytes: Uint8Array): string => {
  try {
    return UTF8.decode(bytes)
  } catch (cause) {
    throw new Failure('E_INVALID', 'the body is not valid UTF-8', { cause })
  }
}

const tooLarge = (): Failure =>
  new Failure('E_TOO_LARGE', {
    message: 'the body is too large',
    why: `at most ${BODY_BYTES_MAX / 1024} KiB are taken`,
    facts: { bytesMax: BODY_BYTES_MAX },
  })
