import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json, JsonMap } from '../../../../../node/api/manifests/json.ts'
import { strategicMerge } from '../../../../../node/dialects/kubernetes/patches/strategic-merge.ts'
import { schemaOf } from '../../../../../node/dialects/kubernetes/schema/schema.ts'

const schema = await schemaOf({ group: '', version: 'v1', kind: 'Pod' })

const merged = (spec: JsonMap, patch: JsonMap): Json =>
  strategicMerge({ spec }, { spec: patch }, schema).spec as Json

const [a, b] = [
  { name: 'a', image: 'a:1', env: [{ name: 'X', value: '1' }] },
  { name: 'b', image: 'b:1' },
]

test('list items are merged by their merge key, and new ones are appended', () => {
  const containers = [
    { name: 'b', image: 'b:2' },
    { name: 'c', image: 'c:1' },
  ]
  assert.equal(merged({ containers: [a, b] }, { containers }), {
    containers: [a, { name: 'b', image: 'b:2' }, { name: 'c', image: 'c:1' }],
  })
  const env = [
    { name: 'X', value: null },
    { name: 'Y', value: '2' },
  ]
  assert.equal(merged({ containers: [a] }, { containers: [{ name: 'a', env }] }), {
    containers: [{ ...a, env: [{ name: 'X' }, { name: 'Y', value: '2' }] }],
  })
})

test('a list without a merge key is replaced', () => {
  const before = { containers: [{ ...a, command: ['x', 'y'] }] }
  const patch = { containers: [{ name: 'a', command: ['z'] }] }
  assert.equal(merged(before, patch), { containers: [{ ...a, command: ['z'] }] })
})

test('$patch removes an item or replaces a list or map', () => {
  assert.equal(merged({ containers: [a, b] }, { containers: [{ name: 'a', $patch: 'delete' }] }), {
    containers: [b],
  })
  assert.equal(merged({ containers: [a, b] }, { containers: [{ $patch: 'replace' }, { name: 'c' }] }), {
    containers: [{ name: 'c' }],
  })
  assert.equal(merged({ nodeSelector: { x: '1' } }, { nodeSelector: { $patch: 'replace', y: '2' } }), {
    nodeSelector: { y: '2' },
  })
})

test('$setElementOrder orders the listed items, and unlisted ones keep their relative position', () => {
  const order = [{ name: 'c' }, { name: 'a' }]
  const patch = { '$setElementOrder/containers': order, containers: [{ name: 'c' }] }
  assert.equal(merged({ containers: [b, a] }, patch), { containers: [{ name: 'c' }, b, a] })
})

test('$deleteFromPrimitiveList removes the listed values, and $retainKeys the unlisted keys', () => {
  const metadata = { finalizers: ['a/b', 'c/d'] }
  const patch = { metadata: { '$deleteFromPrimitiveList/finalizers': ['a/b'] } }
  assert.equal(strategicMerge({ metadata }, patch, schema), { metadata: { finalizers: ['c/d'] } })
  const volumes = [{ name: 'v', emptyDir: {} }]
  const retained = { name: 'v', $retainKeys: ['name', 'hostPath'], hostPath: { path: '/x' } }
  assert.equal(merged({ volumes }, { volumes: [retained] }), {
    volumes: [{ name: 'v', hostPath: { path: '/x' } }],
  })
})

test('an item without its merge key and an unknown $patch are rejected', () => {
  for (const [containers, message] of [
    [[{ image: 'x' }], 'map: {"image":"x"} does not contain declared merge key: name'],
    [[{ name: 'a', $patch: 'x' }], 'unknown patch type: "x" in map: {"name":"a","$patch":"x"}'],
  ] as const)
    assert.throws(
      () => merged({ containers: [a] }, { containers }),
      (thrown: Error) => thrown.message === message,
    )
})

test.run()
