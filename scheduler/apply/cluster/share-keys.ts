/**
 * Distributes the encryption keys for secrets. Each copy is sealed to one node, so the log and backups contain no
 * plaintext key.
 */
import type { Command, Refusal } from '../../state/commands.ts'
import { setCluster, type Tables } from '../../state/tables.ts'
import { refuse } from '../step.ts'

type ShareKeys = Extract<Command, { type: 'cluster/ShareKeys' }>

const KEY = /^[0-9a-f]{16}$/
/** Enough for a few hundred keys. */
const SEALED_LENGTH_MAX = 16_384

/**
 * Compare-and-swap on the key id. If two nodes create a key concurrently, the first command wins, and the other node
 * then uses that key.
 */
export const shareKeys = (
  tables: Tables,
  { key, before, sealed, recoveryKey }: ShareKeys,
): Refusal | null => {
  const { cluster } = tables
  if (!cluster) return refuse('E_NOT_FOUND', 'there is no cluster yet')
  const current = cluster.secretKey ?? null
  if (current !== key && current !== before)
    return refuse('E_CONFLICT', 'the key of secrets was changed by another node')
  const texts = [...Object.values(sealed), recoveryKey?.text ?? '']
  if (!KEY.test(key) || texts.some(text => text.length > SEALED_LENGTH_MAX))
    return refuse('E_INVALID', 'this is no key for secrets')
  const { isSecretKeyOld: _, ...rest } = cluster
  const rotated = current === key ? cluster : { ...rest, secretKey: key }
  if (rotated !== cluster || recoveryKey)
    setCluster(tables, { ...rotated, ...(recoveryKey ? { recoveryKey } : {}) })
  for (const node of [...tables.nodes.values()]) {
    const text = sealed[node.id]
    if (text === undefined || node.state === 'left' || node.sealedKeys?.key === key) continue
    tables.nodes.set(node.id, { ...node, sealedKeys: { key, text } })
  }
  return null
}
