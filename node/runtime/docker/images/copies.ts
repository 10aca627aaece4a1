/** Takes images from other nodes, a few at a time. */
import type { Engine } from '../../engine/client.ts'
import type { ImageCopy, ImageNeighbours } from '../../image-store.ts'
import { copyNameOf } from '../../images/name.ts'
import { createKeyedLock } from '../../keyed-lock.ts'
import { loadImage } from './archive.ts'
import { enginePlatform, findImage } from './calls.ts'

/** More would share the same network. */
const COPIES_MAX = 2
const PROGRESS_INTERVAL_MS = 2_000
const MEGABYTE = 1_000_000

export type CopyOptions = {
  readonly signal: AbortSignal
  progress(text: string): void
  /** Until a node that has the image has time. */
  readonly waits: boolean
  /** To keep it for other nodes: this one need not be able to run it. */
  readonly isForOthers?: true
}

/** `id`: in this engine. */
export type Copied = { readonly type: 'taken'; readonly id: string } | { readonly type: 'busy' | 'none' }

/** `none` also after a failure: the registry may have the image. */
export const createCopies = (engine: Engine) => {
  const turns = createKeyedLock({ concurrencyMax: COPIES_MAX })

  return async (
    { copyOf, makeRoom }: Pick<ImageNeighbours, 'copyOf' | 'makeRoom'>,
    { image, digest }: { readonly image: string; readonly digest: string | null },
    { signal, progress, waits, isForOthers }: CopyOptions,
  ): Promise<Copied> => {
    const take = async (): Promise<Copied> => {
      signal.throwIfAborted()
      // Several pods and the keeper may have waited for the same copy.
      const here =
        digest === null
          ? null
          : ((await findImage(engine, digest)) ?? (await findImage(engine, copyNameOf(digest))))
      if (here?.Id !== undefined) return { type: 'taken', id: here.Id }
      const platform = isForOthers === true ? null : await enginePlatform(engine)
      const copy = await copyOf({ image, digest, platform }, { signal, waits })
      if (copy === null || copy === 'busy') return { type: copy ?? 'none' }
      await makeRoom({ isFull: false, imageBytes: copy.bytes })
      const search = createSearch(copy.id.replace('sha256:', ''))
      const reported = await loadImage(engine, search.through(withProgress(copy, image, progress)), signal)
      // The content is what the other node said, and goes by the name that is asked for.
      const loaded = await findImage(engine, digest === null ? image : copy.id)
      if (loaded?.Id === copy.id) return { type: 'taken', id: copy.id }
      // The other image store gives the same content another ID. The archive has a file that is named after the sender's.
      if (reported === null || !search.hasFound()) return { type: 'none' }
      const id = (digest === null ? loaded : await findImage(engine, reported))?.Id
      return id === undefined ? { type: 'none' } : { type: 'taken', id }
    }
    const aborted = new Promise<never>((_, failed) => {
      signal.addEventListener('abort', () => failed(signal.reason), { once: true })
    })
    try {
      return await Promise.race([turns.limited(digest ?? image, take), aborted])
    } catch {
      signal.throwIfAborted()
      return { type: 'none' }
    }
  }
}

/** Looks for a text in a stream of bytes, also across the ends of its pieces. */
const createSearch = (text: string) => {
  let hasFound = false
  let tail = Buffer.alloc(0)
  return {
    hasFound: () => hasFound,
    async *through(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
      for await (const piece of pieces) {
        const bytes = Buffer.from(piece.buffer, piece.byteOffset, piece.byteLength)
        hasFound ||=
          bytes.includes(text) || Buffer.concat([tail, bytes.subarray(0, text.length)]).includes(text)
        tail = Buffer.concat([tail, bytes.subarray(-text.length)]).subarray(-text.length)
        yield piece
      }
    },
  }
}

async function* withProgress(
  { archive, bytes: totalBytes, from }: ImageCopy,
  image: string,
  progress: (text: string) => void,
): AsyncGenerator<Uint8Array> {
  const text = `copying ${image} from ${from}`
  progress(text)
  let toldAtMs = performance.now()
  let bytes = 0
  for await (const piece of archive) {
    bytes += piece.byteLength
    yield piece
    const nowMs = performance.now()
    if (nowMs - toldAtMs < PROGRESS_INTERVAL_MS) continue
    toldAtMs = nowMs
    // An archive is a little larger than the image.
    const part = Math.min(bytes, totalBytes)
    progress(`${text}: ${Math.round(part / MEGABYTE)} of ${Math.round(totalBytes / MEGABYTE)} MB`)
  }
}
