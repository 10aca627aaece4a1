/**
 * Peer-to-peer image distribution: reports to other nodes whether this node has an image, and streams its archive to
 * them.
 */
import type { Runtime } from '../runtime/runtime.ts'
import { piecesOf } from './forward-handler.ts'
import type { ImageCall, PeerReply } from './peer-message.ts'

/** The limit of concurrent transfers. A node that is turned away tries another node, or the registry. */
const COPIES_MAX = 2

export type ImagesHere = Pick<NonNullable<Runtime['images']>, 'find' | 'save'>

export type ImageHandler = (call: ImageCall, signal: AbortSignal) => AsyncGenerator<PeerReply>

/** `images` is null if this node's runtime has no images. */
export const createImageHandler = (images: ImagesHere | null): ImageHandler => {
  let copies = 0
  return async function* ({ image, digest, isWanted }, signal) {
    const found = (await images?.find(image, digest)) ?? null
    const isBusy = copies >= COPIES_MAX
    yield { type: 'image', ...(found ?? { id: null, bytes: 0, platform: '' }), isBusy }
    // Checks the limit again, because other transfers may have started while the first response was being sent.
    if (images === null || found === null || !isWanted || isBusy || copies >= COPIES_MAX) return
    copies++
    try {
      for await (const bytes of images.save(image, digest, signal)) yield* piecesOf(bytes)
    } finally {
      copies--
    }
  }
}
