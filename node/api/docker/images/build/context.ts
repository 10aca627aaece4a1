/** Passes the files of a build on, and reads its Dockerfile on the way. */
import { PassThrough } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { extract } from 'tar-stream'

/** Engines take longer Dockerfiles, but they are rare. */
const DOCKERFILE_BYTES_MAX = 1_000_000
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

/** Escaped ends of lines, which a directive in the first lines may change: `# escape=\``. */
const ESCAPE = /^#\s*escape\s*=\s*([\\`])/im

const linesOf = (text: string): readonly string[] => {
  const escaped = ESCAPE.exec(text)?.[1] === '`' ? '`' : '\\\\'
  return text
    .split(/\r?\n/)
    .filter(line => !/^\s*#/.test(line))
    .join('\n')
    .replace(new RegExp(`${escaped}[ \\t]*\\n`, 'g'), ' ')
    .split('\n')
    .map(line => line.trim())
}

/** Of a word, and of what its arguments insert. A longer one is no image name. Without a limit, each `ARG` could double the last. */
const WORD_LENGTH_MAX = 1_024
/** Each is looked up on the other nodes. The engine pulls further ones itself. */
const IMAGES_MAX = 100

/** `$NAME`, `${NAME}`, `${NAME:-other}` and `${NAME:+other}`. Empty if the result is too long. */
const withArguments = (text: string, values: ReadonlyMap<string, string>): string => {
  if (text.length > WORD_LENGTH_MAX) return ''
  let inserted = 0
  const result = text.replace(
    /\$(?:(\w+)|\{(\w+)(?::([-+])([^}]*))?\})/g,
    (_whole, plain, braced, sign, other = '') => {
      const value = values.get(plain ?? braced) ?? ''
      if (sign === '+') return value === '' ? '' : other
      inserted += value.length
      if (inserted > WORD_LENGTH_MAX) return ''
      return value === '' && sign === '-' ? other : value
    },
  )
  return inserted > WORD_LENGTH_MAX ? '' : result
}

const unquoted = (text: string): string => text.replace(/^(["'])(.*)\1$/, '$2')

/** `given`: those of the client, which come before the defaults of `ARG`. */
export const imagesIn = (text: string, given: Readonly<Record<string, string | null>>): readonly string[] => {
  const values = new Map<string, string>()
  const stages = new Set<string>()
  const images = new Set<string>()
  const add = (name: string): void => {
    const isStage = stages.has(name.toLowerCase()) || /^\d+$/.test(name)
    if (name !== '' && name !== 'scratch' && !isStage) images.add(name)
  }
  for (const line of linesOf(text)) {
    const [instruction = '', ...words] = line.split(/\s+/)
    const flags = words.filter(word => word.startsWith('--'))
    const [first = '', as = '', stage = ''] = words.filter(word => !word.startsWith('--'))
    if (/^arg$/i.test(instruction) && stages.size + images.size === 0)
      for (const word of words) {
        const [, name = '', value = ''] = /^(\w+)(?:=(.*))?$/.exec(word) ?? []
        values.set(name, given[name] ?? withArguments(unquoted(value), values))
      }
    if (/^from$/i.test(instruction)) {
      add(withArguments(unquoted(first), values))
      if (/^as$/i.test(as)) stages.add(stage.toLowerCase())
    }
    if (/^copy$/i.test(instruction))
      for (const flag of flags) if (flag.startsWith('--from=')) add(flag.slice('--from='.length))
    if (/^run$/i.test(instruction))
      for (const flag of flags) add(/^--mount=(?:.*,)?from=([^,]+)/.exec(flag)?.[1] ?? '')
  }
  return [...images].slice(0, IMAGES_MAX)
}
