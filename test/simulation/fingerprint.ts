/** A fast hash of the whole replicated state. Its objects are immutable, so their hashes are memoized. */

import { headOf, type State } from '../../scheduler/index.ts'
import { hashText } from '../../scheduler/primitives/hash.ts'

const known = new WeakMap<object, number>()

/** Hashes plain data, ignoring key order. Parts that a new row shares with the old one are not hashed again. */
const hashOf = (value: unknown): number => {
  if (typeof value === 'string') return hashText(value, 1)
  if (typeof value !== 'object' || value === null) return hashText(String(value), 2)
  const before = known.get(value)
  if (before !== undefined) return before
  const hash = Array.isArray(value) ? inOrder(value) : fieldsHash(value)
  known.set(value, hash)
  return hash
}

const fieldsHash = (fields: object): number => {
  let hash = 3
  for (const [name, value] of Object.entries(fields))
    hash = (hash + mixed(hashText(name, 3) ^ Math.imul(hashOf(value), 0x85ebca6b))) | 0
  return hash
}

/** Mixes the bits, so that a sum of such hashes still depends on each. */
const mixed = (hash: number): number => {
  const once = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d)
  return Math.imul(once ^ (once >>> 12), 0x297a2d39)
}

const inOrder = (rows: Iterable<unknown>): number => {
  let hash = 7
  for (const row of rows) hash = Math.imul(hash ^ hashOf(row), 0x01000193)
  return hash
}

/** An order-independent hash, for tables whose order may change when a snapshot is restored. */
const inAnyOrder = (rows: Iterable<object>): number => {
  let hash = 11
  for (const row of rows) hash = (hash + mixed(hashOf(row))) | 0
  return hash
}

/** Covers all tables except requests, whose rows are compared one by one. */
export const fingerprintOf = (state: State): string =>
  [
    state.index,
    state.term,
    state.cluster === null ? 0 : hashOf(state.cluster),
    inAnyOrder(state.nodes.values()),
    inAnyOrder(state.tokens.values()),
    inAnyOrder(state.workloads.values()),
    inOrder(state.pods.values()),
    state.requests.size,
    headOf(state.audit.done),
    headOf(state.audit.tried),
  ].join('.')
