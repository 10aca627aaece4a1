/**
 * Garbage collection of expired tokens, departed nodes, and deleted configs that are no longer in use. It uses the
 * command's timestamp, so all replicas delete at the same log index.
 */

import type { Token } from '../model/access.ts'
import type { Node } from '../model/node.ts'
import { objectKey } from '../model/object-key.ts'
import { defineFilter } from '../objects/kind.ts'
import { usersOfConfig } from '../rules/workloads/config-users.ts'
import { DEPARTED_KEPT_MAX, type Tables } from '../state/tables.ts'

const DAY_MS = 24 * 3_600_000
/** How long an expired or revoked token is retained, so that a rejection can still name the exact reason. */
const ENDED_TOKEN_KEPT_MS = 7 * DAY_MS
/** How long a departed node stays listed. It stays longer while any pod's row refers to it. */
const LEFT_NODE_KEPT_MS = DAY_MS

const listRemoved = defineFilter(({ isRemoved }) => isRemoved === true)

/** Scans all nodes and tokens, so `apply` skips it after the frequent commands (plans and pod reports). */
export const deleteExpiredRows = (tables: Tables, atMs: number): void => {
  for (const token of tables.tokens.values())
    if (atMs - endOf(token) >= ENDED_TOKEN_KEPT_MS) tables.tokens.delete(token.id)
  for (const { spec } of listRemoved(tables))
    if (usersOfConfig(tables, spec.name).length === 0) tables.objects.delete(objectKey(spec))
  const isDue = (node: Node): boolean =>
    node.state === 'left' && atMs - node.stateChangedAtMs >= LEFT_NODE_KEPT_MS
  const due: Node[] = []
  for (const node of tables.nodes.values()) if (isDue(node)) due.push(node)
  if (due.length === 0) return
  const inUse = new Set([...tables.pods.values()].map(pod => pod.node))
  for (const { id, name } of due) {
    if (inUse.has(id)) continue
    tables.nodes.delete(id)
    tables.departed.set(id, name)
  }
  for (const oldest of tables.departed.keys()) {
    if (tables.departed.size <= DEPARTED_KEPT_MAX) break
    tables.departed.delete(oldest)
  }
}

const endOf = ({ endedAtMs, expiresAtMs }: Token): number => Math.min(endedAtMs ?? expiresAtMs, expiresAtMs)
