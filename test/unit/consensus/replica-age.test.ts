import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ReplicaAge } from '../../../node/consensus/measures/replica-age.ts'

const TICK_MS = 25
const TICKS_MAX = 40

const create = () => new ReplicaAge(TICKS_MAX)

/** Ticks at `atMs`, and reports that the last contact with the leader is `age` ticks old. */
const tick = (
  contact: ReplicaAge,
  atMs: number,
  { age, commit = 0 }: { age: number | null; commit?: number },
): void => {
  contact.ticked(atMs)
  contact.heard(commit, age)
}

test('without any contact, the replica has no age', () => {
  const contact = create()
  tick(contact, 0, { age: null })
  assert.is(contact.ageMs(1_000, 0), null)
})

test('the age is never less than the time since the last contact', () => {
  const contact = create()
  for (let count = 0; count <= 10; count++) tick(contact, count * TICK_MS, { age: null })
  // The contact was between the 10th and the 11th tick.
  tick(contact, 11 * TICK_MS, { age: 1 })
  assert.is(contact.ageMs(11 * TICK_MS, 0), TICK_MS)
  tick(contact, 12 * TICK_MS, { age: 2 })
  assert.is(contact.ageMs(12 * TICK_MS, 0), 2 * TICK_MS)
})

test('a message from the leader updates the age at once, not with the next tick', () => {
  const contact = create()
  tick(contact, 100, { age: null })
  contact.heard(0, 0)
  assert.is(contact.ageMs(110, 0), 10)
})

test('the age after a process pause is based on elapsed time, not on ticks', () => {
  const contact = create()
  tick(contact, 0, { age: null })
  tick(contact, TICK_MS, { age: 1 })
  // After a pause of ten seconds, one tick comes late. By the count of ticks, the contact would be recent.
  tick(contact, 10_000, { age: 2 })
  assert.is(contact.ageMs(10_000, 0), 10_000)
})

test('a replica that lacks committed entries stays stale despite contact with the leader', () => {
  const contact = create()
  tick(contact, 0, { age: null })
  tick(contact, TICK_MS, { age: 1 })
  assert.is(contact.ageMs(TICK_MS, 5), TICK_MS)
  tick(contact, 100, { age: 1, commit: 9 })
  tick(contact, 200, { age: 1, commit: 9 })
  assert.is(contact.ageMs(200, 8), 200, 'entry 9 is not applied')
  assert.is(contact.ageMs(200, 9), 100)
})

test('after a long idle time, the age is that of the last contact', () => {
  const contact = create()
  for (let count = 0; count <= 10_000; count++) tick(contact, count * TICK_MS, { age: 1, commit: 2 })
  assert.is(contact.ageMs(10_000 * TICK_MS, 2), TICK_MS)
})

test('a replica that never catches up uses bounded memory', () => {
  const contact = create()
  tick(contact, 0, { age: 0 })
  assert.is(contact.ageMs(0, 0), 0)
  for (let count = 1; count <= 10_000; count++) tick(contact, count, { age: 1, commit: count })
  assert.is(contact.ageMs(10_000, 0), 10_000)
  assert.ok(contact.ageMs(10_000, 10_000)! > 9_000, 'the age is overestimated rather than underestimated')
})

test.run()
