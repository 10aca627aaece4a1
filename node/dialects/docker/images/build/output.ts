/** Passes the output of a build on line by line, so that no line reaches the client before the node has read it. */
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

/** BuildKit's progress in a line, as protobuf. */
export const traceIn = ({ id, aux }: BuildLine): Buffer | null =>
  id === TRACE_ID && typeof aux === 'string' ? Buffer.from(aux, 'base64') : null

/** `review` may return another line to send instead. A Failure that it throws cancels the build, and becomes the last line. */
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
  let open: Uint8Array[] = []
  let openBytes = 0
  for await (const piece of body) {
    let start = 0
    for (let end = piece.indexOf(NEWLINE); end >= 0; end = piece.indexOf(NEWLINE, start)) {
      yield Buffer.concat([...open, piece.subarray(start, end + 1)])
      ;[open, openBytes, start] = [[], 0, end + 1]
    }
    open.push(piece.subarray(start))
    openBytes += piece.length - start
    if (openBytes > LINE_BYTES_MAX) throw new Failure('E_TOO_LARGE', 'a line of the build output is too long')
  }
  if (openBytes > 0) yield Buffer.concat(open)
}
