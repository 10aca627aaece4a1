/**
 * Sends the files of a build to BuildKit by the gRPC method `FileSync.DiffCopy` (tonistiigi/fsutil, `types/wire.proto`). The sender lists
 * all files, the receiver requests contents by their index in that list, and ends the exchange.
 */
import { once } from 'node:events'
import type { IncomingHttpHeaders, ServerHttp2Stream } from 'node:http2'
import { messageOf, numberAt, partsOf, type WrittenPart } from '../../../encoding/protobuf.ts'
import type { BuildFile, BuildFiles } from '../../engine-proxy.ts'

export const DIFF_COPY = '/moby.filesync.v1.FileSync/DiffCopy'

const PACKET = { stat: 0, request: 1, data: 2, end: 3 } as const
/** The prefix of each gRPC message: a compression flag and the length. */
export const PREFIX_BYTES = 5
const DATA_BYTES_MAX = 256 * 1024
const IGNORE_FILE = '.dockerignore'

export const withPrefix = (message: Uint8Array): Buffer => {
  const prefix = Buffer.alloc(PREFIX_BYTES)
  prefix.writeUInt32BE(message.length, 1)
  return Buffer.concat([prefix, message])
}

/** The caller has sent the response headers, and ends the stream afterwards. */
export const sendFiles = async (
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  files: BuildFiles,
): Promise<void> => {
  const closed = new AbortController()
  stream.once('close', () => closed.abort())
  const send = async (type: number, ...parts: readonly WrittenPart[]): Promise<void> => {
    closed.signal.throwIfAborted()
    if (!stream.write(withPrefix(messageOf([{ field: 1, value: type }, ...parts]))))
      await once(stream, 'drain', { signal: closed.signal })
  }
  const { list, read } = selectFiles(files, headers)
  const sendList = async (): Promise<void> => {
    for (const file of list) await send(PACKET.stat, { field: 2, value: encodeStat(file) })
    await send(PACKET.stat)
  }
  const serveRequests = async (): Promise<void> => {
    for await (const message of readMessages(stream)) {
      const packet = partsOf(message)
      if (numberAt(packet, 1) !== PACKET.request) return send(PACKET.end)
      const id = { field: 3, value: numberAt(packet, 3) }
      const { offset = 0, size = 0 } = list[id.value] ?? {}
      for (let at = 0; at < size; at += DATA_BYTES_MAX) {
        const value = await read(offset + at, Math.min(DATA_BYTES_MAX, size - at))
        await send(PACKET.data, id, { field: 4, value })
      }
      await send(PACKET.data, id)
    }
  }
  // The receiver stops reading the list while too many of its requests are open.
  await Promise.all([sendList(), serveRequests()])
}

/**
 * The client has already applied `.dockerignore`. BuildKit first requests only that file. Its other filters are
 * optimizations, and are ignored.
 */
const selectFiles = (
  { dockerfile, context, read }: BuildFiles,
  headers: IncomingHttpHeaders,
): { readonly list: readonly BuildFile[]; readonly read: BuildFiles['read'] } => {
  if (headers['dir-name'] === 'dockerfile') {
    const file = { path: 'Dockerfile', type: 'file', mode: 0o644, modifiedMs: 0, target: '' } as const
    return {
      list: [{ ...file, offset: 0, size: dockerfile.length }],
      read: async (offset, bytes) => dockerfile.subarray(offset, offset + bytes),
    }
  }
  if (headers.followpaths === IGNORE_FILE) return { list: context.filter(isIgnoreFile), read }
  // The order of a depth-first walk: bytewise, with the slash before all other characters.
  const keyed = context.map(file => ({
    file,
    key: Buffer.from(file.path.replaceAll('/', '\0')).toString('latin1'),
  }))
  return { list: keyed.sort((a, b) => (a.key < b.key ? -1 : 1)).map(({ file }) => file), read }
}

const isIgnoreFile = ({ path }: BuildFile): boolean => path === IGNORE_FILE

/** Go's `os.FileMode` has bits of its own for all but the permissions. */
const GO_TYPES = { file: 0, directory: 2 ** 31, symlink: 2 ** 27 } as const
const GO_FLAGS = [
  [0o4000, 2 ** 23],
  [0o2000, 2 ** 22],
  [0o1000, 2 ** 20],
] as const

const encodeStat = ({ path, type, mode, size, modifiedMs, target }: BuildFile): Uint8Array => {
  const flags = GO_FLAGS.reduce((sum, [bit, flag]) => sum + ((mode & bit) === 0 ? 0 : flag), 0)
  return messageOf([
    { field: 1, value: Buffer.from(path) },
    { field: 2, value: GO_TYPES[type] + flags + (mode & 0o777) },
    { field: 5, value: size },
    { field: 6, value: BigInt(modifiedMs) * 1_000_000n },
    { field: 7, value: Buffer.from(target) },
  ])
}

async function* readMessages(stream: ServerHttp2Stream): AsyncGenerator<Buffer> {
  let pending = Buffer.alloc(0)
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    pending = Buffer.concat([pending, chunk as Buffer])
    while (pending.length >= PREFIX_BYTES && pending.length >= PREFIX_BYTES + pending.readUInt32BE(1)) {
      const end = PREFIX_BYTES + pending.readUInt32BE(1)
      yield pending.subarray(PREFIX_BYTES, end)
      pending = pending.subarray(end)
    }
  }
}
