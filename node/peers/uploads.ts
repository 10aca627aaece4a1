/**
 * Bytes from clients whose requests another node answers. A call can send only one message, so the other node fetches the
 * bytes by calls of its own. It fetches no more than it can use, which slows a fast client.
 */
import { Failure } from '../diagnostics/errors.ts'
import type { PeerId } from '../transport/transport.ts'

/** `connection`: input after the reply has taken the connection over. */
export type UploadPart = 'body' | 'connection'

type Bytes = AsyncIterable<Uint8Array>

export type Upload = {
  readonly id: string
  /** A call for the part waits until it is given. */
  give(part: UploadPart, bytes: Bytes): void
  /** Idempotent. */
  close(): void
}

export type Uploads = {
  /** Only this peer may read it. */
  open(peer: PeerId): Upload
  /** Throws E_NOT_FOUND when the request has ended, or belongs to another peer. */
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
