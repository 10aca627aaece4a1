/** Serves captures and files to peers. A peer chooses neither a path nor an argument of rsync. */
import { randomUUID } from 'node:crypto'
import { stat } from 'node:fs/promises'
import type { Clock } from '../../../async/clock.ts'
import { failureMessageOf, failureOf, notFound } from '../../../diagnostics/errors.ts'
import { createSessionChannel, type SessionChannel } from '../../../peers/session-channel.ts'
import { readAs, type ShapeOf } from '../../../peers/shape.ts'
import type { Acceptor } from '../../../transport/transport.ts'
import { findHorizon } from '../changes.ts'
import { readListing } from '../listing.ts'
import { assertExit, startProgram, syncFileSystem, type Work } from '../programs.ts'
import { buildRsync, COMPLETE_CODES } from '../rsync.ts'
import type { AuthorizeRead, Capture, VolumeFiles } from '../volume-files.ts'
import {
  CLIENT_FEATURES,
  REQUEST,
  sendBytes,
  sendHeader,
  sendOutput,
  TRANSFER,
  writeInput,
} from './protocol.ts'

export type ServerDeps = {
  readonly files: Pick<VolumeFiles, 'check' | 'capture' | 'live'>
  readonly authorize: AuthorizeRead
  readonly clock: Clock
  /** Aborts when the daemon stops. */
  readonly stopped: AbortSignal
}

type Request<Type> = Extract<ShapeOf<typeof REQUEST>, { readonly type: Type }>
type Loan = {
  readonly peer: string
  readonly names: readonly string[]
  readonly capture: Capture
  readonly ended: AbortSignal
}

export const createServer = ({ files, authorize, clock, stopped }: ServerDeps): Acceptor => {
  /** The captures that peers hold, by id. Each has an open stream, and the transport limits those. */
  const loans = new Map<string, Loan>()

  const serveCapture = async (
    { names, purpose }: Request<'capture'>,
    from: string,
    channel: SessionChannel,
  ): Promise<void> => {
    const check = () => authorize({ from, names, source: 'capture', purpose })
    await check()
    const capture = await files.capture(names, { pause: true, signal: channel.closed })
    const id = randomUUID()
    try {
      await check()
      loans.set(id, { peer: from, names, capture, ended: channel.closed })
      await sendHeader(channel, { id, asOfMs: capture.asOfMs, pausedMs: capture.pausedMs })
      if (!channel.closed.aborted) await new Promise(done => channel.closed.addEventListener('abort', done))
    } finally {
      loans.delete(id)
      await capture.release()
    }
  }

  const findLoan = (id: string, name: string, from: string): Loan => {
    const loan = loans.get(id)
    if (loan?.peer === from && loan.names.includes(name)) return loan
    throw notFound(`the capture of volume ${name} is no longer held`)
  }

  const servePull = async (
    request: Request<'pull'>,
    from: string,
    channel: SessionChannel,
    input: Input,
  ): Promise<void> => {
    const { name, purpose, isUrgent } = request
    const loan = request.capture === null ? null : findLoan(request.capture, name, from)
    const check = () =>
      authorize({ from, names: loan?.names ?? [name], source: loan === null ? 'live' : 'capture', purpose })
    await check()
    await files.check()
    // A released image may change at any time.
    const signal = AbortSignal.any([channel.closed, ...(loan === null ? [] : [loan.ended])])
    const work = { isUrgent, signal }
    const root = loan?.capture.pathOf(name) ?? (await files.live(name))
    const { always, afterSync } = await findHorizon(root)
    const horizon = loan === null ? (isUrgent ? always : afterSync) : await findImageHorizon(root, afterSync)
    await sendHeader(channel, { horizon })
    for await (const chunk of readListing(root, work, { mayChange: true }))
      await sendBytes(channel, 'stderr', chunk)
    if (loan === null && !isUrgent) await syncFileSystem(root, work)
    await runSender(root, channel, input, work)
    await check()
    signal.throwIfAborted()
    await channel.send({ type: 'exit', code: 0 })
  }

  return async ({ from, request }) => {
    const parsed = readAs('request for the files of a volume', REQUEST, request)
    return pipe => {
      const channel = createSessionChannel(pipe, clock)
      stopped.addEventListener('abort', channel.close, { signal: channel.closed })
      if (stopped.aborted) return channel.close()
      const input: Input = { write: null }
      void readInput(channel, input)
      const served =
        parsed.type === 'capture'
          ? serveCapture(parsed, from, channel)
          : servePull(parsed, from, channel, input)
      served.catch(thrown => channel.send({ type: 'failure', failure: failureMessageOf(failureOf(thrown)) }))
    }
  }
}

/** Where the client's bytes go, once rsync runs. */
type Input = { write: ((bytes: Uint8Array) => Promise<unknown>) | null }

/** Reads from the start, because unread heartbeats would pause the stream and hide the death of the client. */
const readInput = async (channel: SessionChannel, input: Input): Promise<void> => {
  try {
    for await (const message of channel.messages)
      if (message.type === 'data') await input.write?.(message.bytes)
  } catch {
    // The client has closed the stream, which aborts `channel.closed`.
  }
}

const runSender = async (root: string, channel: SessionChannel, input: Input, work: Work): Promise<void> => {
  const args = ['--server', '--sender', CLIENT_FEATURES, ...TRANSFER, '.']
  const { stdin, stdout, exit } = startProgram(buildRsync(args, { from: root }), work)
  input.write = bytes => writeInput(stdin, bytes)
  // The end of the listing is queued before rsync's first output.
  await Promise.all([channel.send({ type: 'end', stream: 'stderr' }), sendOutput(channel, 'stdout', stdout)])
  const result = await exit
  work.signal.throwIfAborted()
  assertExit('send the files of a volume', result, COMPLETE_CODES)
}

/** Only a later capture writes to an image, so even recent stamps are reliable, unless timestamps are whole seconds. */
const findImageHorizon = async (image: string, settled: number): Promise<number> =>
  (await stat(image, { bigint: true })).ctimeNs % 1_000_000_000n === 0n ? settled : Number.MAX_SAFE_INTEGER
