/** The shortcuts of field management give the same results as the general code. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { diffFields, diffObjects, fieldsIn } from '../../../../../node/dialects/kubernetes/apply/fields.ts'
import { trackUpdate } from '../../../../../node/dialects/kubernetes/apply/managers.ts'
import type { KubernetesObject } from '../../../../../node/dialects/kubernetes/core/object.ts'
import { schemaOf } from '../../../../../node/dialects/kubernetes/schema/schema.ts'

const schema = (await schemaOf({ group: 'apps', version: 'v1', kind: 'Deployment' }))!

// Few values, so that two documents often share parts, and lists often have duplicate keys.
const word = fc.constantFrom('a', 'b')
const some = (fields: Record<string, fc.Arbitrary<unknown>>, requiredKeys: string[] = []) =>
  fc.record(fields, { requiredKeys, noNullPrototype: true })
const listOf = (item: fc.Arbitrary<unknown>) => fc.array(item, { maxLength: 2 })
const labels = some({ a: word, b: word })
const container = some(
  {
    name: word,
    image: fc.option(word),
    args: listOf(word),
    env: listOf(some({ name: word, value: word }, ['name'])),
    ports: listOf(
      some({ containerPort: fc.constant(80), protocol: fc.constantFrom('TCP', 'UDP'), name: word }),
    ),
    resources: some({ limits: labels }),
  },
  ['name'],
)
const template = some({
  metadata: some({ labels }),
  spec: some({ containers: listOf(container), nodeSelector: labels }),
})
const documents = some(
  {
    metadata: some({ name: word, labels, finalizers: listOf(word) }),
    spec: some({ replicas: fc.nat(1), selector: some({ matchLabels: labels }), template }),
    status: some({ replicas: fc.nat(1) }),
  },
  ['metadata'],
) as fc.Arbitrary<JsonMap>

/** Swaps the nth value `a` or `b`, as a patch of one field would. */
const withSwap = (document: JsonMap, nth: number): JsonMap => {
  let left = nth
  const swap = (_: string, value: unknown): unknown =>
    (value === 'a' || value === 'b') && left-- === 0 ? { a: 'b', b: 'a' }[value] : value
  return JSON.parse(JSON.stringify(document, swap)) as JsonMap
}

const changes = fc.oneof({ arbitrary: fc.nat(8), weight: 4 }, documents)
const change = (document: JsonMap, how: number | JsonMap): JsonMap =>
  typeof how === 'number' ? withSwap(document, how) : how

test('comparing only the differing parts finds the same fields as flattening both objects', () => {
  fc.assert(
    fc.property(documents, changes, (before, how) => {
      const after = change(before, how)
      const [fast, slow] = [
        diffObjects(before, after, schema),
        diffFields(fieldsIn(before, schema), fieldsIn(after, schema)),
      ].map(({ changed, removed }) => [[...changed].sort(), [...removed].sort()])
      assert.equal(fast, slow)
    }),
    { numRuns: 500, seed: 1 },
  )
})

test('a repeated update by one manager gives the same managedFields as any other update', () => {
  const writers = fc.record({
    name: word,
    time: fc.constantFrom('2026-01-01T00:00:00Z', '2026-01-02T00:00:00Z'),
  })
  const objectOf = (document: JsonMap, managedFields: unknown) =>
    ({
      apiVersion: 'apps/v1',
      ...document,
      metadata: { ...(document.metadata as JsonMap), managedFields },
    }) as unknown as KubernetesObject
  fc.assert(
    fc.property(documents, fc.array(fc.tuple(changes, writers), { maxLength: 6 }), (first, steps) => {
      let document = first
      let before = trackUpdate(null, objectOf(first, undefined), schema, {
        name: 'a',
        time: '2026-01-01T00:00:00Z',
      })
      for (const [how, writer] of steps) {
        document = change(document, how)
        const after = objectOf(document, before.metadata.managedFields ?? [])
        // The shortcut requires that the client sends the stored entries.
        const slow = trackUpdate(objectOf(before as JsonMap, []), after, schema, writer)
        before = trackUpdate(before, after, schema, writer)
        assert.is(JSON.stringify(before), JSON.stringify(slow))
      }
    }),
    { numRuns: 200, seed: 1 },
  )
})

test.run()
