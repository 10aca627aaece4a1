/** Forwards build output line by line, so that the node inspects each line before the client receives it. */
import { Failure } from '../../../../diagnostics/errors.ts'
import { errorLine } from '../json-stream.ts'

const NEWLINE = 0x0a
/** BuildKit's messages have at most 16 MiB, and base64 makes them a third longer. */
const LINE_BYTES_MAX = 24_000_000
const TRACE_ID = 'moby.buildkit.trace'

export type BuildLine = {
  readonly id?: string
  readonly aux?: unknown
  readonly stream?: string
  readonly error?: string
}

/** Returns the protobuf of BuildKit's progress message, or null if the line has none. */
export const traceIn = ({ id, aux }: BuildLine): Buffer | null =>
  id === TRACE_ID && typeof aux === 'string' ? Buffer.from(aux, 'base64') : null

/**
 * `review` may return a replacement line. If it throws a Failure, the build is cancelled and the error becomes the last
 * line.
 */
export async function* reviewLines(
  body: AsyncIterable<Uint8Array>,
  review: (line: BuildLine) => Promise<Uint8Array | null>,
): AsyncGenerator<Uint8Array> {
  try {
    for await (const bytes of splitLines(body)) yield (await review(parseLine(bytes))) ?? bytes
  } catch (thrown) {
    if (!(thrown instanceof Failure)) throw thrown
    const { message, why, hint } = thrown
    yield errorLine([message, why, hint && `try: ${hint}`].filter(Boolean).join('; '))
  }
}

const parseLine = (bytes: Buffer): BuildLine => {
  try {
    return JSON.parse(bytes.toString()) ?? {}
  } catch {
    return {}
  }
}

async function* splitLines(body: AsyncIterable<Uint8Array>): AsyncGenerator<Buffer> {
  let partial: Uint8Array[] = []
  let partialBytes = 0
  for await (const chunk of body) {
    let start = 0
    for (let end = chunk.indexOf(NEWLINE); end >= 0; end = chunk.indexOf(NEWLINE, start)) {
      yield Buffer.concat([...partial, chunk.subarray(start, end + 1)])
      ;[partial, partialBytes, start] = [[], 0, end + 1]
    }
    partial.push(chunk.subarray(start))
    partialBytes += chunk.length - start
    if (partialBytes > LINE_BYTES_MAX)
      throw new Failure('E_TOO_LARGE', 'a line of the build output is too long')
  }
  if (partialBytes > 0) yield Buffer.concat(partial)
}
