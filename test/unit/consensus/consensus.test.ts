import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { Outcome } from '../../../scheduler/index.ts'
import { createCluster, createWorld, hasCaughtUp, type TestNode, tokenCommand } from './world.ts'

const failureOf = (promise: Promise<unknown>): Promise<Failure> =>
  promise.then(
    value => {
      throw new Error(`expected a failure, got ${JSON.stringify(value)}`)
    },
    thrown => {
      if (!(thrown instanceof Failure)) throw thrown
      return thrown
    },
  )

const write = (node: TestNode, id?: string, timeoutMs = 10_000): Promise<Outcome> =>
  node.consensus.submit(tokenCommand(id), { timeoutMs })

test('a bootstrapped node becomes leader at once, without an election timeout', async () => {
  const world = createWorld()
  const node = await world.start('a', { bootstrap: true })
  await world.until('the node is leader', () => node.leadership.at(-1) === true, 50)
  const outcome = await world.settle(node.consensus.submit(tokenCommand(), { timeoutMs: 1_000 }))
  assert.is(outcome.ok, true)
})

test("read-your-writes: a write through a follower is in the follower's state when it resolves", async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const follower = world.nodes.get('b')!
  assert.is(follower.consensus.status().role, 'follower')
  const outcome = await world.settle(follower.consensus.submit(tokenCommand('mine'), { timeoutMs: 5_000 }))
  assert.is(outcome.ok, true)
  assert.ok(follower.consensus.state().tokens.has('mine'))
  await world.until('all nodes have applied the write', () => hasCaughtUp(world))
  const digests = new Set([...world.nodes.values()].map(node => node.consensus.digest()))
  assert.is(digests.size, 1)
})

test('followers learn of a commit at once, not with the next heartbeat', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const leader = world.leader()
  const followers = [...world.nodes.values()].filter(node => node !== leader)
  await world.until('all nodes have caught up', () => hasCaughtUp(world))
  for (const follower of followers) await world.settle(write(follower), 25)
  await world.settle(write(leader), 25)
  await world.until('all nodes have applied the write', () => hasCaughtUp(world), 5)
})

test('a proposal lost in transit to the leader is retried and applied once', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  world.dropProposals(3)
  const follower = world.nodes.get('c')!
  const outcomes = await Promise.all(
    Array.from({ length: 10 }, (_, i) =>
      world.settle(follower.consensus.submit(tokenCommand(`k${i}`), { timeoutMs: 20_000 })),
    ),
  )
  assert.ok(outcomes.every(outcome => outcome.ok))
  assert.is(new Set(outcomes.map(outcome => outcome.index)).size, 10)
})

test('a write in flight is retried at once when the connection to the leader breaks', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const leader = world.leader()
  const follower = world.nodes.get(leader.id === 'b' ? 'c' : 'b')!
  world.dropProposals(1)
  const writing = follower.consensus.submit(tokenCommand('again'), { timeoutMs: 8_000 })
  await world.pass(10)
  world.dropProposals(0)
  const peers = new Set(['a', 'b', 'c'])
  follower.transport.admit(new Set([...peers].filter(id => id !== leader.id)))
  follower.transport.admit(peers)
  assert.is((await world.settle(writing, 400)).ok, true)
})

test('a write resolves even if its entry reaches the node only in a snapshot', async () => {
  const world = await createCluster(['a', 'b', 'c'], { snapshotEntries: 10 })
  const leader = world.leader()
  const follower = world.nodes.get(leader.id === 'b' ? 'c' : 'b')!
  const other = world.nodes.get(leader.id !== 'a' ? 'a' : follower.id === 'b' ? 'c' : 'b')!
  const { lastIndex } = leader.consensus.status()
  const writing = follower.consensus.submit(tokenCommand('far'), { timeoutMs: 20_000 })
  await world.until(
    'the leader has appended the write',
    () => leader.consensus.status().lastIndex > lastIndex,
  )
  world.cut([follower.id, leader.id], [follower.id, other.id])
  for (let i = 0; i < 60; i++) await world.settle(write(leader, `n${i}`))
  world.cut()
  assert.is((await world.settle(writing, 15_000)).ok, true)
  assert.ok(follower.consensus.status().snapshotIndex > lastIndex)
})

