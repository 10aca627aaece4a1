/** Offer constraints select nodes as in Mesos, at a limited cost. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { parseOfferConstraints } from '../../../../../node/dialects/mesos/scheduler/constraints.ts'
import type { Node } from '../../../../../scheduler/index.ts'

const NODE = {
  name: 'ash',
  address: '10.0.0.1',
  labels: { rack: 'r12', zone: 'a', long: 'a'.repeat(60) },
} as unknown as Node

const on = (attribute_name: string, predicate: JsonMap): JsonMap => ({
  selector: { attribute_name },
  predicate,
})
const matches = (name: string, regex: string): JsonMap => on(name, { text_matches: { regex } })
const parse = (...groups: readonly (readonly JsonMap[])[]) =>
  parseOfferConstraints(
    {
      role_constraints: { web: { groups: groups.map(attribute_constraints => ({ attribute_constraints })) } },
    },
    ['web', 'db'],
  )!

test('each predicate evaluates as in Mesos, also for a missing attribute', () => {
  for (const [predicate, ofPresent, ofMissing] of [
    [{ exists: {} }, true, false],
    [{ not_exists: {} }, false, true],
    [{ text_equals: { value: 'r12' } }, true, false],
    [{ text_not_equals: { value: 'r12' } }, false, true],
    [{ text_matches: { regex: 'r\\d+' } }, true, false],
    [{ text_matches: { regex: 'r1|2' } }, false, false],
    [{ text_not_matches: { regex: 'r1' } }, true, true],
  ] as const)
    assert.equal(
      ['rack', 'constructor'].map(name => parse([on(name, predicate)])('web', NODE)),
      [ofPresent, ofMissing],
      JSON.stringify(predicate),
    )
})

test('a node must satisfy all constraints of one group, and other roles are unconstrained', () => {
  const zone = { selector: { pseudoattribute_type: 'ZONE' }, predicate: { text_equals: { value: 'a' } } }
  const never = on('gpu', { exists: {} })
  assert.equal(
    [parse([zone, never])('web', NODE), parse([never], [zone])('web', NODE), parse([never])('db', NODE)],
    [false, true, true],
  )
})

test('a pattern with catastrophic backtracking is matched quickly', () => {
  assert.is(parse([matches('long', '(a+)+b')])('web', NODE), false)
})

test('invalid and expensive constraints are rejected', () => {
  assert.throws(() => parse(), /at least one group/)
  assert.throws(() => parse([]), /no empty one/)
  assert.throws(() => parse([on('rack', {})]), /exactly one predicate/)
  assert.throws(() => parse([matches('rack', 'a)|(b')]), /is invalid/)
  assert.throws(
    () => parse(Array.from({ length: 50 }, (_, at) => matches('rack', `(.?){60}${at}`))),
    /expand to more/,
  )
  assert.throws(() => parse(Array(1_001).fill(on('rack', { exists: {} }))), /at most 1000/)
  assert.throws(() => parseOfferConstraints({ role_constraints: { other: {} } }, ['web']), /framework lacks/)
})

test.run()
