/** Digests of the state. Nodes compare them to find a replica that differs. */
import { canonicalText, compareText } from '../primitives/canonical.ts'
import { TextHash } from '../primitives/hash.ts'
import { type SnapshotData, snapshotOf } from './snapshot.ts'
import type { State } from './state.ts'

const ROWS_PER_STEP = 50

/**
 * 16 hex digits: equal for equal states, and almost never for different ones. It does not protect against forgery. It reads the whole
 * state.
 */
export const digestOf = (state: State): string => {
  const steps = digestSteps(snapshotOf(state))
  for (;;) {
    const { done, value } = steps.next()
    if (done) return value
  }
}

/** The same in short steps, because a large state takes seconds. */
export function* digestSteps(snapshot: SnapshotData): Generator<undefined, string, undefined> {
  const hashes = [0, 0x9e3779b9].map(seed => new TextHash(seed))
  const add = (text: string): void => {
    for (const hash of hashes) hash.add(text)
  }
  const quoted = quotingOnce()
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

/** JSON of texts, remembered. Rows have few different keys, but for labels. */
const quotingOnce = (): ((key: string) => string) => {
  const known = new Map<string, string>()
  return key => {
    const text = known.get(key) ?? JSON.stringify(key)
    known.set(key, text)
    return text
  }
}
