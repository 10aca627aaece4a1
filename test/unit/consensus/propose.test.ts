/** How a leader handles proposals that other nodes forward to it. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ProposeRefusal } from '../../../node/consensus/propose.ts'
import { encodeRequest } from '../../../node/consensus/request.ts'
import { PROTOCOL } from '../../../scheduler/index.ts'
import { createCluster, tokenCommand } from './world.ts'

test('a forwarded proposal is rejected if it is malformed, too large, or forbidden for its sender', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const leader = world.leader().id
  const from = leader === 'a' ? 'b' : 'a'
  const { index } = world.leader().consensus.state()
  const refusals: readonly (readonly [Uint8Array, string])[] = [
    [new Uint8Array([1, 2, 3]), 'invalid'],
    [new Uint8Array(3_000_000), 'tooLarge'],
    [
      encodeRequest({
        requestId: 'v',
        command: { type: 'node/Verdict', atMs: 1, id: 'b' as never, state: 'dead', reason: '' },
      }),
      'forbidden',
    ],
    [
      encodeRequest({
        requestId: 'p',
        command: { type: 'pod/Report', atMs: 1, node: 'c' as never, reports: [] },
      }),
      'forbidden',
    ],
  ]
  for (const [data, reason] of refusals) {
    const ask = { type: 'ask', requestId: 'r', attempt: 1, data }
    const reply = (await world.settle(world.propose(from, leader, ask))) as ProposeRefusal
    assert.equal(
      { type: reply.type, requestId: reply.requestId, attempt: reply.attempt, reason: reply.reason },
      { type: 'refused', requestId: 'r', attempt: 1, reason },
    )
  }
  for (const nonsense of [
    null,
    'text',
    { type: 'ask' },
    { type: 'ask', requestId: 'r', attempt: 1, data: 'text' },
  ])
    world.nodes.get(from)!.transport.send(leader, 'propose', nonsense)
  await world.pass(100)
  assert.is(world.leader().consensus.state().index, index, 'nothing entered the log')
})

test('a request that is retried before it is committed enters the log once', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const { id: leader, consensus } = world.leader()
  const from = [...world.nodes.keys()].find(id => id !== leader)!
  const { index } = consensus.state()
  const data = encodeRequest(
    { requestId: 'slow', command: tokenCommand('slow'), afterIndex: index },
    PROTOCOL,
  )
  const { transport } = world.nodes.get(from)!
  const ask = (attempt: number) =>
    transport.send(leader, 'propose', { type: 'ask', requestId: 'slow', attempt, data })
  const writing = consensus.submit(tokenCommand('own'), { timeoutMs: 1_000, requestId: 'own' })
  for (let attempt = 1; attempt <= 5; attempt++) ask(attempt)
  assert.ok((await world.settle(writing)).ok)
  await world.pass(100)
  assert.ok(consensus.state().tokens.has('slow'))
  assert.is(consensus.state().index, index + 2, 'two requests, two entries')
})

test.run()
