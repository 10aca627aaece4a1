import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { DocumentReader } from '../../../../node/api/manifests/document-reader.ts'

const reader = new DocumentReader({
  name: 'web',
  count: 2,
  on: true,
  unset: null,
  labels: { a: 'x', b: 1 },
  items: [{ args: ['a', 'b'] }, { args: ['a', 2] }],
})

test('fields are read by type, and absent ones have their default', () => {
  assert.equal([reader.text('name'), reader.number('count'), reader.flag('on')], ['web', 2, true])
  assert.equal([reader.text('none', ''), reader.number('unset', 5), reader.flag('none')], ['', 5, false])
  assert.equal([reader.texts('none'), reader.maps('unset'), reader.textMap('none')], [[], [], {}])
  assert.equal([reader.has('name'), reader.has('unset'), reader.has('toString')], [true, false, false])
  assert.equal(reader.maps('items')[0]!.texts('args'), ['a', 'b'])
})

test('an error names the field path, the expected type and the value', () => {
  const cases: readonly [() => unknown, string][] = [
    [() => reader.text('none'), 'none is missing'],
    [() => reader.text('count'), 'count must be a string, got 2'],
    [() => reader.number('name'), 'name must be a number, got "web"'],
    [() => reader.flag('name'), 'name must be true or false, got "web"'],
    [() => reader.maps('labels'), 'labels must be a list, got a map'],
    [() => reader.textMap('labels'), 'labels.b must be a string, got 1'],
    [() => reader.maps('items')[1]!.texts('args'), 'items[1].args must be a list of strings, got a list'],
    [() => reader.map('items'), 'items must be a map, got a list'],
    [() => new DocumentReader('x'), 'the document must be a map, got "x"'],
  ]
  for (const [read, message] of cases) assert.throws(read, (thrown: Error) => thrown.message === message)
})

test.run()
