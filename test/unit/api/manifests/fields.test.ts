import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { checkFields, fieldTable, findDocumentPath } from '../../../../node/api/manifests/fields.ts'
import type { Json } from '../../../../node/api/manifests/json.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'

const fields = fieldTable({
  name: 'name',
  notes: 'stored',
  'notes.seen': 'output',
  status: 'output',
  'containers[].image': 'pod.containers[].image',
  'containers[].probe': 'pod.containers[].health',
  'containers[].id': 'output',
  'networks.*.aliases': 'stored',
  'networks.*.mac': { warned: 'a pod has the address of its node' },
  cpuCount: { warned: 'it is for Windows' },
  scheduler: { refused: 'leave it out, because the cluster has one scheduler', unless: 'default' },
  claims: { refused: 'use a volume' },
})

const failureOf = (document: Json): Failure => {
  try {
    checkFields(fields, document)
  } catch (thrown) {
    if (thrown instanceof Failure) return thrown
    throw thrown
  }
  throw new Error('the document was accepted')
}

test('output-only fields are not stored, at any depth', () => {
  const received = {
    name: 'web',
    notes: { a: 1, seen: 2 },
    status: { x: 1 },
    containers: [{ image: 'a', id: 'c0' }],
  }
  assert.equal(checkFields(fields, received), {
    document: { name: 'web', notes: { a: 1 }, containers: [{ image: 'a' }] },
    warnings: [],
  })
})

test('nulls and nested lists in a list are preserved', () => {
  const document = { containers: [null, [['a']], { image: 'b' }] }
  assert.equal(checkFields(fields, document).document, document)
})

test('an unsupported field fails the request, and the error says what to do instead', () => {
  const failure = failureOf({ scheduler: 'mine', claims: ['a'] })
  assert.is(failure.code, 'E_INVALID')
  assert.is(
    failure.message,
    'scheduler is not supported: leave it out, because the cluster has one scheduler\nclaims is not supported: use a volume',
  )
})

test('an unsupported field with its default or zero value is accepted', () => {
  for (const document of [
    { scheduler: 'default' },
    { scheduler: '', claims: [], cpuCount: 0 },
    { claims: null },
  ])
    assert.equal(checkFields(fields, document), { document, warnings: [] })
})

test('an ignored field produces a warning with its path', () => {
  const { warnings, document } = checkFields(fields, {
    cpuCount: 2,
    networks: { front: { aliases: ['a'], mac: 'x' } },
    containers: [{ image: 'a' }, { imagee: 'b' }],
    other: 1,
  })
  assert.equal(warnings, [
    'cpuCount has no effect: it is for Windows',
    'networks.front.mac has no effect: a pod has the address of its node',
    'containers[1].imagee is not a known field and has no effect; did you mean "image"?',
    'other is not a known field and has no effect',
  ])
  assert.equal((document as { other: number }).other, 1, 'the unknown field is still stored')
})

test('a document that is nested too deeply is rejected', () => {
  let notes: Json = 1
  for (let level = 0; level < 50_000; level++) notes = [notes]
  assert.match(failureOf({ notes }).message, 'nested deeper than 64 levels')
})

test('a field path in the spec maps to the path in the document', () => {
  assert.is(findDocumentPath(fields, 'pod.containers[2].image'), 'containers[2].image')
  assert.is(findDocumentPath(fields, 'pod.containers[0].health.port'), 'containers[0].probe')
  assert.is(findDocumentPath(fields, 'pod.containers[0].name'), null)
  assert.is(findDocumentPath(fields, 'place.maxPerNode'), null)
})

test.run()
