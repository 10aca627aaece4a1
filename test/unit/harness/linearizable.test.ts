import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { checkHistory, type Verdict } from '../../harness/linearizable.ts'
import {
  type Act,
  effectOf,
  formatOperation,
  type Operation,
  type Value,
  writtenBy,
} from '../../harness/operation.ts'
import { findOrder } from '../../harness/order-search.ts'
import { prng } from '../../harness/prng.ts'
import { hasOrder } from './reference-checker.ts'

const read = (value: Value): Act => ({ type: 'read', value })
const write = (value: Value): Act => ({ type: 'write', value })
const cas = (expected: Value, value: Value, isDone = true): Act => ({ type: 'cas', expected, value, isDone })

type Line = readonly [calledAt: number, answeredAt: number | null, act: Act]

const historyOf = (lines: readonly Line[], key = 'x'): readonly Operation[] =>
  lines.map(([calledAt, answeredAt, act], client) => ({ client, key, calledAt, answeredAt, act }))

const check = (...lines: readonly Line[]): Verdict['type'] => {
  const verdict = checkHistory(historyOf(lines))
  assert.is(verdict.type === 'linearizable', hasOrder(historyOf(lines)), 'the reference checker agrees')
  return verdict.type
}

const witnessOf = (history: readonly Operation[]): readonly string[] => {
  const verdict = checkHistory(history)
  if (verdict.type !== 'violated') throw new Error(`expected a violation, got ${verdict.type}`)
  return verdict.witness.map(operation => formatOperation(operation, 0))
}

test('an empty history and reads of an unwritten key are linearizable', () => {
  assert.is(checkHistory([]).type, 'linearizable')
  assert.is(check([1, 2, read(null)], [1, 3, read(null)]), 'linearizable')
})

test('a read after a write must see it, and a stale read is a violation', () => {
  assert.is(check([1, 2, write(1)], [3, 4, read(1)]), 'linearizable')
  assert.is(check([1, 2, write(1)], [3, 4, read(null)]), 'violated')
  assert.is(check([1, 2, write(1)], [3, 4, write(2)], [5, 6, read(1)]), 'violated')
})

test('a read concurrent with a write may or may not see it, but once it is seen, later reads must see it', () => {
  assert.is(check([1, 9, write(1)], [2, 3, read(null)], [4, 5, read(1)]), 'linearizable')
  assert.is(check([1, 9, write(1)], [2, 3, read(1)], [4, 5, read(null)]), 'violated')
  assert.is(check([1, 9, write(1)], [2, 6, read(1)], [4, 5, read(null)]), 'linearizable')
})

test('a response and a call with the same timestamp are concurrent', () => {
  assert.is(check([1, 2, write(1)], [2, 3, read(null)]), 'linearizable')
})

test('a lost update is a violation: two compare-and-sets of the same value cannot both succeed', () => {
  assert.is(check([1, 2, write(1)], [3, 5, cas(1, 2)], [3, 5, cas(1, 3)]), 'violated')
  assert.is(check([1, 2, write(1)], [3, 5, cas(1, 2)], [3, 5, cas(1, 3, false)]), 'linearizable')
  assert.is(check([1, 2, write(1)], [3, 5, cas(1, 2)], [6, 7, read(1)]), 'violated')
})

test('a compare-and-set that fails although the value matches is a violation', () => {
  assert.is(check([1, 2, write(1)], [3, 4, cas(1, 2, false)]), 'violated')
  assert.is(check([1, 2, write(1)], [3, 6, cas(1, 2, false)], [3, 6, write(3)]), 'linearizable')
  assert.is(check([1, 2, cas(null, 1)], [3, 4, cas(null, 2, false)]), 'linearizable')
})

test('concurrent compare-and-sets may form a chain in one order only', () => {
  assert.is(
    check([1, 9, cas(null, 1)], [1, 9, cas(2, 3)], [1, 9, cas(1, 2)], [10, 11, read(3)]),
    'linearizable',
  )
  assert.is(check([1, 9, cas(null, 1)], [1, 9, cas(2, 3)], [1, 9, cas(1, 2)], [10, 11, read(2)]), 'violated')
})

test('a value that is read and then reverts without another write is a violation', () => {
  assert.is(check([1, 2, write(1)], [3, null, write(2)], [4, 5, read(2)], [6, 7, read(1)]), 'violated')
})

