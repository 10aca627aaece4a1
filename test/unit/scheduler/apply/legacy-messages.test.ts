/** Reworded rejections keep their released wording while a member has protocol 4. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { storedMessage } from '../../../../scheduler/apply/legacy-messages.ts'
import type { Node, NodeId } from '../../../../scheduler/index.ts'

const withProtocol = (protocol: number) => ({
  nodes: new Map([['ash' as NodeId, { state: 'alive', protocol } as Node]]),
})

test('a message has its released wording below protocol 5, and its current wording from then on', () => {
  for (const [current, legacy] of [
    ['"a" is not a valid b" is not a valid host name', '"a" is not a valid b" is no host name'],
    ['"x" is not a valid option, such as ndots:2', '"x" is no option, as ndots:2 is'],
    ['must be a boolean', 'must be a switch'],
    ['It cannot roll back to generation 2: $1', 'It cannot go back to generation 2: $1'],
    [
      'No earlier version became available, so there is none to roll back to',
      'No earlier version has stayed up, so there is none to go back to',
    ],
  ] as const) {
    assert.is(storedMessage(withProtocol(4), current), legacy)
    assert.is(storedMessage(withProtocol(5), current), current)
  }
})

test('user input that imitates a reworded message is stored unchanged', () => {
  for (const message of [
    '"a" is not a valid b is named twice',
    '"a" is not a valid b" must not contain ..',
    'there is no workload must be a string',
  ])
    assert.is(storedMessage(withProtocol(4), message), message)
})

test.run()
