/**
 * Reads the sandboxes of tasks and executors on any node. `stdout` and `stderr` are served from the container logs, and
 * other files from a tar stream of the container.
 */
import { Readable } from 'node:stream'
import { extract, type Header } from 'tar-stream'
import type { DialectDeps } from '../../../api/dialect.ts'
import { openSessionFor } from '../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { Failure, hasCode, notFound } from '../../../diagnostics/errors.ts'
import type { Session } from '../../../runtime/session.ts'
import { findFile, type SandboxFile } from './paths.ts'

export type FileInfo = {
  readonly path: string
  readonly size: number
  readonly mtimeMs: number
  /** The `stat` mode, including the file type bits. */
  readonly mode: number
}

export type FilePart = { readonly size: number; readonly data: Buffer }

export type SandboxFiles = {
  /** Lists a directory. Throws E_NOT_FOUND. */
  list(request: ApiRequest, path: string): Promise<readonly FileInfo[]>
  /** Returns the requested byte range and the file's total size. Throws E_NOT_FOUND. */
  read(request: ApiRequest, path: string, part: { offset: number; length: number }): Promise<FilePart>
  /** Streams a whole file. Throws E_NOT_FOUND. */
  content(request: ApiRequest, path: string): Promise<AsyncIterable<Uint8Array>>
}

const OUTPUTS = ['stdout', 'stderr'] as const
const REGULAR = 0o100_000
const DIRECTORY = 0o040_000
const OUTPUT_MODE = 0o644
/** A listing streams the file contents too, so it is truncated after this many bytes. */
const LISTED_BYTES_MAX = 256 * 1_024 * 1_024

const isOutput = (file: string): file is (typeof OUTPUTS)[number] =>
  (OUTPUTS as readonly string[]).includes(file)

async function* readArchive(session: Session, bytesMax: number): AsyncGenerator<Uint8Array> {
  let length = 0
  for await (const frame of session.frames) {
    if (frame.type !== 'data' || frame.stream !== 'stdout') continue
    yield frame.bytes
    length += frame.bytes.byteLength
    if (length > bytesMax) return
  }
}

type Entry = AsyncIterable<Uint8Array> & { readonly header: Header; resume(): void }

/** Yields tar entries. The caller must read or `resume()` each entry to get the next one. */
async function* readEntries(session: Session, bytesMax = Number.POSITIVE_INFINITY): AsyncGenerator<Entry> {
  const parser = extract()
  const archive = Readable.from(readArchive(session, bytesMax))
  archive.on('error', thrown => parser.destroy(thrown))
  archive.pipe(parser as unknown as NodeJS.WritableStream)
  try {
    yield* parser as unknown as AsyncIterable<Entry>
  } finally {
    session.close()
    archive.destroy()
  }
}

export const sandboxFiles = (deps: DialectDeps): SandboxFiles => {
  const { gateway, operations } = deps

  async function* readOutput(
    request: ApiRequest,
    { pod, container }: SandboxFile,
    stream: string,
  ): AsyncGenerator<Uint8Array> {
    const target = { isOnePod: true, pods: () => [pod] }
    const options = { target, container, follow: false, tail: null }
    for await (const line of await operations.logs.read.run(request, options))
      if (line.stream === stream) yield Buffer.from(`${line.line}\n`)
  }

  const open = ({ signal, caller }: ApiRequest, { pod, container, folder, file }: SandboxFile) =>
    openSessionFor(
      deps,
      { signal, caller },
      { type: 'archive', pod: pod.id, container, path: `${folder}/${file}` },
    )

  async function* readFile(entries: AsyncIterable<Entry>, path: string): AsyncGenerator<Uint8Array> {
    for await (const entry of entries) {
      if (entry.header.type !== 'file') throw notFound(`${path} is not a file`)
      yield* entry
      return
    }
  }

  const content: SandboxFiles['content'] = async (request, path) => {
    const found = findFile(gateway.state(), path, request.caller)
    if (isOutput(found.file)) return readOutput(request, found, found.file)
    if (found.file === '') throw notFound(`${path} is not a file`)
    return readFile(readEntries(await open(request, found)), path)
  }

  const countBytes = async (bytes: AsyncIterable<Uint8Array>): Promise<number> => {
    let size = 0
    for await (const chunk of bytes) size += chunk.byteLength
    return size
  }

  /**
   * Lists the real files in a directory. At the sandbox root, expected errors are ignored, so a caller who may not copy
   * files still sees `stdout` and `stderr`.
   */
  const listFiles = async (request: ApiRequest, found: SandboxFile, path: string) => {
    const files: FileInfo[] = []
    let start: string | null = null
    try {
      for await (const entry of readEntries(await open(request, found), LISTED_BYTES_MAX)) {
        const { header } = entry
        const name = header.name.replace(/^\.\//, '').replace(/\/$/, '')
        // The first tar entry is the directory itself.
        if (start === null) start = name === '.' || name === '' ? '' : `${name}/`
        else {
          const own = name.startsWith(start) ? name.slice(start.length) : name
          if (own !== '' && !own.includes('/'))
            files.push({
              path: `${path.replace(/\/$/, '')}/${own}`,
              size: header.size,
              mtimeMs: header.mtime.getTime(),
              mode: header.mode | (header.type === 'directory' ? DIRECTORY : REGULAR),
            })
        }
        entry.resume()
      }
    } catch (thrown) {
      const isExpected = ['E_FORBIDDEN', 'E_NOT_FOUND', 'E_INVALID'] as const
      if (found.file !== '' || !isExpected.some(code => hasCode(thrown, code))) throw thrown
    }
    return files
  }

  return {
    content,
    async list(request, path) {
      const found = findFile(gateway.state(), path, request.caller)
      const others = await listFiles(request, found, path)
      if (found.file !== '') return others
      const outputs = await Promise.all(
        OUTPUTS.map(async name => ({
          path: `${path.replace(/\/$/, '')}/${name}`,
          size: await countBytes(readOutput(request, found, name)),
          mtimeMs: found.pod.stateChangedAtMs,
          mode: REGULAR | OUTPUT_MODE,
        })),
      )
      return [...others.filter(({ path: own }) => !outputs.some(each => each.path === own)), ...outputs]
    },
    async read(request, path, { offset, length }) {
      if (offset < 0 || length < 0) throw new Failure('E_INVALID', 'offset and length must not be negative')
      const chunks: Uint8Array[] = []
      let size = 0
      for await (const chunk of await content(request, path)) {
        const start = Math.max(0, offset - size)
        const end = Math.min(chunk.byteLength, offset + length - size)
        if (start < end) chunks.push(chunk.subarray(start, end))
        size += chunk.byteLength
      }
      return { size, data: Buffer.concat(chunks) }
    },
  }
}
