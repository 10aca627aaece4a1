/**
 * Compresses responses with Brotli or gzip (RFC 9110, section 8.4). zlib runs in the thread pool, so it does not block
 * the event loop.
 */
import type { Transform } from 'node:stream'
import { constants, createBrotliCompress, createGzip } from 'node:zlib'
import { listIn, removeHeader, setHeader, valueIn } from '../headers.ts'
import type { WebRequest } from '../responses.ts'
import { addVary } from './steps.ts'

/** Smaller bodies fit into one packet anyway. */
const BYTES_MIN = 1_024
/** Limits concurrent encoders, each of which uses up to 2 MB. Further responses are sent uncompressed. */
const ENCODERS_MAX = 128

/** The content types to compress. Images and archives are already compressed, and gRPC frames its own messages. */
const COMPRESSIBLE =
  /^(?:text\/(?!event-stream)[^;]+|application\/(?:json|javascript|x-javascript|xml|wasm|yaml|x-ndjson)|(?!application\/grpc)[^;]+\+(?:json|xml)|font\/[ot]tf)\s*(?:;|$)/i

/** The encoders in order of preference. Each flushes after every write, so that a streamed response is not delayed. */
const CODINGS: Readonly<Record<string, () => Transform>> = {
  br: () =>
    createBrotliCompress({
      flush: constants.BROTLI_OPERATION_FLUSH,
      params: { [constants.BROTLI_PARAM_QUALITY]: 4, [constants.BROTLI_PARAM_LGWIN]: 18 },
    }),
  gzip: () => createGzip({ flush: constants.Z_SYNC_FLUSH, level: 5 }),
}

/**
 * Picks a coding by the weights in `Accept-Encoding` (RFC 9110, section 12.5.3). Returns null if the client accepts
 * none.
 */
const chooseCoding = ({ rawHeaders }: WebRequest): string | null => {
  const weights = new Map(
    listIn(rawHeaders, 'accept-encoding').map(element => {
      const [name = '', weight = 'q=1'] = element.split(';').map(part => part.trim())
      return [name, Number(weight.slice('q='.length))]
    }),
  )
  const weightOf = (coding: string): number => weights.get(coding) ?? weights.get('*') ?? 0
  const accepted = Object.keys(CODINGS).filter(coding => weightOf(coding) > 0)
  return accepted.sort((a, b) => weightOf(b) - weightOf(a))[0] ?? null
}

const isCompressible = (status: number, headers: readonly string[]): boolean =>
  ![204, 205, 206, 304].includes(status) &&
  COMPRESSIBLE.test(valueIn(headers, 'content-type') ?? '') &&
  Number(valueIn(headers, 'content-length') ?? BYTES_MIN) >= BYTES_MIN &&
  valueIn(headers, 'content-encoding') === undefined &&
  !listIn(headers, 'cache-control').includes('no-transform')

export class Compression {
  #count = 0

  /**
   * Returns null if the response is not to be compressed. Edits `headers` in place. The caller must destroy the stream.
   */
  createEncoder(request: WebRequest, status: number, headers: string[]): Transform | null {
    if (!isCompressible(status, headers)) return null
    addVary(headers, 'Accept-Encoding')
    const coding = chooseCoding(request)
    if (coding === null || request.method === 'HEAD' || this.#count >= ENCODERS_MAX) return null
    // These headers describe the uncompressed body.
    for (const name of ['content-length', 'accept-ranges', 'content-digest', 'repr-digest', 'content-md5'])
      removeHeader(headers, name)
    const tag = valueIn(headers, 'etag')
    if (tag?.startsWith('"')) setHeader(headers, 'etag', `W/${tag}`)
    headers.push('content-encoding', coding)
    this.#count++
    return CODINGS[coding]!().once('close', () => this.#count--)
  }
}
