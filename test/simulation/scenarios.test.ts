import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../node/diagnostics/errors.ts'
import { CRASHING_IMAGE } from './behaviors.ts'
import { Scenario } from './scenario.ts'

test('a write that is retried after the leader died between append and commit is applied once', async () => {
  const scenario = await Scenario.start(3)
  const { world } = scenario
  const leader = scenario.leader()
  assert.ok(leader)
  world.onMoment = (moment, machine) => {
    if (moment !== 'append' || machine !== leader) return
    world.onMoment = () => undefined
    world.timeline.plan(0, () => world.cutPower(machine))
  }
  void scenario.submit(leader, { type: 'node/Drain', atMs: 1, id: leader.id }, 'again').catch(() => undefined)
  await scenario.until('the leader is down', () => leader.program === null)
  await scenario.until('there is a new leader', () => scenario.leader() !== null)
  const outcome = await scenario.answer(
    scenario.submit(scenario.leader(), { type: 'node/Drain', atMs: 1, id: leader.id }, 'again'),
  )
  assert.is(outcome.ok, true)
  scenario.revive(leader)
  await scenario.settled()
  assert.is(leader.node?.consensus.state().requests.get('again')?.index, outcome.index)
})

test('a leader in a minority rejects writes, its pods are replaced, and each runs once after healing', async () => {
  const scenario = await Scenario.start(5)
  await scenario.answer(scenario.apply(scenario.leader(), 10))
  await scenario.settled()
  const old = scenario.leader()
  assert.ok(old)
  assert.is(scenario.running(old).length, 2)
  const companion = scenario.world.machines.find(machine => machine !== old)
  assert.ok(companion)
  const heal = scenario.world.network.part({ group: new Set([old.id, companion.id]), isOneWay: false })
  await scenario.until('the majority has a leader of its own', () => scenario.leader() !== old)
  const refused = await scenario.answer(scenario.apply(old, 5).catch((thrown: unknown) => thrown))
  assert.instance(refused, Failure)
  assert.is((refused as Failure).code, 'E_NO_QUORUM')
  await scenario.until('the majority runs all ten pods', () =>
    scenario.world.machines
      .filter(machine => machine !== old && machine !== companion)
      .every(machine => scenario.running(machine).length >= 3),
  )
  assert.is(scenario.running(old).length, 2, 'the minority keeps its containers')
  heal()
  await scenario.settled()
  const everywhere = scenario.world.machines.flatMap(machine => scenario.running(machine))
  assert.is(everywhere.length, 10)
  assert.is(new Set(everywhere).size, 10)
})

test('a leader with a full disk is replaced, and writes continue', async () => {
  const scenario = await Scenario.start(3)
  const old = scenario.leader()
  assert.ok(old)
  old.disk.setFull(true)
  void scenario.apply(old, 3).catch(() => undefined)
  await scenario.until('there is a new leader', () => scenario.leader() !== null && scenario.leader() !== old)
  const outcome = await scenario.answer(scenario.apply(scenario.leader(), 4))
  assert.is(outcome.ok, true)
  old.disk.setFull(false)
  await scenario.settled()
})

test('an idle workload scales to zero and wakes on the next use, even after a leader failure', async () => {
  const scenario = await Scenario.start(3)
  await scenario.answer(scenario.apply(scenario.leader(), 4))
  const runningCount = () => scenario.world.machines.flatMap(machine => scenario.running(machine)).length
  const specNow = scenario.leader()?.node?.consensus.state().workloads.get('web')?.spec
  assert.ok(specNow)
  const port = { name: 'http', port: 80, targetPort: 80, protocol: 'tcp' } as const
  const spec = { ...specNow, service: { ports: [port] }, sleepAfterMs: 2_000 }
  const atMs = scenario.leader()?.clock.wallMs() ?? 0
  const command = { type: 'workload/Apply', atMs, spec, checkIndex: null } as const
  await scenario.answer(scenario.submit(scenario.leader(), command))
  await scenario.until('all pods run', () => runningCount() === 4)
  await scenario.until('the workload has scaled to zero', () => runningCount() === 0, 6_000)
  const old = scenario.leader()
  assert.ok(old)
  scenario.world.kill(old)
  await scenario.until('there is a new leader', () => scenario.leader() !== null && scenario.leader() !== old)
  scenario.world.start(old)
  const other = scenario.leader()
  const use = { type: 'workload/Use', atMs: other?.clock.wallMs() ?? 0, name: 'web' } as const
  await scenario.answer(scenario.submit(other, use))
  await scenario.until('all pods run again', () => runningCount() === 4, 3_000)
  await scenario.settled()
  assert.is(runningCount(), 0)
})

