/** Mutators for fuzzing. They corrupt recorded messages, either as wire bytes or as decoded values. */
import fc from 'fast-check'
import type { Prng } from '../../harness/prng.ts'

/** A depth that Tutti's encoder can still encode. Deeper nesting is tested with raw bytes. */
const NESTING = 200

const nested = (): unknown => {
  let value: unknown = 0
  for (let depth = 0; depth < NESTING; depth++) value = [value]
  return value
}

const EDGE_CASES: readonly (() => unknown)[] = [
  () => null,
  () => true,
  () => -1,
  () => 0.5,
  () => Number.NaN,
  () => 2 ** 53,
  () => '',
  () => 'x'.repeat(2_000),
  () => '__proto__',
  () => [],
  () => ({}),
  () => new Uint8Array(3),
  () => new Array(3_000).fill(0),
  nested,
]

const below = (rng: Prng, limit: number): number => Math.floor(rng.random() * limit)
const pick = <Item>(rng: Prng, items: readonly Item[]): Item => items[below(rng, items.length)] as Item

/** Generates `count` random values of any shape, occasionally large. */
export const randomValues = (count: number, seed: number): readonly unknown[] =>
  fc.sample(fc.oneof(fc.anything({ maxDepth: 3 }), fc.object(), fc.jsonValue(), fc.uint8Array()), {
    numRuns: count,
    seed,
  })

/**
 * Applies one to four mutations: flip a bit, replace a byte, truncate, repeat a chunk, or splice in another message.
 */
export const mutateBytes = (bytes: Uint8Array, others: readonly Uint8Array[], rng: Prng): Uint8Array => {
  let broken = Buffer.from(bytes)
  for (let faults = 1 + below(rng, 4); faults > 0; faults--) {
    const at = below(rng, broken.length + 1)
    switch (below(rng, 5)) {
      case 0:
        if (at < broken.length) broken[at] = (broken[at] as number) ^ (1 << below(rng, 8))
        break
      case 1:
        if (at < broken.length) broken[at] = pick(rng, [0, 0x7f, 0x80, 0xc1, 0xdd, 0xdf, 0xff])
        break
      case 2:
        broken = broken.subarray(0, at)
        break
      case 3:
        broken = Buffer.concat([broken.subarray(0, at), broken.subarray(below(rng, at + 1))])
        break
      default: {
        const other = pick(rng, others)
        broken = Buffer.concat([broken.subarray(0, at), other.subarray(below(rng, other.length))])
      }
    }
  }
  return broken
}

type Holder = Record<string, unknown>

/** Lists every property and array element in a value, recursively. */
const listFields = (value: unknown, found: [Holder, string][] = []): [Holder, string][] => {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return found
  for (const key of Object.keys(value)) {
    found.push([value as Holder, key])
    listFields((value as Holder)[key], found)
  }
  return found
}

/**
 * Mutates one or two fields: deletes the field, or replaces it with an edge-case value or a field of another message.
 */
export const mutateValue = (value: unknown, others: readonly unknown[], rng: Prng): unknown => {
  const broken = structuredClone(value)
  for (let faults = 1 + below(rng, 2); faults > 0; faults--) {
    const fields = listFields(broken)
    const [holder, key] = fields.length === 0 ? [null, ''] : pick(rng, fields)
    if (holder === null) return pick(rng, EDGE_CASES)()
    const chance = rng.random()
    const current = holder[key]
    if (current instanceof Uint8Array && chance < 0.7) holder[key] = mutateBytes(current, [current], rng)
    else if (chance < 0.2) delete holder[key]
    else if (chance < 0.8) holder[key] = pick(rng, EDGE_CASES)()
    else {
      const foreign = listFields(pick(rng, others))
      const [from, name] = foreign.length === 0 ? [null, ''] : pick(rng, foreign)
      holder[key] = structuredClone(from?.[name])
    }
  }
  return broken
}
