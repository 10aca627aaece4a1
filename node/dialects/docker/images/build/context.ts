/** Streams a build context to the engine, and extracts the Dockerfile as it passes. */
import { PassThrough } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { extract } from 'tar-stream'

/** Docker accepts larger Dockerfiles, but they are rare. */
export const DOCKERFILE_BYTES_MAX = 1_000_000
const GZIP = [0x1f, 0x8b] as const

const pathOf = (name: string): string => name.replace(/^(\.?\/)+/, '')

/**
 * Calls `prepare` with the Dockerfile, or with null if there is none. The last chunk is withheld until `prepare`
 * resolves, so the engine cannot start building earlier. An error from `prepare` aborts the stream.
 */
export async function* withDockerfile(
  context: AsyncIterable<Uint8Array>,
  dockerfile: string,
  prepare: (text: string | null) => Promise<void>,
): AsyncGenerator<Uint8Array> {
  const reader = createReader(pathOf(dockerfile))
  let last: Uint8Array | null = null
  try {
    for await (const bytes of context) {
      if (last !== null) yield last
      last = bytes
      await reader.write(bytes)
    }
    await prepare(await reader.end())
    if (last !== null) yield last
  } finally {
    reader.close()
  }
}

const createReader = (dockerfile: string) => {
  let input: NodeJS.ReadWriteStream & { destroy(): void } = new PassThrough()
  let found: string | null = null
  let isDone = false
  let hasBegun = false
  const { promise: ended, resolve: end } = Promise.withResolvers<void>()
  const stop = (): void => {
    isDone = true
    end()
  }
  const archive = extract()
  archive.on('entry', ({ name }, stream, next) => {
    if (pathOf(name) !== dockerfile) {
      stream.on('end', next)
      stream.resume()
      return
    }
    void readText(stream).then(text => {
      found = text
      next()
    }, stop)
  })
  archive.on('finish', stop)
  // Validating the archive is left to the engine.
  archive.on('error', stop)

  const begin = ([first, second]: Uint8Array): void => {
    hasBegun = true
    const isGzip = first === GZIP[0] && second === GZIP[1]
    if (isGzip) input = createGunzip()
    input.on('error', stop)
    input.pipe(archive)
  }

  return {
    async write(bytes: Uint8Array): Promise<void> {
      if (!hasBegun) begin(bytes)
      if (isDone || input.write(bytes)) return
      await Promise.race([new Promise<void>(done => input.once('drain', done)), ended])
    },
    async end(): Promise<string | null> {
      if (!hasBegun) return null
      input.end()
      await ended
      return found
    },
    close(): void {
      input.destroy()
      archive.destroy()
    },
  }
}

const readText = async (stream: AsyncIterable<unknown>): Promise<string> => {
  const chunks: Uint8Array[] = []
  let length = 0
  for await (const chunk of stream) {
    length += (chunk as Uint8Array).byteLength
    if (length <= DOCKERFILE_BYTES_MAX) chunks.push(chunk as Uint8Array)
  }
  return Buffer.concat(chunks).toString()
}
