/** Passes the files of a build on, and reads its Dockerfile on the way. */
import { PassThrough } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { extract } from 'tar-stream'

/** Engines take longer Dockerfiles, but they are rare. */
export const DOCKERFILE_BYTES_MAX = 1_000_000
const GZIP = [0x1f, 0x8b] as const

const pathOf = (name: string): string => name.replace(/^(\.?\/)+/, '')

/**
 * `prepare` gets the Dockerfile, or null without one. The last bytes follow when it is done, and only then does an engine begin to build. What
 * it throws ends the context.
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
  let isOver = false
  let hasBegun = false
  const { promise: ended, resolve: end } = Promise.withResolvers<void>()
  const stop = (): void => {
    isOver = true
    end()
  }
  const archive = extract()
  archive.on('entry', ({ name }, stream, next) => {
    if (pathOf(name) !== dockerfile) {
      stream.on('end', next)
      stream.resume()
      return
    }
    void textOf(stream).then(text => {
      found = text
      next()
    }, stop)
  })
  archive.on('finish', stop)
  // The engine judges the archive.
  archive.on('error', stop)

  const begin = ([first, second]: Uint8Array): void => {
    hasBegun = true
    const isPacked = first === GZIP[0] && second === GZIP[1]
    if (isPacked) input = createGunzip()
    input.on('error', stop)
    input.pipe(archive)
  }

  return {
    async write(bytes: Uint8Array): Promise<void> {
      if (!hasBegun) begin(bytes)
      if (isOver || input.write(bytes)) return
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

const textOf = async (stream: AsyncIterable<unknown>): Promise<string> => {
  const pieces: Uint8Array[] = []
  let length = 0
  for await (const piece of stream) {
    length += (piece as Uint8Array).byteLength
    if (length <= DOCKERFILE_BYTES_MAX) pieces.push(piece as Uint8Array)
  }
  return Buffer.concat(pieces).toString()
}
