/** Copies images from other nodes, with limited concurrency. */
import type { Engine } from '../../engine/client.ts'
import type { ImageCopy, ImagePeers } from '../../image-store.ts'
import { copyNameOf } from '../../images/name.ts'
import { createKeyedLock } from '../../keyed-lock.ts'
import { loadImage } from './archive.ts'
import { enginePlatform, findImage } from './calls.ts'

/** More concurrent copies would only share the same bandwidth. */
const COPIES_MAX = 2
const PROGRESS_INTERVAL_MS = 2_000
const MEGABYTE = 1_000_000

export type CopyOptions = {
  readonly signal: AbortSignal
  progress(text: string): void
  /** Whether to wait while all nodes that have the image are busy. */
  readonly waits: boolean
  /** Set when the copy is a replica for other nodes, so its platform need not match this engine. */
  readonly isForOthers?: true
}

/** `id` is the image's ID in this engine. */
export type Copied = { readonly type: 'taken'; readonly id: string } | { readonly type: 'busy' | 'none' }

/** A failed copy also returns `none`, so that the caller falls back to the registry. */
export const createCopies = (engine: Engine) => {
  const locks = createKeyedLock({ concurrencyMax: COPIES_MAX })

  return async (
    { copyOf, freeSpace }: Pick<ImagePeers, 'copyOf' | 'freeSpace'>,
    { image, digest }: { readonly image: string; readonly digest: string | null },
    { signal, progress, waits, isForOthers }: CopyOptions,
  ): Promise<Copied> => {
    const take = async (): Promise<Copied> => {
      signal.throwIfAborted()
      // Another pod, or the image replication, may have fetched the same image while this call waited for the lock.
      const local =
        digest === null
          ? null
          : ((await findImage(engine, digest)) ?? (await findImage(engine, copyNameOf(digest))))
      if (local?.Id !== undefined) return { type: 'taken', id: local.Id }
      const platform = isForOthers === true ? null : await enginePlatform(engine)
      const copy = await copyOf({ image, digest, platform }, { signal, waits })
      if (copy === null || copy === 'busy') return { type: copy ?? 'none' }
      await freeSpace({ isFull: false, imageBytes: copy.bytes })
      const search = createSearch(copy.id.replace('sha256:', ''))
      const reported = await loadImage(engine, search.through(withProgress(copy, image, progress)), signal)
      // Verifies that the loaded image has the ID that the sender announced, and the requested name if there is no
      // digest.
      const loaded = await findImage(engine, digest === null ? image : copy.id)
      if (loaded?.Id === copy.id) return { type: 'taken', id: copy.id }
      // Docker's classic and containerd image stores give the same content different IDs. In that case, the archive
      // must contain the sender's ID, which is the name of one of its files.
      if (reported === null || !search.hasFound()) return { type: 'none' }
      const id = (digest === null ? loaded : await findImage(engine, reported))?.Id
      return id === undefined ? { type: 'none' } : { type: 'taken', id }
    }
    const aborted = new Promise<never>((_, failed) => {
      signal.addEventListener('abort', () => failed(signal.reason), { once: true })
    })
    try {
      return await Promise.race([locks.limited(digest ?? image, take), aborted])
    } catch {
      signal.throwIfAborted()
      return { type: 'none' }
    }
  }
}

/** Searches a byte stream for a string, including across chunk boundaries. */
const createSearch = (text: string) => {
  let hasFound = false
  let tail = Buffer.alloc(0)
  return {
    hasFound: () => hasFound,
    async *through(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
      for await (const chunk of chunks) {
        const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength)
        hasFound ||=
          bytes.includes(text) || Buffer.concat([tail, bytes.subarray(0, text.length)]).includes(text)
        tail = Buffer.concat([tail, bytes.subarray(-text.length)]).subarray(-text.length)
        yield chunk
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
  let reportedAtMs = performance.now()
  let bytes = 0
  for await (const chunk of archive) {
    bytes += chunk.byteLength
    yield chunk
    const nowMs = performance.now()
    if (nowMs - reportedAtMs < PROGRESS_INTERVAL_MS) continue
    reportedAtMs = nowMs
    // An archive is a little larger than the image.
    const part = Math.min(bytes, totalBytes)
    progress(`${text}: ${Math.round(part / MEGABYTE)} of ${Math.round(totalBytes / MEGABYTE)} MB`)
  }
}
