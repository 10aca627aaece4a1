/** Requests captures from peers, and pulls their files into sides with rsync. */
import { utimes } from 'node:fs/promises'
import type { Clock } from '../../../async/clock.ts'
import { Failure, failureOf, hasCode } from '../../../diagnostics/errors.ts'
import { type Peer, unreachable } from '../../../peers/peer.ts'
import { createSessionChannel, type SessionChannel } from '../../../peers/session-channel.ts'
import type { ShapeOf } from '../../../peers/shape.ts'
import { createKeyedLock } from '../../../runtime/keyed-lock.ts'
import type { Transport } from '../../../transport/transport.ts'
import { copyLargeFile, isLarge, removeFromCopy } from '../capture/large-files.ts'
import type { Patcher } from '../capture/patcher.ts'
import { type Changes, findChanges, hashText, StampMemory } from '../changes.ts'
import { assertSpace, watchingSpace } from '../disk-space.ts'
import { listFiles, parseListing, pathBelow } from '../listing.ts'
import { assertExit, startProgram, syncFileSystem, type Work } from '../programs.ts'
import { buildRsync, COMPLETE_CODES } from '../rsync.ts'
import { FILES_SERVICE, type PullOptions, type PullResult, type VolumeFiles } from '../volume-files.ts'
import {
  CAPTURED,
  type Inbox,
  LISTING,
  type REQUEST,
  receive,
  receiveHeader,
  sendOutput,
  TRANSFER,
  writeInput,
} from './protocol.ts'

const OPEN_TIMEOUT_MS = 15_000
/** Each pull can queue one flow-control window ahead of Raft and gossip on its connection. Urgent pulls do not wait. */
const BACKGROUND_PULLS_MAX = 4
/** A database page. With larger blocks, scattered writes would resend most of a file. */
const BLOCK_BYTES_MIN = 8 * 1024
/** rsync's limit. */
const BLOCK_BYTES_MAX = 128 * 1024
/** Blocks grow beyond this count for one file, because the sender holds their checksums in memory. */
const BLOCKS_MAX = 512 * 1024
/** An arbitrary mtime that makes rsync compare a file. Reproducible builds use 0 and 1. */
const STALE_SECONDS = 12_345_678
const OWNER_WRITES = 0o200
/** rsync's "remote shell", which connects it to file descriptor 3, and ignores the command for the server. */
const RELAY = `sh -c 'exec 4<&0; cat <&4 >&3 2>&- & exec cat <&3' relay`

export type ClientDeps = {
  readonly files: Pick<VolumeFiles, 'check' | 'side' | 'sides'>
  readonly patcher: Patcher
  readonly transport: Pick<Transport, 'open'>
  readonly clock: Clock
  /** Aborts when the daemon stops. */
  readonly stopped: AbortSignal
}

type Stream = { readonly channel: SessionChannel; readonly inbox: Inbox }

export const createClient = ({
  files,
  patcher,
  transport,
  clock,
  stopped,
}: ClientDeps): Pick<VolumeFiles, 'captureOn' | 'pull'> => {
  const memory = new StampMemory()
  const lock = createKeyedLock({ concurrencyMax: BACKGROUND_PULLS_MAX })

  /** The stream closes if `use` fails, or if the signal aborts meanwhile. */
  const request = async <T>(
    peer: Peer,
    body: ShapeOf<typeof REQUEST>,
    signal: AbortSignal,
    use: (stream: Stream) => Promise<T>,
  ): Promise<T> => {
    let close = (): void => undefined
    let isOpen = false
    try {
      const pipe = await transport.open(
        peer.id,
        { service: FILES_SERVICE, ...body },
        { timeoutMs: OPEN_TIMEOUT_MS, signal },
      )
      const channel = createSessionChannel(pipe, clock)
      close = channel.close
      isOpen = true
      signal.addEventListener('abort', close)
      stopped.addEventListener('abort', () => channel.close(), { signal: channel.closed })
      for (const each of [signal, stopped]) each.throwIfAborted()
      return await use({ channel, inbox: channel.messages[Symbol.asyncIterator]() })
    } catch (thrown) {
      close()
      signal.throwIfAborted()
      // On an open stream, a timeout is the peer's own, such as the limit of a pause.
      throw isOpen && hasCode(thrown, 'E_TIMEOUT') ? thrown : unreachable(peer, failureOf(thrown))
    } finally {
      signal.removeEventListener('abort', close)
    }
  }

  /** `side` would create a missing directory, which could then pass for a complete copy. */
  const findBasis = async (name: string, { basis }: PullOptions): Promise<string | undefined> =>
    basis === undefined
      ? undefined
      : (await files.sides()).find(side => side.name === name && side.label === basis)?.path

  const pullInto = async (name: string, side: string, options: PullOptions): Promise<PullResult> => {
    const { from, source, purpose, isUrgent = false, signal } = options
    const work = { isUrgent, signal }
    const capture = source.type === 'capture' ? source.id : null
    let receivedBytes = 0
    const count = (bytes: Uint8Array): void => {
      receivedBytes += bytes.length
      options.progress?.(receivedBytes)
    }
    const changes = await request(
      from,
      { type: 'pull', name, capture, isUrgent, purpose },
      signal,
      async stream => {
        const { horizon } = await receiveHeader(stream.inbox, LISTING)
        const known = await memory.take(side, from.id)
        const large = new Set<string>()
        const found = await findChanges(parseListing(receiveListing(stream.inbox, count)), known, {
          horizon,
          onChanged: file => void (isLarge(file) && large.add(file.path)),
        })
        await assertSpace(side, found.allocatedBytes - (await markChanged(side, found, work)))
        const basis = large.size === 0 ? undefined : await findBasis(name, options)
        if (basis !== undefined) await copyFromBasis(basis, side, large, { ...work, patcher })
        await runReceiver(side, stream, { ...work, changes: found, count })
        stream.channel.close()
        return found
      },
    )
    await syncFileSystem(side, work)
    await memory.put(side, from.id, changes.stamps)
    return { receivedBytes, totalBytes: changes.totalBytes }
  }

  return {
    captureOn: (from, names, { purpose, signal }) =>
      request(from, { type: 'capture', names, purpose }, signal, async ({ channel, inbox }) => {
        const captured = await receiveHeader(inbox, CAPTURED)
        // Consumes the heartbeats.
        inbox.next().catch(() => undefined)
        return { ...captured, release: async () => channel.close() }
      }),
    async pull(name, options) {
      await files.check()
      const run = async (): Promise<PullResult> => {
        const signal = AbortSignal.any([options.signal, stopped])
        signal.throwIfAborted()
        const side = await files.side(name, options.into)
        return watchingSpace(side, { clock, signal }, signal => pullInto(name, side, { ...options, signal }))
      }
      return (options.isUrgent ? lock.withLock : lock.limited)(`${options.into}/${name}`, run)
    },
  }
}

