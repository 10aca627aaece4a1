import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json } from '../../../../node/api/manifests/json.ts'
import { byFields, byPrefix, byValue, merge, mergeRules } from '../../../../node/api/manifests/merge.ts'

test('only what differs between base and theirs is changed', () => {
  const base = { image: 'a', count: 1, env: { A: '1', B: '2' } }
  const theirs = { image: 'b', count: 1, env: { A: '1', C: '3' } }
  const ours = { count: 5, env: { A: 'own', B: '2', D: '4' }, image: 'a', extra: [1] }
  assert.equal(merge(base, ours, theirs), {
    count: 5,
    env: { A: 'own', D: '4', C: '3' },
    image: 'b',
    extra: [1],
  })
})

test('without a change, the same object is returned', () => {
  const ours = { b: 1, a: [2] }
  assert.is(merge({ x: [1, { y: 2 }] }, ours, { x: [1, { y: 2 }] }), ours)
})

test('list items are matched by name, and unnamed items by position', () => {
  const base = [{ name: 'main', image: 'a' }, { name: 'log' }]
  const theirs = [{ name: 'log' }, { name: 'main', image: 'b' }, { name: 'new' }]
  const ours = [{ name: 'main', image: 'a', probe: 1 }, { name: 'own' }, { name: 'log' }]
  assert.equal(merge(base, ours, theirs), [
    { name: 'log' },
    { name: 'main', image: 'b', probe: 1 },
    { name: 'own' },
    { name: 'new' },
  ])
  assert.equal(
    merge(
      [{ a: 1 }, { a: 2 }],
      [
        { a: 1, b: 1 },
        { a: 2, b: 2 },
      ],
      [{ a: 1 }, { a: 3 }],
    ),
    [
      { a: 1, b: 1 },
      { a: 3, b: 2 },
    ],
  )
})

test('removing a map removes only the keys of base, but removing a list item removes all of it', () => {
  const ours = {
    security: { user: 1, caps: ['X'] },
    containers: [{ name: 'log', probe: 1 }, { name: 'main' }],
  }
  const base = { security: { user: 1 }, containers: [{ name: 'log' }, { name: 'main' }] }
  assert.equal(merge(base, ours, { containers: [{ name: 'main' }] }), {
    security: { caps: ['X'] },
    containers: [{ name: 'main' }],
  })
  assert.equal(merge({ a: { b: 1 } }, { a: { b: 1 } }, {}), {}, 'an emptied map is removed')
})

test('merge rules override how a list or map is merged', () => {
  const cases: readonly [Parameters<typeof mergeRules>[0][string], Json, Json, Json, Json][] = [
    [byPrefix('='), ['A=1', 'B=2'], ['B=2', 'A=1', 'C=3'], ['A=5', 'B=2'], ['B=2', 'A=5', 'C=3']],
    [byValue, ['x', 'y'], ['x', 'own', 'y'], ['x', 'z'], ['x', 'z', 'own']],
    [
      byFields('port', 'protocol'),
      [{ port: 1, protocol: 'tcp' }],
      [
        { port: 1, protocol: 'udp' },
        { port: 1, protocol: 'tcp', own: 1 },
      ],
      [{ port: 1, protocol: 'tcp', host: 2 }],
      [
        { port: 1, protocol: 'udp' },
        { port: 1, protocol: 'tcp', own: 1, host: 2 },
      ],
    ],
    ['atomic', { a: 1 }, { a: 1, own: 1 }, { a: 2 }, { a: 2 }],
    ['removed-whole', { a: 1 }, { a: 1, own: 1 }, { a: 2 }, { a: 2, own: 1 }],
  ]
  for (const [rule, base, ours, theirs, expected] of cases)
    assert.equal(
      merge(
        { at: [{ it: base }] },
        { at: [{ it: ours }] },
        { at: [{ it: theirs }] },
        mergeRules({ 'at[].it': rule }),
      ),
      { at: [{ it: expected }] },
    )
  const rules = mergeRules({ '*.probe': 'removed-whole' })
  assert.equal(merge({ a: { probe: { x: 1 } } }, { a: { probe: { x: 1, own: 1 } } }, { a: {} }, rules), {
    a: {},
  })
})

test('lists of strings are replaced atomically, because their order matters', () => {
  assert.equal(merge(['sh', '-c', 'a'], ['sh', '-x', '-c', 'a'], ['sh', '-c', 'b']), ['sh', '-c', 'b'])
})

test('__proto__, constructor and toString are ordinary keys', () => {
  const parse = (text: string): Json => JSON.parse(text) as Json
  const merged = merge(
    parse('{}'),
    parse('{"constructor":1}'),
    parse('{"__proto__":{"polluted":1},"toString":2}'),
  )
  assert.is(JSON.stringify(merged), '{"constructor":1,"__proto__":{"polluted":1},"toString":2}')
  assert.is(({} as { polluted?: number }).polluted, undefined)
})

test('long lists take linear time', () => {
  const items = (count: number, own: object): Json =>
    Array.from({ length: count }, (_, number) => ({ name: `n${number}`, ...own }))
  const started = process.cpuUsage()
  const merged = merge(items(20_000, {}), items(20_000, { own: 1 }), items(30_000, {}))
  assert.is((merged as readonly Json[]).length, 30_000)
  assert.ok(process.cpuUsage(started).user < 5_000_000, 'a quadratic merge takes minutes')
})

test.run()