test('reading a value that was not written yet is a violation', () => {
  assert.is(check([1, 2, write(1)], [3, 4, read(7)]), 'violated')
  assert.is(check([1, 2, read(1)], [3, 4, write(1)]), 'violated')
  assert.is(check([1, 2, read(1)], [3, null, write(1)]), 'violated')
})

test('a write that takes effect twice is a violation', () => {
  assert.is(check([1, 2, write(1)], [3, 4, write(2)], [5, 6, read(2)], [7, 8, read(1)]), 'violated')
  assert.is(
    check([1, null, write(1)], [2, 3, read(1)], [4, 5, write(2)], [6, 7, read(1)]),
    'violated',
    'this also applies to a write without a response',
  )
})

test('a write without a response may take effect late, or never', () => {
  assert.is(check([1, null, write(1)], [3, 4, read(null)], [5, 6, read(1)]), 'linearizable')
  assert.is(check([1, null, write(1)], [3, 4, write(2)], [5, 6, read(2)], [90, 91, read(1)]), 'linearizable')
  assert.is(check([1, null, write(1)], [3, 4, read(null)], [90, 91, read(null)]), 'linearizable')
})

test('a compare-and-set without a response takes effect only on its expected value', () => {
  assert.is(check([1, null, cas(5, 6)], [3, 4, read(6)]), 'violated')
  assert.is(check([1, null, cas(5, 6)], [3, 4, write(5)], [7, 8, read(6)]), 'linearizable')
})

test('an unobserved write without a response explains at most one failed compare-and-set', () => {
  const failedTwice: readonly Line[] = [
    [2, 3, write(1)],
    [4, 5, cas(1, 8, false)],
    [6, 7, write(2)],
    [8, 9, cas(2, 8, false)],
  ]
  assert.is(check([1, null, write(-1)], [1, null, write(-2)], ...failedTwice), 'linearizable')
  assert.is(check([1, null, write(-1)], ...failedTwice), 'violated')
  assert.is(check([1, null, write(-1)], [8.5, null, write(-2)], ...failedTwice), 'linearizable')
  assert.is(check([1, null, write(-1)], [9.5, null, write(-2)], ...failedTwice), 'violated')
})

test('keys are checked independently, and the earliest violation is reported', () => {
  const good = historyOf(
    [
      [1, 2, write(1)],
      [3, 4, read(1)],
    ],
    'a',
  )
  const late = historyOf(
    [
      [11, 12, write(1)],
      [13, 14, read(2)],
    ],
    'b',
  )
  const early = historyOf(
    [
      [1, 2, write(1)],
      [3, 4, read(null)],
    ],
    'c',
  )
  const verdict = checkHistory([...good, ...late, ...early])
  assert.is(verdict.type, 'violated')
  if (verdict.type === 'violated') assert.equal(verdict.culprit, early[1])
})

test('a witness contains only the contradicting operations', () => {
  const rng = prng(5)
  const before = sequential(rng, 200).map(operation => ({ ...operation, key: 'x' }))
  const last = Math.max(...before.map(({ answeredAt }) => answeredAt ?? 0))
  const stale = historyOf([
    [last + 1, last + 2, write('new')],
    [last + 3, last + 4, write('newer')],
    [last + 5, last + 6, read('new')],
    [last + 7, last + 8, read('newer')],
  ])
  const lines = witnessOf([...before, ...stale])
  assert.is(lines.length, 3, lines.join('\n'))
  assert.match(lines[0] ?? '', /client 0 .*x: wrote new$/)
  assert.match(lines[1] ?? '', /x: wrote newer$/)
  assert.match(lines[2] ?? '', /client 2 .*x: read new$/)
})

test('a witness of a failed compare-and-set keeps the writes that may matter', () => {
  const lines = witnessOf(
    historyOf([
      [1, 2, write(1)],
      [2, 3, read(1)],
      [4, 5, read(1)],
      [6, 7, cas(1, 2, false)],
    ]),
  )
  assert.equal(
    lines.map(line => line.replace(/^.*: (?=wrote|read|set)/, '')),
    ['wrote 1', 'set 2 if it was 1: it was not'],
  )
})

/**
 * Generates a linearizable history: sequential operations on one register, each called before and completed after the
 * moment it takes effect.
 */