async function* receiveListing(inbox: Inbox, count: (bytes: Uint8Array) => void): AsyncGenerator<Uint8Array> {
  for (let message = await receive(inbox); message.type === 'data'; message = await receive(inbox)) {
    count(message.bytes)
    yield message.bytes
  }
}

/** Makes rsync compare every file that may have changed. Returns the disk space that the side's remaining files use. */
const markChanged = async (side: string, { unchanged }: Changes, work: Work): Promise<number> => {
  let usedBytes = 0
  for await (const files of listFiles(side, work, { mayChange: false }))
    for (const { path, links, mode, allocatedBytes } of files) {
      work.signal.throwIfAborted()
      const isChanged = !unchanged.has(hashText(path))
      // An update in place would also change the other links, which may have become separate files.
      const isPatchable = links === 1 && (process.getuid?.() === 0 || (mode & OWNER_WRITES) !== 0)
      if (isChanged && !isPatchable) await removeFromCopy(side, path)
      else usedBytes += allocatedBytes / links
      if (isChanged && isPatchable) await utimes(pathBelow(side, path), STALE_SECONDS, STALE_SECONDS)
    }
  return usedBytes
}

/**
 * Gives the side's large files their content in a more recent local copy, and leaves them marked as changed. A standby
 * alternates between two sides, so without this the owner would search for and send each change twice.
 */
const copyFromBasis = async (
  basis: string,
  side: string,
  paths: ReadonlySet<string>,
  work: Work & { readonly patcher: Patcher },
): Promise<void> => {
  // With reflinks, each update of a shared block would fragment the file that a database may later run on.
  const mirror = { live: basis, image: side, hasReflinks: false }
  for await (const files of listFiles(basis, work, { mayChange: false }))
    for (const file of files)
      if (paths.has(file.path))
        await copyLargeFile(mirror, { ...file, mtime: `${STALE_SECONDS}.000000` }, work)
}

/** Resolves only if both ends have succeeded. rsync has exited when it settles. */
const runReceiver = async (
  side: string,
  { channel, inbox }: Stream,
  {
    changes: { largestBytes, hasHoles },
    count,
    ...work
  }: Work & { readonly changes: Changes; count(bytes: Uint8Array): void },
): Promise<void> => {
  const fittingBytes = 2 ** Math.ceil(Math.log2(largestBytes / BLOCKS_MAX))
  const blockBytes = Math.min(BLOCK_BYTES_MAX, Math.max(BLOCK_BYTES_MIN, fittingBytes))
  const args = [
    ...TRANSFER,
    ...(hasHoles ? ['--sparse'] : []),
    '--delete-before',
    `--block-size=${blockBytes}`,
    '--blocking-io',
    '--rsh',
    RELAY,
    'peer:.',
  ]
  const failed = new AbortController()
  const signal = AbortSignal.any([work.signal, failed.signal])
  const { stdout, socket, exit } = startProgram(buildRsync(args, { to: side }), { ...work, signal })
  stdout.resume()
  void sendOutput(channel, 'stdin', socket)
  const relay = async (): Promise<void> => {
    for (let message = await receive(inbox); message.type !== 'exit'; message = await receive(inbox)) {
      if (message.type !== 'data') continue
      count(message.bytes)
      await writeInput(socket, message.bytes)
    }
    socket.end()
  }
  const relayed = relay().catch(thrown => failed.abort(thrown))
  const result = await exit
  work.signal.throwIfAborted()
  if (!failed.signal.aborted) assertExit('receive the files of a volume', result, COMPLETE_CODES)
  await relayed
  if (!failed.signal.aborted) return
  // The sender's messages about single files arrive through rsync's protocol.
  const { code, message, why } = failureOf(failed.signal.reason)
  if (code === 'E_DISK_FAILED')
    throw new Failure(code, { message, why: result.stderr.split('\n')[0] || (why ?? '') })
  throw failed.signal.reason
}
