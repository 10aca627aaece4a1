/**
 * Saves and loads images as tar archives. Uses raw requests, because dockerode's own methods accept no abort signal.
 */
import { Readable } from 'node:stream'
import { request } from '../../engine/calls.ts'
import { type Engine, EngineRefusal } from '../../engine/client.ts'

/** Docker writes the whole archive to its disk before it sends the first byte. */
const OPEN_DEADLINE_MS = 600_000
/** The engine responds only after it has received all layers. A stalled sender hits its own timeout first. */
const LOAD_DEADLINE_MS = 24 * 3_600_000

export async function* saveImage(
  engine: Engine,
  reference: string,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const archive = await engine.stream({ what: 'save an image', withinMs: OPEN_DEADLINE_MS }, deadline =>
    request<Readable>(engine, {
      path: `/images/${reference}/get`,
      isStream: true,
      abortSignal: AbortSignal.any([deadline, signal]),
    }),
  )
  const stop = () => archive.destroy()
  signal.addEventListener('abort', stop, { once: true })
  try {
    for await (const chunk of archive) yield chunk as Uint8Array
  } finally {
    signal.removeEventListener('abort', stop)
    archive.destroy()
  }
}

/**
 * Returns the image ID or name that the engine reports, if any. Rethrows the archive stream's error, or throws
 * EngineRefusal.
 */
export const loadImage = async (
  engine: Engine,
  archive: AsyncIterable<Uint8Array>,
  signal: AbortSignal,
): Promise<string | null> => {
  const broken = new AbortController()
  const file = Readable.from(archive, { objectMode: false })
  let thrown: unknown = null
  file.on('error', error => {
    thrown = error
    broken.abort()
  })
  try {
    const output = await engine.call(
      { what: 'load an image', withinMs: LOAD_DEADLINE_MS },
      async deadline => {
        const abortSignal = AbortSignal.any([deadline, signal, broken.signal])
        const stream = await request<Readable>(engine, {
          path: '/images/load?',
          options: { quiet: true },
          method: 'POST',
          file,
          isStream: true,
          abortSignal,
        })
        let text = ''
        for await (const chunk of stream) text += String(chunk)
        return text
      },
    )
    const refusal = /"errorDetail":\{[^}]*"message":"([^"]*)"/.exec(output)?.[1]
    if (refusal !== undefined) throw new EngineRefusal(500, refusal)
    return /Loaded image(?: ID)?: ([\w./:@-]+)/.exec(output)?.[1] ?? null
  } catch (error) {
    throw thrown ?? error
  } finally {
    file.destroy()
  }
}
