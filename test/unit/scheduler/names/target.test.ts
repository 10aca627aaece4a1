/** Parsing of the targets that users type, such as `web.2@ash`. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseTarget } from '../../../../scheduler/index.ts'

const parse = (text: string, workloads: readonly string[], pods: readonly string[] = []) =>
  parseTarget(text, { hasPod: id => pods.includes(id), hasWorkload: name => workloads.includes(name) })
const target = (workload: string, slot: number | null = null, node: string | null = null) =>
  ({ type: 'workload', workload, slot, node }) as const

test('a target is a pod, a workload or a slot, optionally on a node', () => {
  assert.equal(parse('3f9a', ['web'], ['3f9a']), { type: 'pod', id: '3f9a' })
  assert.equal(parse('web', ['web']), target('web'))
  assert.equal(parse('prod/web.12', ['prod/web']), target('prod/web', 12))
  assert.equal(parse('web@ash', ['web']), target('web', null, 'ash'))
  assert.equal(parse('web.2@ash', ['web']), target('web', 2, 'ash'))
})

test('an ambiguous target resolves in this order: pod id, full name, slot, name with node', () => {
  const text = 'web.2'
  assert.equal(parse(text, ['web', 'web.2'], ['web.2']), { type: 'pod', id: text })
  assert.equal(parse(text, ['web', 'web.2']), target('web.2'))
  assert.equal(parse(text, ['web']), target('web', 2))
  assert.equal(parse('hello@1.service', ['hello', 'hello@1.service']), target('hello@1.service'))
  assert.equal(parse('hello@1', ['hello', 'hello@1']), target('hello@1'))
  assert.equal(parse('a@1.2', ['a', 'a@1']), target('a@1', 2), 'slot 2 of a@1, not a on the node 1.2')
})

test('the slot follows the last dot, and the node the last @', () => {
  assert.equal(parse('web.2.1', ['web', 'web.2']), target('web.2', 1))
  assert.equal(parse('hello@1.service.3@ash', ['hello@1.service']), target('hello@1.service', 3, 'ash'))
})

test('a string without a known name is not a target', () => {
  for (const text of ['', 'wbe', 'wbe.1', 'wbe@ash', 'web.0', 'web.x', 'web.1234567', '@ash', 'web.'])
    assert.is(parse(text, ['web']), null, text)
})

test.run()
