/**
 * Unpacks a build context into a single unlinked temporary file. The node then serves the files to BuildKit itself, so
 * it controls which Dockerfile is built and can omit files. No path from the archive ever reaches the file system.
 */
import { randomUUID } from 'node:crypto'
import { type FileHandle, open, statfs, unlink } from 'node:fs/promises'
import { join, posix } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { extract, type Header } from 'tar-stream'
import { Failure, invalid, messageOf } from '../../../../diagnostics/errors.ts'
import type { BuildFile, BuildFiles } from '../../../../runtime/engine-proxy.ts'
import { DOCKERFILE_BYTES_MAX } from './context.ts'

export type Spool = BuildFiles & { close(): void }

type SpoolOptions = {
  /** The node's data directory. */
  readonly directory: string
  /** The Dockerfile's path in the archive. */
  readonly dockerfile: string
  /** Paths that `COPY` must not see. */
  readonly omitted: readonly string[]
  /** Bounds the memory for the list of files. */
  readonly listBytesMax: number
}

/** The approximate memory per file entry, excluding its path. */
const ENTRY_BYTES = 200
/** The Raft log is on the same disk, so a context must leave 10 % of the disk free, up to this many bytes. */
const RESERVE_BYTES_MAX = 1_000_000_000
const RESERVE_SHARE = 0.1
const DISK_CHECK_BYTES = 16_000_000
/** Batches writes, because a context may have many small files. */
const BATCH_BYTES = 1_000_000
const GZIP_FIRST_BYTE = 0x1f

const normalize = (name: string): string => posix.normalize(`/${name}`).replace(/^\/|\/$/g, '')

/** Throws E_INVALID, E_TOO_LARGE or E_DISK_FULL. */
export const spoolContext = async (
  archive: AsyncIterable<Uint8Array>,
  options: SpoolOptions,
): Promise<Spool> => {
  const path = join(options.directory, `build-${randomUUID()}.tmp`)
  const handle = await open(path, 'wx+', 0o600)
  const close = (): void => void handle.close().catch(() => undefined)
  try {
    await unlink(path)
    const files = await unpack(archive, createWriter(handle, options.directory), options.listBytesMax)
    const read = async (offset: number, bytes: number): Promise<Buffer> =>
      (await handle.read(Buffer.alloc(bytes), 0, bytes, offset)).buffer
    const { offset, size } = findDockerfile(files, options.dockerfile)
    for (const name of options.omitted) files.delete(normalize(name))
    return { dockerfile: await read(offset, size), context: [...files.values()], read, close }
  } catch (thrown) {
    close()
    throw thrown
  }
}

/** Returns a buffered writer that appends to the file. `length` is the offset of the next byte. */
const createWriter = (handle: FileHandle, directory: string) => {
  let batch: Uint8Array[] = []
  let length = 0
  let written = 0
  let checkedAt = -DISK_CHECK_BYTES
  const flush = async (): Promise<void> => {
    if (length - checkedAt >= DISK_CHECK_BYTES) {
      await checkDisk(directory)
      checkedAt = length
    }
    await handle.appendFile(Buffer.concat(batch))
    batch = []
    written = length
  }
  return {
    flush,
    length: () => length,
    async append(bytes: Uint8Array): Promise<void> {
      batch.push(bytes)
      length += bytes.byteLength
      if (length - written >= BATCH_BYTES) await flush()
    },
  }
}

const checkDisk = async (directory: string): Promise<void> => {
  const { bavail, blocks, bsize } = await statfs(directory)
  if (bavail * bsize >= Math.min(RESERVE_BYTES_MAX, RESERVE_SHARE * blocks * bsize)) return
  throw new Failure('E_DISK_FULL', {
    message: "the node's data directory has no space for the files of the build",
    try: 'leave files out with .dockerignore, or free space on the node',
  })
}

const unpack = async (
  archive: AsyncIterable<Uint8Array>,
  writer: ReturnType<typeof createWriter>,
  listBytesMax: number,
): Promise<Map<string, BuildFile>> => {
  const files = new Map<string, BuildFile>()
  let listBytes = 0
  const add = (file: BuildFile): void => {
    listBytes += ENTRY_BYTES + file.path.length + file.target.length
    if (listBytes > listBytesMax)
      throw new Failure('E_TOO_LARGE', {
        message: `the build has too many files: more than ${files.size}`,
        try: 'leave files out with .dockerignore',
      })
    files.set(file.path, file)
  }
  const reader = extract()
  const feeding = feed(archive, reader as unknown as NodeJS.WritableStream).catch(thrown =>
    reader.destroy(thrown),
  )
  try {
    for await (const entry of reader) {
      const offset = writer.length()
      for await (const bytes of entry) await writer.append(bytes as Uint8Array)
      const file = toBuildFile(entry.header, { offset, size: writer.length() - offset }, files)
      if (file === null) continue
      // An archive may omit the entries of parent directories.
      for (let up = posix.dirname(file.path); up !== '.' && !files.has(up); up = posix.dirname(up))
        add({ ...file, path: up, type: 'directory', mode: 0o755, size: 0, target: '' })
      add(file)
    }
  } catch (thrown) {
    if (thrown instanceof Failure) throw thrown
    throw invalid({ message: 'the build context is not a tar archive', why: messageOf(thrown) })
  }
  await feeding
  await writer.flush()
  return files
}

const feed = async (archive: AsyncIterable<Uint8Array>, reader: NodeJS.WritableStream): Promise<void> => {
  const chunks = archive[Symbol.asyncIterator]()
  const first = await chunks.next()
  const all = async function* (): AsyncGenerator<Uint8Array> {
    if (first.done) return
    yield first.value
    yield* { [Symbol.asyncIterator]: () => chunks }
  }
  const decoder = first.value?.[0] === GZIP_FIRST_BYTE ? createGunzip() : new PassThrough()
  await pipeline(Readable.from(all(), { objectMode: false }), decoder, reader)
}

/** Converts a tar header to a file entry. Returns null for the root, and for devices and other special files. */
const toBuildFile = (
  { name, type, mode = 0o644, mtime, linkname }: Header,
  content: Pick<BuildFile, 'offset' | 'size'>,
  earlier: ReadonlyMap<string, BuildFile>,
): BuildFile | null => {
  const path = normalize(name)
  if (path === '') return null
  if (type === 'link') {
    const original = earlier.get(normalize(linkname ?? ''))
    return original === undefined ? null : { ...original, path }
  }
  if (type !== 'file' && type !== 'directory' && type !== 'symlink') return null
  const target = type === 'symlink' ? (linkname ?? '') : ''
  return { path, type, mode: mode & 0o7777, modifiedMs: mtime?.getTime() || 0, target, ...content }
}

/** Linux's limit on following symbolic links. */
const LINKS_MAX = 40

const findDockerfile = (files: ReadonlyMap<string, BuildFile>, name: string): BuildFile => {
  let file = files.get(normalize(name))
  for (let links = 0; file?.type === 'symlink' && links < LINKS_MAX; links++)
    file = files.get(normalize(posix.resolve('/', posix.dirname(file.path), file.target)))
  if (file?.type !== 'file') throw invalid(`the build context has no ${name}`)
  if (file.size <= DOCKERFILE_BYTES_MAX) return file
  throw new Failure('E_TOO_LARGE', `a Dockerfile may have at most ${DOCKERFILE_BYTES_MAX} bytes`)
}
