/** The identity of the simulated cluster, the same in each world. */
import type { Cluster } from '../../../scheduler/index.ts'

/** An Ed25519 key in PKCS#8 format: a fixed header and 32 key bytes. */
const CLUSTER_KEY = Buffer.concat([
  Buffer.from('302e020100300506032b657004220420', 'hex'),
  Buffer.alloc(32, 'simulated'),
])

export const CLUSTER: Cluster = {
  id: 'simulated-cluster',
  name: 'simulated',
  publicKey: 'none',
  privateKey: CLUSTER_KEY.toString('base64'),
  createdAtMs: Date.UTC(2026, 0, 1),
}