test('a node whose disk has lost acknowledged entries fails with E_DISK_DAMAGED', async () => {
  const scenario = await Scenario.start(3, [], { only: 'crashes' })
  const { world } = scenario
  const follower = world.machines.find(machine => machine !== scenario.leader())
  assert.ok(follower)
  const copy = follower.disk.copy()
  for (const count of [1, 2, 3]) await scenario.answer(scenario.apply(scenario.leader(), count))
  await scenario.pass(1_000)
  world.kill(follower)
  follower.disk.restore(copy)
  world.start(follower)
  await world.run(world.timeline.nowMs() + 10_000)
  assert.is(world.failed?.checker, 'crashes')
  assert.match(world.failed?.what ?? '', 'E_DISK_DAMAGED')
})

test('a leader with a stalled disk transfers leadership', async () => {
  const scenario = await Scenario.start(3)
  const old = scenario.leader()
  assert.ok(old)
  old.disk.setSlowness(2_000)
  void scenario.apply(old, 3).catch(() => undefined)
  await scenario.until('there is a new leader', () => scenario.leader() !== null && scenario.leader() !== old)
  const outcome = await scenario.answer(scenario.apply(scenario.leader(), 4))
  assert.is(outcome.ok, true)
  old.disk.setSlowness(1)
  const second = scenario.leader()
  assert.ok(second)
  scenario.world.kill(second)
  await scenario.until('the third node is leader', () => ![null, old, second].includes(scenario.leader()))
  scenario.world.start(second)
  await scenario.settled()
})

test('a leader whose event loop stalled transfers leadership, but not to a drained node', async () => {
  const scenario = await Scenario.start(3)
  const old = scenario.leader()
  const [drained, third] = scenario.world.machines.filter(machine => machine !== old)
  assert.ok(old && drained && third)
  const drain = { type: 'node/Drain', atMs: old.clock.wallMs(), id: drained.id } as const
  assert.is((await scenario.answer(scenario.submit(old, drain))).ok, true)
  // Wait until a heartbeat response has reported the drain to the leader.
  await scenario.pass(500)
  old.clock.pause()
  await scenario.pass(530)
  old.clock.resume()
  await scenario.until('the third node is leader', () => scenario.leader() === third)
  assert.is(old.node?.consensus.status().unfit, 'loop')
  assert.is(drained.node?.consensus.status().unfit, 'drained')
  await scenario.settled()
})

test('a leader transfers leadership before it stops, without an election timeout', async () => {
  const scenario = await Scenario.start(3)
  const old = scenario.leader()
  assert.ok(old)
  const startedMs = scenario.world.timeline.nowMs()
  scenario.world.stop(old)
  await scenario.until('there is a new leader', () => scenario.leader() !== null && scenario.leader() !== old)
  assert.ok(scenario.world.timeline.nowMs() - startedMs < 100, 'a transfer takes a few round trips')
  await scenario.until('the old leader has stopped', () => old.program === null)
  const outcome = await scenario.answer(scenario.apply(scenario.leader(), 4))
  assert.is(outcome.ok, true)
  scenario.world.start(old)
  await scenario.settled()
})

test('the pods of a node that loses power are replaced, and the cluster converges after its return', async () => {
  const scenario = await Scenario.start(3)
  await scenario.answer(scenario.apply(scenario.leader(), 6))
  await scenario.settled()
  const lost = scenario.world.machines.find(machine => machine !== scenario.leader())
  assert.ok(lost)
  scenario.world.cutPower(lost)
  await scenario.until(
    'its pods are replaced',
    () =>
      scenario.world.machines
        .filter(machine => machine !== lost)
        .flatMap(machine => scenario.running(machine)).length === 6,
  )
  scenario.revive(lost)
  await scenario.settled()
})

