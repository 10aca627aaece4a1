import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createCluster, hasCaughtUp, tokenCommand } from './world.ts'

test('a voter whose disk lost acknowledged entries is detected and stops voting', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const old = [...world.nodes.values()].find(node => node !== world.leader())!
  const copy = old.disk.copy()
  for (let count = 0; count < 5; count++)
    await world.settle(world.leader().consensus.submit(tokenCommand(), { timeoutMs: 5_000 }))
  await world.until('all nodes have caught up', () => hasCaughtUp(world))
  const { term } = world.leader().consensus.status()
  // The old copy is restored while the leader continues.
  world.kill(old.id)
  old.disk.restore(copy)
  const restored = await world.start(old.id)
  await world.until('the node reports a fatal error', () => restored.consensus.status().fatal !== null)
  assert.match(
    restored.consensus.status().fatal ?? '',
    /the log ends with entry \d+, but this node has acknowledged/,
  )
  const failure = await restored.consensus.submit(tokenCommand(), { timeoutMs: 1_000 }).then(
    () => null,
    (thrown: Error & { code?: string; hint?: string }) => thrown,
  )
  assert.is(failure?.code, 'E_DISK_DAMAGED')
  assert.match(failure?.hint ?? '', 'tutti repair --force')
  const outcome = await world.settle(world.leader().consensus.submit(tokenCommand(), { timeoutMs: 5_000 }))
  assert.is(outcome.ok, true, 'the other nodes still commit')
  assert.is(world.leader().consensus.status().term, term)
})

test.run()