test('proposals that arrive while the disk is busy share one write, on the leader and on every follower', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const leader = world.leader()
  leader.disk.setSlowness(20)
  await world.pass(500)
  const before = new Map(['a', 'b', 'c'].map(id => [id, world.syncs(id).length]))
  const writing: Promise<Outcome>[] = []
  for (let count = 0; count < 40; count += 1) {
    writing.push(leader.consensus.submit(tokenCommand(), { timeoutMs: 5_000 }))
    await world.pass(0.5)
  }
  await world.settle(Promise.all(writing))
  for (const [id, count] of before) {
    const syncs = world.syncs(id).slice(count)
    assert.ok(syncs.length < 12, `${syncs.length} fsyncs of ${id}`)
    assert.ok(
      syncs.every(writes => writes === 1),
      `${id} had writes that queued up behind one another`,
    )
  }
})

test('a batch is proposed as soon as its writers have written again', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const { consensus } = world.leader()
  const write = () => consensus.submit(tokenCommand(), { timeoutMs: 5_000 })
  await world.settle(Promise.all([write(), write()]))
  await world.settle(Promise.all([write(), write()]))
  const { lastIndex } = consensus.status()
  const writing = [write()]
  await world.pass(2)
  assert.is(consensus.status().lastIndex, lastIndex, 'the batch waits for the second writer')
  writing.push(write())
  await world.pass(0.5)
  assert.is(consensus.status().lastIndex, lastIndex + 2)
  await world.settle(Promise.all(writing))
})

test('proposals wait for the previous batch, for a limited time', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const leader = world.leader()
  // A round takes tens of milliseconds, and the leader's own disk causes no delay.
  for (const node of world.nodes.values()) if (node !== leader) node.disk.setSlowness(20)
  await world.pass(500)
  const before = world.syncs(leader.id).length
  const writing: Promise<Outcome>[] = []
  for (let count = 0; count < 60; count += 1) {
    writing.push(leader.consensus.submit(tokenCommand(), { timeoutMs: 5_000 }))
    await world.pass(0.5)
  }
  const batches = world.syncs(leader.id).length - before
  assert.ok(batches >= 3, `${batches} batches left within 30 ms`)
  assert.ok(batches <= 8, `${batches} batches left within 30 ms`)
  await world.settle(Promise.all(writing))
})

test('a retry with the same request id returns the first result', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const options = { requestId: 'same', timeoutMs: 5_000 }
  const first = await world.settle(world.nodes.get('b')!.consensus.submit(tokenCommand('once'), options))
  const second = await world.settle(world.nodes.get('c')!.consensus.submit(tokenCommand('once'), options))
  assert.equal(second, first)
  const [left, right] = await Promise.all([
    world.settle(
      world.nodes.get('a')!.consensus.submit(tokenCommand('two'), { requestId: 'x', timeoutMs: 5_000 }),
    ),
    world.settle(
      world.nodes.get('a')!.consensus.submit(tokenCommand('two'), { requestId: 'x', timeoutMs: 5_000 }),
    ),
  ])
  assert.equal(left, right)
})

test('a connection reset by the leader triggers an election long before the election timeout', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const old = world.leader()
  world.kill(old.id)
  await world.until(
    'another node is leader',
    () => [...world.nodes.values()].some(node => node.leadership.at(-1) === true),
    300,
  )
})

test('an unresponsive leader is replaced, and the new leader completes the writes in flight', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const old = world.leader()
  const other = [...world.nodes.values()].find(node => node !== old)!
  world.kill(old.id, { silently: true })
  const outcome = await world.settle(
    other.consensus.submit(tokenCommand('late'), { timeoutMs: 10_000 }),
    5_000,
  )
  assert.is(outcome.ok, true)
})

