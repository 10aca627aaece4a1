/**
 * Fakes `VolumeFiles` on a virtual host. A volume's content is one byte array. Captures and pulls travel over the
 * simulated transport, so partitions and crashes interrupt them, and an interrupted pull leaves a torn side.
 */
import type { Clock } from '../../../node/async/clock.ts'
import { pause } from '../../../node/async/stream.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { Peer } from '../../../node/peers/peer.ts'
import type { AuthorizeRead, ReadPurpose, VolumeFiles } from '../../../node/volumes/files/volume-files.ts'
import type { LiveDirectory } from '../../../node/volumes/replication/context.ts'

/** The content of a side while it is being written. */
export const TORN = Buffer.from('torn\n')
const STEP_MS = 20

/** The parts of a machine's disk that hold volumes. They survive restarts of the daemon. */
export type VolumeFileDisk = {
  readonly live: Map<string, Uint8Array>
  /** By `NAME LABEL`. */
  readonly sides: Map<string, Uint8Array>
  /** Changes when the disk is replaced. */
  id: string
}

export type FilesRequest = { readonly type: 'files'; readonly purpose: ReadPurpose } & (
  | { readonly action: 'capture'; readonly names: readonly string[] }
  | { readonly action: 'pull'; readonly name: string; readonly capture: string | null }
)

type FilesReply = { readonly id: string; readonly asOfMs: number; readonly bytes: Uint8Array }

type FakeFilesDeps = {
  readonly disk: VolumeFileDisk
  readonly clock: Clock
  readonly authorize: AuthorizeRead
  /** Has the peer's `serve` answer the request. */
  call(peer: Peer, request: FilesRequest, signal: AbortSignal): Promise<unknown>
  /** Aborts when the daemon dies. From then on the disk does not change. */
  readonly killed: AbortSignal
}

export type FakeFiles = VolumeFiles & {
  serve(request: FilesRequest, from: string): Promise<FilesReply>
  inspect(name: string): Promise<LiveDirectory | null>
}

/** A new volume contains only zero bytes. */
const isEmpty = (bytes: Uint8Array): boolean => bytes.every(byte => byte === 0)

export const createFakeFiles = ({ disk, clock, authorize, call, killed }: FakeFilesDeps): FakeFiles => {
  const { live, sides } = disk
  /** The latest capture for each peer and group. */
  const captures = new Map<string, ReadonlyMap<string, Uint8Array>>()
  const step = async (signal = killed): Promise<void> => {
    await pause(clock, STEP_MS, killed)
    if (killed.aborted || signal.aborted) throw new Failure('E_UNREACHABLE', 'the transfer was cancelled')
  }
  const read = (name: string): Uint8Array => {
    if (!live.has(name)) live.set(name, new Uint8Array(0))
    return live.get(name) as Uint8Array
  }

  return {
    inspect: async name => (live.has(name) ? { id: disk.id, isEmpty: isEmpty(read(name)) } : null),
    check: async () => undefined,
    async live(name) {
      read(name)
      return name
    },
    async side(name, label) {
      await step()
      const key = `${name} ${label}`
      if (!sides.has(key)) sides.set(key, new Uint8Array(0))
      return key
    },
    sides: async () =>
      [...sides.keys()].map(path => {
        const [name = '', label = ''] = path.split(' ')
        return { name, label, path }
      }),
    async activate(name, label, previous) {
      await step()
      const next = sides.get(`${name} ${label}`)
      if (next === undefined) return
      if (sides.has(`${name} ${previous.label}`))
        throw new Failure('E_CONFLICT', `${previous.label} has files`)
      if (live.has(name)) sides.set(`${name} ${previous.label}`, read(name))
      live.set(name, next)
      sides.delete(`${name} ${label}`)
      await step()
    },
    flushSide: () => step(),
    async renameSide(name, label, to) {
      await step()
      sides.set(`${name} ${to}`, sides.get(`${name} ${label}`) as Uint8Array)
      sides.delete(`${name} ${label}`)
    },
    async removeSide(name, label) {
      await step()
      sides.delete(`${name} ${label}`)
    },
    capture: () => Promise.reject(new Failure('E_INVALID', 'a virtual host has no paths to capture into')),
    discardCaptures: async () => undefined,
    async captureOn(from, names, { purpose, signal }) {
      const { id, asOfMs } = (await call(
        from,
        { type: 'files', action: 'capture', names, purpose },
        signal,
      )) as FilesReply
      return { id, asOfMs, pausedMs: 0, release: async () => undefined }
    },
    async pull(name, { from, source, purpose, into, progress, signal }) {
      await step(signal)
      sides.set(`${name} ${into}`, TORN)
      const capture = source.type === 'capture' ? source.id : null
      const { bytes } = (await call(
        from,
        { type: 'files', action: 'pull', name, capture, purpose },
        signal,
      )) as FilesReply
      await step(signal)
      sides.set(`${name} ${into}`, Uint8Array.from(bytes))
      progress?.(bytes.length)
      return { receivedBytes: bytes.length, totalBytes: bytes.length }
    },
    async serve(request, from) {
      const { purpose } = request
      const names = request.action === 'capture' ? request.names : [request.name]
      const source = request.action === 'pull' && request.capture === null ? 'live' : 'capture'
      await authorize({ from, names, source, purpose })
      const [id, asOfMs] = [`${from} ${names}`, clock.wallMs()]
      let bytes: Uint8Array | undefined = new Uint8Array(0)
      if (request.action === 'capture') captures.set(id, new Map(names.map(name => [name, read(name)])))
      else
        bytes =
          request.capture === null ? read(request.name) : captures.get(request.capture)?.get(request.name)
      if (bytes === undefined) throw new Failure('E_NOT_FOUND', 'the capture was released')
      await step()
      await authorize({ from, names, source, purpose })
      return { id, asOfMs, bytes }
    },
  }
}
