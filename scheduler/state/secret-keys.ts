/** Finds the members that still need the encryption keys for secrets. Pure. */
import type { NodeId } from '../model/node.ts'
import { Table } from './changes.ts'
import type { State } from './state.ts'

type Needs = Pick<State, 'cluster' | 'nodes'>

/**
 * Returns the members that lack the newest key, oldest first, such as a node that has just joined or was restored from
 * a backup.
 */
export const membersWithoutKeys = (state: Needs): readonly NodeId[] => {
  const key = state.cluster?.secretKey
  if (key === undefined) return []
  const { nodes } = state
  const version = nodes instanceof Table ? nodes.version : null
  const cached = cache.get(nodes)
  if (version !== null && cached?.version === version && cached.key === key) return cached.ids
  const ids = [...nodes.values()]
    .filter(node => node.state !== 'left' && node.sealedKeys?.key !== key)
    .map(node => node.id)
  if (version !== null) cache.set(nodes, { version, key, ids })
  return ids
}

/**
 * Caches the result by table version, because it is read after every log entry, and large clusters have thousands of
 * nodes.
 */
const cache = new WeakMap<
  Needs['nodes'],
  { readonly version: number; readonly key: string; readonly ids: readonly NodeId[] }
>()