const sequential = (rng: ReturnType<typeof prng>, count: number): readonly Operation[] => {
  let held: Value = null
  return Array.from({ length: count }, (_, position) => {
    const drawn = [
      read(held),
      write(`v${position}`),
      cas(held, `v${position}`),
      cas('another', `v${position}`, false),
    ]
    const act = rng.pick(drawn) as Act
    held = (effectOf(act, held) ?? null) as Value
    const calledAt = 10 * position - rng.between(0, 60)
    const answeredAt = 10 * position + rng.between(0, 60)
    const isUnanswered = rng.chance(0.03) && writtenBy({ act } as Operation) !== undefined
    return { client: position % 16, key: '', calledAt, answeredAt: isUnanswered ? null : answeredAt, act }
  })
}

/** Small linearizable histories of one register with few values, in which some responses are lost. */
const smallHistory = fc
  .array(
    fc.record({
      kind: fc.constantFrom('read', 'write', 'cas', 'failed'),
      value: fc.integer({ min: 1, max: 3 }),
      early: fc.integer({ min: 0, max: 25 }),
      late: fc.integer({ min: 0, max: 25 }),
      fate: fc.constantFrom('answered', 'answered', 'answered', 'unanswered', 'never'),
    }),
    { maxLength: 7 },
  )
  .map(rows => {
    let held: Value = null
    return rows.map(({ kind, value, early, late, fate }, client): Operation => {
      const other = held === value ? value + 1 : value
      const act = {
        read: read(held),
        write: write(value),
        cas: cas(held, value),
        failed: cas(other, value, false),
      }[kind] as Act
      const isWrite = kind === 'write' || kind === 'cas'
      if (!isWrite || fate !== 'never') held = effectOf(act, held) as Value
      const answeredAt = isWrite && fate !== 'answered' ? null : 10 * client + late
      return { client, key: 'x', calledAt: 10 * client - early, answeredAt, act }
    })
  })

const mutated = fc.tuple(smallHistory, fc.nat(), fc.integer({ min: 0, max: 4 })).map(([history, at, value]) =>
  history.map((operation, position): Operation => {
    if (position !== at % history.length) return operation
    const { act } = operation
    if (act.type === 'cas')
      return { ...operation, act: { ...act, isDone: operation.answeredAt === null || !act.isDone } }
    return { ...operation, act: { ...act, value: value === 0 ? null : value } as Act }
  }),
)

test('a history of a real register is accepted, however its responses overlap or get lost', () => {
  fc.assert(
    fc.property(smallHistory, history => checkHistory(history).type === 'linearizable'),
    { numRuns: 2_000 },
  )
})

test('a mutated history is rejected exactly when the reference checker rejects it', () => {
  let rejected = 0
  fc.assert(
    fc.property(mutated, history => {
      const isOrdered = hasOrder(history)
      if (!isOrdered) rejected++
      assert.is(checkHistory(history).type, isOrdered ? 'linearizable' : 'violated')
    }),
    { numRuns: 4_000 },
  )
  assert.ok(rejected > 200, `only ${rejected} histories were violations`)
})

test('the reference checker rejects a witness too, and its culprit is the first operation to violate', () => {
  fc.assert(
    fc.property(mutated, history => {
      const verdict = checkHistory(history)
      if (verdict.type !== 'violated') return
      assert.not(hasOrder(verdict.witness))
      const at = verdict.culprit.answeredAt as number
      const known = (limit: (answeredAt: number) => boolean) =>
        history
          .filter(({ calledAt }) => calledAt <= at)
          .map(operation => ({
            ...operation,
            answeredAt: limit(operation.answeredAt ?? Number.POSITIVE_INFINITY) ? operation.answeredAt : null,
          }))
      assert.not(hasOrder(known(answeredAt => answeredAt <= at)))
      assert.ok(hasOrder(known(answeredAt => answeredAt < at)))
    }),
    { numRuns: 2_000 },
  )
})

test('a history of 200,000 operations on 200 keys is checked, with and without a violation', () => {
  const rng = prng(1)
  const history = Array.from({ length: 200 }, (_, key) =>
    sequential(rng, 1_000).map(operation => ({ ...operation, key: `k${key}` })),
  ).flat()
  assert.is(checkHistory(history).type, 'linearizable')
  const bad = history.map((operation, position) =>
    position === 100_500
      ? { ...operation, answeredAt: 1_000_000, act: read('nobody wrote this') }
      : operation,
  )
  assert.is(checkHistory(bad).type, 'violated')
})

test('a history of 50,000 operations on one key is checked', () => {
  assert.is(findOrder(sequential(prng(2), 50_000)).type, 'ordered')
})

test.run()
