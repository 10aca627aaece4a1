/** State digests. Nodes compare them to detect a replica that has diverged. */
import { canonicalText, compareText } from '../primitives/canonical.ts'
import { TextHash } from '../primitives/hash.ts'
import { type SnapshotData, snapshotOf } from './snapshot.ts'
import type { State } from './state.ts'

const ROWS_PER_STEP = 50

/**
 * Hashes the whole state to 16 hex digits. Equal states have equal digests, and collisions are rare. The hash is not
 * cryptographic.
 */
export const digestOf = (state: State): string => {
  const steps = digestSteps(snapshotOf(state))
  for (;;) {
    const { done, value } = steps.next()
    if (done) return value
  }
}

/** Computes the digest incrementally and yields often, because a large state takes seconds. */
export function* digestSteps(snapshot: SnapshotData): Generator<undefined, string, undefined> {
  const hashes = [0, 0x9e3779b9].map(seed => new TextHash(seed))
  const add = (text: string): void => {
    for (const hash of hashes) hash.add(text)
  }
  const quoted = createKeyEncoder()
  const tables = Object.entries(snapshot).sort(([a], [b]) => compareText(a, b))
  for (const [number, [name, rows]] of tables.entries()) {
    add(`${number === 0 ? '{' : ','}${quoted(name)}:`)
    if (!Array.isArray(rows)) {
      add(canonicalText(rows, quoted))
      yield
      continue
    }
    add('[')
    for (let from = 0; from < rows.length; from += ROWS_PER_STEP) {
      const texts = rows.slice(from, from + ROWS_PER_STEP).map(row => canonicalText(row, quoted))
      add((from === 0 ? '' : ',') + texts.join(','))
      yield
    }
    add(']')
  }
  add('}')
  return hashes.map(({ value }) => value.toString(16).padStart(8, '0')).join('')
}

/** Returns a memoized JSON encoder for keys. Apart from labels, rows have few distinct keys. */
const createKeyEncoder = (): ((key: string) => string) => {
  const known = new Map<string, string>()
  return key => {
    const text = known.get(key) ?? JSON.stringify(key)
    known.set(key, text)
    return text
  }
}