test('containers survive a kill of all daemons, and none is restarted', async () => {
  const scenario = await Scenario.start(3)
  await scenario.answer(scenario.apply(scenario.leader(), 6))
  await scenario.settled()
  const idsOf = () =>
    scenario.world.machines
      .flatMap(({ host }) => host.containers().map(({ state }) => state.runtimeId))
      .sort()
  const before = idsOf()
  for (const machine of scenario.world.machines) scenario.world.kill(machine)
  await scenario.pass(2_000)
  for (const machine of scenario.world.machines) scenario.world.start(machine)
  await scenario.settled()
  assert.equal(idsOf(), before)
})

test('a leader that the log marks as dead is marked alive again', async () => {
  const scenario = await Scenario.start(3)
  const leader = scenario.leader()
  assert.ok(leader)
  const command = {
    type: 'node/Verdict',
    atMs: 1,
    id: leader.id,
    state: 'dead',
    reason: 'a mistake',
  } as const
  await scenario.answer(scenario.submit(leader, command))
  await scenario.settled()
})

test('a node can rejoin under a leader that joined during its absence', async () => {
  const scenario = await Scenario.start(4, [3])
  const away = scenario.world.machines.find(machine => machine !== scenario.leader())
  const late = scenario.machine('node-4')
  assert.ok(away)
  scenario.world.cutPower(away)
  void scenario.world.join(late)
  await scenario.until('the new node votes', () => {
    const status = scenario.leader()?.node?.consensus.status()
    return status?.voters.includes(late.id) === true && !status.isJoint
  })
  const leader = scenario.leader()?.node?.consensus
  assert.ok(leader)
  await scenario.answer(leader.transferLeadership({ to: late.id, timeoutMs: 2_000 }))
  await scenario.until('the new node leads', () => scenario.leader() === late)
  scenario.revive(away)
  await scenario.settled()
})

test('the last node recovers the cluster after the loss of its quorum, and the old voters rejoin', async () => {
  const scenario = await Scenario.start(3)
  const { world } = scenario
  await scenario.answer(scenario.apply(scenario.leader(), 6))
  await scenario.settled()
  const last = world.machines.find(machine => machine !== scenario.leader())
  const others = world.machines.filter(machine => machine !== last)
  assert.ok(last)
  const own = last.host.containers().map(({ state }) => state.runtimeId)
  for (const machine of others) world.kill(machine)
  await scenario.until('no leader is left', () => last.node?.consensus.status().leader === null)
  const node = last.node
  assert.ok(node)
  await scenario.answer(node.consensus.recover())
  await scenario.until('the last node runs all six pods', () => scenario.running(last).length === 6)
  const surviving = new Set(last.host.containers().map(({ state }) => state.runtimeId))
  for (const id of own) assert.ok(surviving.has(id), `${id} was started again`)

  for (const machine of others) world.start(machine)
  await scenario.until('all three vote in the new epoch', () =>
    world.machines.every(machine => {
      const status = machine.node?.consensus.status()
      return status?.epoch.number === 1 && status.voters.length === 3
    }),
  )
  assert.is(scenario.leader(), last, 'the recovered node is still leader')
  await scenario.settled()
  world.cutPower(last)
  await scenario.until('an old voter leads', () => scenario.leader() !== null && scenario.leader() !== last)
  assert.is((await scenario.answer(scenario.apply(scenario.leader(), 3))).ok, true)
})

/** The back-off between the update's attempts adds up to two minutes, and each attempt takes two seconds. */
const TRIES_MS_MAX = 240_000

test('a crashing update replaces one pod of four, and the rollback leaves the other three running', async () => {
  const scenario = await Scenario.start(3)
  await scenario.answer(scenario.apply(scenario.leader(), 4))
  await scenario.settled()
  const pods = () => [...(scenario.leader()?.node?.consensus.state().pods.values() ?? [])]
  const firstRunning = () => pods().filter(pod => pod.generation === 1 && pod.state === 'running')
  await scenario.answer(scenario.apply(scenario.leader(), 4, CRASHING_IMAGE))
  const rollout = () => scenario.leader()?.node?.consensus.state().workloads.get('web')?.rollout
  await scenario.pass(30_000)
  assert.is(firstRunning().length, 3)
  await scenario.until('the update has failed', () => rollout()?.undoes !== undefined, TRIES_MS_MAX)
  await scenario.settled()
  assert.is(firstRunning().length, 3)
  assert.equal([rollout()?.state, rollout()?.undoes?.generation], ['done', 2])
})

test.run()