test('in a minority partition, writes on the leader and on a follower fail within about two election timeouts', async () => {
  const world = await createCluster(['a', 'b', 'c', 'd', 'e'])
  const leader = world.leader().id
  const minority = ['a', 'b', 'c', 'd', 'e'].filter(id => id !== leader).slice(0, 1)
  const few = [leader, ...minority]
  const many = ['a', 'b', 'c', 'd', 'e'].filter(id => !few.includes(id))
  world.cut(...few.flatMap(left => many.map(right => [left, right] as const)))
  for (const id of few) {
    const failure = await failureOf(world.settle(write(world.nodes.get(id)!, `from-${id}`, 60_000), 3_500))
    assert.is(failure.code, 'E_NO_QUORUM')
  }
  const status = world.nodes.get(few[1]!)!.consensus.status()
  assert.is(status.hasQuorum, false)
  assert.ok((status.ageMs ?? 0) > 1_000, 'the age of the state grows')
  const outcome = await world.settle(
    world.nodes.get(many[0]!)!.consensus.submit(tokenCommand(), { timeoutMs: 5_000 }),
  )
  assert.is(outcome.ok, true, 'the majority still commits')
  world.cut()
  await world.until('all nodes have converged', () => hasCaughtUp(world))
  const again = await world.settle(
    world.nodes.get(few[1]!)!.consensus.submit(tokenCommand(), { timeoutMs: 5_000 }),
  )
  assert.is(again.ok, true)
})

test('a node without a cluster reports that it knows no leader', async () => {
  const world = createWorld()
  const node = await world.start('a')
  const failure = await failureOf(world.settle(write(node, undefined, 2_000)))
  assert.is(failure.code, 'E_NO_LEADER')
  assert.is(node.consensus.status().role, 'none')
  assert.is(node.consensus.status().ageMs, null)
})

test('all nodes recover their state from disk after a restart', async () => {
  const world = await createCluster(['a', 'b', 'c'], { snapshotEntries: 20 })
  for (let i = 0; i < 50; i++) await world.settle(write(world.leader(), `r${i}`))
  await world.until('all nodes have caught up', () => hasCaughtUp(world))
  const { index } = world.leader().consensus.state()
  assert.ok(world.leader().consensus.status().snapshotIndex > 0)
  for (const id of ['a', 'b', 'c']) world.kill(id)
  for (const id of ['a', 'b', 'c']) await world.start(id)
  await world.until('a leader is elected', () =>
    [...world.nodes.values()].some(node => node.leadership.at(-1) === true),
  )
  await world.until('all nodes have caught up', () => hasCaughtUp(world))
  for (const { consensus } of world.nodes.values()) {
    assert.ok(consensus.state().index > index)
    assert.is([...consensus.state().tokens.keys()].filter(id => id.startsWith('r')).length, 50)
  }
})

test('a node that lags behind the compacted log gets a snapshot in chunks', async () => {
  const world = await createCluster(['a', 'b', 'c'], { snapshotEntries: 10 })
  const follower = [...world.nodes.values()].find(node => node !== world.leader())!
  world.kill(follower.id)
  for (let i = 0; i < 100; i++) await world.settle(write(world.leader(), `s${i}`))
  const back = await world.start(follower.id)
  await world.until('the follower has caught up', () => hasCaughtUp(world))
  assert.ok(back.consensus.status().snapshotIndex > 50)
  assert.ok(back.consensus.changes().firstIndex > 50, 'row changes before the snapshot are not known')
  assert.is(back.consensus.digest(), world.leader().consensus.digest())
})

test('a barrier on a follower covers every write acknowledged before', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const follower = [...world.nodes.values()].find(node => node !== world.leader())!
  const outcome = await world.settle(world.leader().consensus.submit(tokenCommand(), { timeoutMs: 5_000 }))
  const index = await world.settle(follower.consensus.barrier({ timeoutMs: 5_000 }))
  assert.ok(index >= outcome.index)
  assert.ok(follower.consensus.state().index >= index)
})

test('a leader transfers leadership on request, and writes continue', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const old = world.leader()
  await world.settle(old.consensus.transferLeadership({ timeoutMs: 2_000 }), 200)
  assert.is.not(old.consensus.status().role, 'leader')
  assert.is(old.leadership.at(-1), false)
  assert.is((await world.settle(old.consensus.submit(tokenCommand(), { timeoutMs: 5_000 }))).ok, true)
  assert.is.not(world.leader().id, old.id)
})

