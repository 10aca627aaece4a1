/** Fake node keys without cryptography. Sealed data carries the recipient's id, and only that node can open it. */
import type { NodeKeys } from '../../node/secrets/node-keys.ts'

const openAs = async (self: string, sealed: Uint8Array): Promise<Uint8Array | null> => {
  const { to, data } = JSON.parse(String(Buffer.from(sealed))) as { to: string; data: string }
  return to === self ? Buffer.from(data, 'hex') : null
}

export const virtualKeys = (self: string, random: () => number): NodeKeys => {
  const randomBytes = (length: number): Uint8Array =>
    Uint8Array.from({ length }, () => Math.floor(random() * 256))
  return {
    seal: async (to, data) => Buffer.from(JSON.stringify({ to, data: Buffer.from(data).toString('hex') })),
    open: sealed => openAs(self, sealed),
    async createRecoveryKey() {
      const secret = randomBytes(32)
      return { id: Buffer.from(secret).toString('hex'), secret }
    },
    openWith: (secret, sealed) => openAs(Buffer.from(secret).toString('hex'), sealed),
    randomBytes,
  }
}
