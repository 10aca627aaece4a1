/**
 * Packs Raft entries into two buffers, which `postMessage` transfers to the SQLite worker without copying. Separate
 * entries would be cloned one by one, each together with the larger buffer that it is a view of.
 */
import type { Configuration, Entry } from '../../../raft/index.ts'
import { decode, encode } from '../../encoding/codec.ts'

export type PackedEntries = {
  /** Four numbers per entry: index, term, position in KINDS, and length in bytes. */
  readonly heads: Float64Array<ArrayBuffer>
  /** The concatenated payloads of the entries. */
  readonly bytes: Uint8Array<ArrayBuffer>
}

/** The entry types. Their positions are also stored on disk (log-tables.ts), so the order must not change. */
export const KINDS = ['normal', 'configuration', 'noop'] as const
const HEAD_LENGTH = 4
const NO_BYTES = new Uint8Array(0)

export const packEntries = (entries: readonly Entry[]): PackedEntries => {
  const contents = entries.map(contentOf)
  const heads = new Float64Array(entries.length * HEAD_LENGTH)
  const bytes = new Uint8Array(contents.reduce((sum, content) => sum + content.byteLength, 0))
  let at = 0
  for (const [position, { index, term, type }] of entries.entries()) {
    const content = contents[position] ?? NO_BYTES
    const head = position * HEAD_LENGTH
    heads[head] = index
    heads[head + 1] = term
    heads[head + 2] = KINDS.indexOf(type)
    heads[head + 3] = content.byteLength
    bytes.set(content, at)
    at += content.byteLength
  }
  return { heads, bytes }
}

/** The data of the returned entries are views of `bytes`. */
export const unpackEntries = ({ heads, bytes }: PackedEntries): readonly Entry[] => {
  const entries: Entry[] = []
  let at = 0
  for (let head = 0; head < heads.length; head += HEAD_LENGTH) {
    const content = bytes.subarray(at, at + heads[head + 3]!)
    entries.push(entryOf(KINDS[heads[head + 2]!], { index: heads[head]!, term: heads[head + 1]!, content }))
    at += content.byteLength
  }
  return entries
}

/** The transfer list for `postMessage`. */
export const buffersOf = ({ heads, bytes }: PackedEntries): readonly ArrayBuffer[] => [
  heads.buffer,
  bytes.buffer,
]

export const contentOf = (entry: Entry): Uint8Array => {
  if (entry.type === 'normal') return entry.data
  return entry.type === 'configuration' ? encode(entry.configuration) : NO_BYTES
}

type Parts = { readonly index: number; readonly term: number; readonly content: Uint8Array }

export const entryOf = (type: Entry['type'] | undefined, { index, term, content }: Parts): Entry => {
  if (type === 'normal') return { type, index, term, data: content }
  if (type === 'configuration') return { type, index, term, configuration: decode(content) as Configuration }
  return { type: 'noop', index, term }
}