test('a sole voter cannot transfer leadership', async () => {
  const world = await createCluster(['a'])
  const failure = await failureOf(
    world.settle(world.leader().consensus.transferLeadership({ timeoutMs: 2_000 })),
  )
  assert.is(failure.code, 'E_CONFLICT')
})

test('only the leader changes the membership', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const follower = [...world.nodes.values()].find(node => node !== world.leader())!
  const failure = await failureOf(
    world.settle(follower.consensus.changeConfiguration({ voters: ['b'], learners: [] })),
  )
  assert.is(failure.code, 'E_NO_LEADER')
  const { consensus } = world.leader()
  const first = consensus.changeConfiguration({ voters: ['a', 'b'], learners: ['c'] })
  const second = failureOf(consensus.changeConfiguration({ voters: ['a'], learners: ['b', 'c'] }))
  await world.settle(first)
  assert.is((await world.settle(second)).code, 'E_CONFLICT')
  assert.equal(consensus.status().learners, ['c'])
})

test('a full disk stops Raft on a node until space is free again', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const old = world.leader()
  old.disk.setFull(true)
  const refused = await failureOf(world.settle(write(old)))
  assert.is(refused.code, 'E_DISK_FULL')
  assert.ok(old.consensus.status().fatal !== null)
  assert.is(old.consensus.status().role, 'none')
  const other = [...world.nodes.values()].find(node => node !== old)!
  assert.is((await world.settle(other.consensus.submit(tokenCommand(), { timeoutMs: 8_000 }))).ok, true)
  old.disk.setFull(false)
  await world.until(
    'the node has recovered',
    () => old.consensus.status().fatal === null && hasCaughtUp(world),
  )
  assert.is((await world.settle(old.consensus.submit(tokenCommand(), { timeoutMs: 8_000 }))).ok, true)
})

test('a failed disk stops Raft permanently, on that node only', async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const old = world.leader()
  world.breakDisk(old.id)
  assert.is((await failureOf(world.settle(write(old)))).code, 'E_DISK_FAILED')
  assert.is(old.leadership.at(-1), false)
  const other = [...world.nodes.values()].find(node => node !== old)!
  assert.is((await world.settle(write(other))).ok, true)
  await world.pass(10_000)
  assert.is(old.consensus.status().fatal, 'the disk failed')
  assert.is((await failureOf(world.settle(write(old)))).code, 'E_DISK_FAILED')
  assert.ok(old.consensus.state().index > 0, 'the state can still be read')
})

test('a failed fsync of a snapshot stops Raft permanently', async () => {
  const world = await createCluster(['a', 'b', 'c'], { snapshotEntries: 10 })
  const old = world.leader()
  const other = [...world.nodes.values()].find(node => node !== old)!
  world.breakSnapshots(old.id)
  for (let count = 0; count < 12; count++) await world.settle(write(other))
  await world.until('the node reports a fatal error', () => old.consensus.status().fatal !== null)
  await world.settle(write(other))
  await world.pass(10_000)
  assert.is(old.consensus.status().role, 'none')
})

test('an oversized request is rejected before it leaves the node', async () => {
  const world = await createCluster(['a'])
  const command = { ...tokenCommand(), padding: 'x'.repeat(2_000_000) }
  const failure = await failureOf(
    world.settle(world.leader().consensus.submit(command, { timeoutMs: 1_000 })),
  )
  assert.is(failure.code, 'E_TOO_LARGE')
})

test("a node's change feed has every row change once and in order", async () => {
  const world = await createCluster(['a', 'b', 'c'])
  const node = world.nodes.get('b')!
  const fromIndex = node.consensus.state().index + 1
  const written: number[] = []
  for (let i = 0; i < 20; i++) written.push((await world.settle(write(node))).index)
  const seen = node.consensus.changes().from(fromIndex, 100)
  assert.equal(
    seen.map(entry => entry.index),
    written,
  )
  assert.equal(new Set(seen.flatMap(({ changes }) => changes.map(({ table }) => table))), new Set(['token']))
})

test.run()
