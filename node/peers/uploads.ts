/**
 * Holds the request bodies of clients whose requests are forwarded to another node. A peer call carries only one
 * request message, so the other node pulls the bytes with calls of its own. Pulling also applies backpressure to a fast
 * client.
 */
import { Failure } from '../diagnostics/errors.ts'
import type { PeerId } from '../transport/transport.ts'

/** `connection` is the client's input after the reply has taken over the connection. */
export type UploadPart = 'body' | 'connection'

type Bytes = AsyncIterable<Uint8Array>

export type Upload = {
  readonly id: string
  /** Provides the bytes of a part. A peer's call for that part waits until they are provided. */
  give(part: UploadPart, bytes: Bytes): void
  /** Idempotent. */
  close(): void
}

export type Uploads = {
  /** Registers an upload that only this peer may read. */
  open(peer: PeerId): Upload
  /** Throws E_NOT_FOUND if the request has ended, or belongs to another peer. */
  read(peer: PeerId, id: string, part: UploadPart): Bytes
}

export const createUploads = (): Uploads => {
  const uploads = new Map<
    string,
    { readonly peer: PeerId } & Record<UploadPart, PromiseWithResolvers<Bytes>>
  >()
  let count = 0
  return {
    open(peer) {
      const id = String(++count)
      const parts = { body: Promise.withResolvers<Bytes>(), connection: Promise.withResolvers<Bytes>() }
      uploads.set(id, { peer, ...parts })
      return {
        id,
        give: (part, bytes) => parts[part].resolve(bytes),
        close() {
          uploads.delete(id)
          for (const { resolve } of Object.values(parts)) resolve(nothing())
        },
      }
    },
    async *read(peer, id, part) {
      const upload = uploads.get(id)
      if (upload?.peer !== peer) throw new Failure('E_NOT_FOUND', 'the request has ended on the other node')
      yield* await upload[part].promise
    },
  }
}

async function* nothing(): AsyncGenerator<Uint8Array> {}
