/** Gzips large replies for clients that accept it. Lists of many objects are repetitive and compress well. */
import { Readable } from 'node:stream'
import { promisify } from 'node:util'
import { createGzip, gzip } from 'node:zlib'
import type { Reply } from '../requests/reply.ts'
import type { ApiRequest } from '../requests/request.ts'

/** Smaller bodies are sent just as fast uncompressed. */
const COMPRESSED_FROM_BYTES = 128 * 1024
/** The fastest level. Higher levels save little more. */
const LEVEL = { level: 1 }

/**
 * A streamed body is always compressed. Do not pass a long-lived stream such as a watch: gzip would buffer its events.
 */
export const compressed = async ({ headers }: Pick<ApiRequest, 'headers'>, reply: Reply): Promise<Reply> => {
  const { body } = reply
  const isWhole = typeof body === 'string' || body instanceof Uint8Array
  if (!/\bgzip\b/.test(headers['accept-encoding'] ?? '') || (isWhole && body.length < COMPRESSED_FROM_BYTES))
    return reply
  return {
    ...reply,
    headers: { ...reply.headers, 'content-encoding': 'gzip' },
    body: isWhole ? await promisify(gzip)(body, LEVEL) : Readable.from(body).compose(createGzip(LEVEL)),
  }
}
