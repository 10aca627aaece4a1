/**
 * Public-key encryption to node identities, used to distribute the keys of secrets. `node/transport/node-keys.ts`
 * implements it, and the simulator has a fake.
 */

export type NodeKeys = {
  /** Encrypts `data` so that only the owner of `to`, a node id or a recovery key id, can decrypt it. */
  seal(to: string, data: Uint8Array): Promise<Uint8Array>
  /** Decrypts with this node's key. Null if the data was sealed to another node, or is corrupt. */
  open(sealed: Uint8Array): Promise<Uint8Array | null>
  /** Generates a recovery key for an operator to store. `secret` decrypts what was sealed to `id`. */
  createRecoveryKey(): Promise<{ readonly id: string; readonly secret: Uint8Array }>
  openWith(secret: Uint8Array, sealed: Uint8Array): Promise<Uint8Array | null>
  /** Cryptographically strong, except in simulations. */
  randomBytes(length: number): Uint8Array
}
