/**
 * `kubectl exec` and `attach` over SPDY, with one stream each for stdin, stdout, stderr, errors and terminal resizes.
 */
import type { Clock } from '../../../../../../async/clock.ts'
import { createFanIn } from '../../../../../../async/stream.ts'
import type { Frame } from '../../../../../../runtime/session.ts'
import { formatOutcome, parseResize, type StreamClient, type StreamFlags } from '../client.ts'
import { serveSpdy } from './connection.ts'
import type { SpdyStream } from './stream.ts'
import type { Wire } from './wire.ts'

export const SPDY_PROTOCOLS = [
  'v4.channel.k8s.io',
  'v3.channel.k8s.io',
  'v2.channel.k8s.io',
  'channel.k8s.io',
] as const

export type SpdyProtocol = (typeof SPDY_PROTOCOLS)[number]

type StreamType = 'error' | 'stdin' | 'stdout' | 'stderr' | 'resize'

/** The kubelet's stream creation timeout. */
const STREAMS_WITHIN_MS = 30_000

export type SpdyClientOptions = {
  readonly protocol: SpdyProtocol
  readonly requested: StreamFlags
  readonly clock: Clock
  /** Aborts when the client disconnects. */
  readonly signal: AbortSignal
}

/**
 * Resolves when the client has opened all streams that it requested. Null if the connection closes or times out first.
 */
export const spdyClient = async (
  wire: Wire,
  { protocol, requested, clock, signal }: SpdyClientOptions,
): Promise<StreamClient | null> => {
  const hasResize = requested.tty && (protocol.startsWith('v4') || protocol.startsWith('v3'))
  const expected = (['stdin', 'stdout', 'stderr'] as const).filter(type => requested[type])
  const missing = new Set<string>(['error', ...expected, ...(hasResize ? ['resize'] : [])])
  const streams = new Map<string, SpdyStream>()
  const complete = Promise.withResolvers<void>()
  const connection = serveSpdy(wire, stream => {
    const { streamtype: type = '' } = stream.headers
    if (!missing.delete(type)) return false
    streams.set(type, stream)
    if (missing.size === 0) complete.resolve()
    return true
  })
  const cancel = clock.after(STREAMS_WITHIN_MS, connection.close)
  await Promise.race([complete.promise, connection.closed])
  cancel()
  if (missing.size > 0) return null

  const own = (type: StreamType): SpdyStream | undefined => streams.get(type)
  const input = createFanIn<Frame>(signal)
  const [stdin, resize] = [own('stdin'), own('resize')]
  if (stdin !== undefined) input.add(readStdin(stdin))
  if (resize !== undefined) input.add(readResizes(resize))
  input.add(nothingUntil(connection.closed))
  input.seal()
  return {
    input: input.values,
    send: async (stream, bytes) => own(stream)?.write(bytes),
    async finish(outcome) {
      const text = formatOutcome(outcome, protocol === 'v4.channel.k8s.io' ? 'status' : 'text')
      if (text !== '') await own('error')?.write(Buffer.from(text))
      for (const stream of streams.values()) stream.end()
      connection.close()
    },
  }
}

async function* readStdin({ bytes }: SpdyStream): AsyncGenerator<Frame> {
  for await (const part of bytes) yield { type: 'data', stream: 'stdin', bytes: part }
  yield { type: 'end', stream: 'stdin' }
}

/** Parses resize messages, which are separated by newlines or arrive in separate chunks. */
async function* readResizes({ bytes }: SpdyStream): AsyncGenerator<Frame> {
  for await (const part of bytes)
    for (const line of Buffer.from(part).toString().split('\n')) {
      const size = parseResize(line)
      if (size !== null) yield size
    }
}

async function* nothingUntil(closed: Promise<void>): AsyncGenerator<Frame> {
  await closed
  yield* []
}
