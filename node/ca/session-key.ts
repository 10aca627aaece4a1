/**
 * The key that authenticates browser sessions. Like the CA key, it is derived from the cluster's private key, so all
 * members have it.
 */
import { hkdfSync } from 'node:crypto'
import type { Cluster } from '../../scheduler/index.ts'

const KEY_BYTES = 32

export const sessionKeyOf = ({ id, privateKey }: Pick<Cluster, 'id' | 'privateKey'>): Uint8Array =>
  new Uint8Array(
    hkdfSync('sha256', Buffer.from(privateKey, 'base64'), id, 'tutti browser sessions 1', KEY_BYTES),
  )
