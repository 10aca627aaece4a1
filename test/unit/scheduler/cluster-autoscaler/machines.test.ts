import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  ClusterAutoscaler,
  type HookCall,
  type MachineRequest,
  type MachineSettings,
  machineStatusOf,
  withResult,
} from '../../../../scheduler/index.ts'
import { constraint, id, SECRET, World } from '../fixtures.ts'

const CPU = { resources: { cpuMillis: 2_000, memoryBytes: 0 } }

/** A cluster whose leader runs the cluster autoscaler as its actor does. Each node has capacity for two `CPU` pods. */
class MachineWorld extends World {
  autoscaler = new ClusterAutoscaler()
  readonly calls: HookCall[] = []
  voters: readonly string[] = [id('ash'), id('birch'), id('cedar')]
  /** The error that the hook returns, or null for success. */
  problem: string | null = null
  #number = 0

  begin(settings: Partial<MachineSettings> = {}): this {
    this.init('ash', 'birch', 'cedar')
    const token = { id: 't2', kind: 'join', secretHash: SECRET, role: 'viewer' } as const
    const labels = { elastic: 'yes' }
    this.ok({ type: 'token/Create', token: { ...token, labels, uses: 100, expiresAtMs: 1e12 } })
    const hook = { type: 'command', program: '/bin/machines' } as const
    return this.ok({
      type: 'cluster/SetMachines',
      settings: { hook, min: 3, max: 10, idleMs: 60_000, coolDownMs: 0, ...settings },
    })
  }

  get requests(): readonly MachineRequest[] {
    return this.state.cluster!.machines!.requests
  }

  joinMachine(name: string, labels = {}): this {
    const node = { ...this.node('ash'), id: id(name), name, address: `10.1.0.${name.length}`, labels }
    return this.ok({ type: 'node/Join', node, tokenId: 't2', secretHash: SECRET })
  }

  /** Runs the autoscaler until it has nothing to do at the current time. */
  check(): this {
    for (let round = 0; round < 20; round++) {
      const moment = { nowMs: this.nowMs, self: id('ash'), voters: this.voters, id: `m${++this.#number}` }
      const step = this.autoscaler.next(this.state, moment)
      if (step === null) return this
      const { requests, call, drain, activate, leave } = step
      if (requests) this.ok({ type: 'cluster/TrackMachines', requests })
      if (drain) this.ok({ type: 'node/Drain', id: drain })
      if (activate) this.ok({ type: 'node/Activate', id: activate })
      if (leave) this.ok({ type: 'node/Leave', id: leave })
      if (!call) continue
      this.calls.push(call)
      const result = { problem: this.problem, nowMs: this.nowMs }
      this.ok({ type: 'cluster/TrackMachines', requests: withResult(this.requests, call.id, result) })
    }
    throw new Error('the autoscaler does not converge')
  }

  /** Advances the clock, and runs the autoscaler every five seconds as the leader does. */
  pass(ms: number): this {
    for (let passedMs = 0; passedMs < ms; passedMs += 5_000) {
      this.wait(5_000)
      this.check()
      this.settle()
    }
    return this
  }

  get actions(): readonly string[] {
    return this.calls.map(({ action, count, node }) =>
      action === 'add' ? `add ${count}` : `remove ${node!.name}`,
    )
  }
}

test('pods that lack capacity cause one request for the machines that they need', () => {
  const world = new MachineWorld().begin()
  world.apply({ count: 9 }, CPU).settle().check()
  assert.equal(world.actions, ['add 2'])
  const [call] = world.calls
  assert.match(call!.reason, /^web\.\d and 2 more wait: no node fits/)
  assert.equal(call!.needs, { pods: 3, cpuMillis: 6_000, memoryBytes: 0 })
  world.pass(60_000)
  assert.equal(world.actions, ['add 2'], 'the requested machines have not joined yet')
  world.joinMachine('doug').settle().pass(10_000)
  assert.equal(world.actions, ['add 2'], 'the second machine has not joined yet')
  world.joinMachine('elm').settle().pass(10_000)
  assert.is(world.running().length, 9)
  assert.ok(world.requests[0]!.endedAtMs, 'the request is complete')
})

test('a new leader repeats no request, and more load requests only the difference', () => {
  const world = new MachineWorld().begin()
  world.apply({ count: 8 }, CPU).settle().check()
  world.autoscaler = new ClusterAutoscaler()
  world.pass(30_000)
  assert.equal(world.actions, ['add 1'])
  world.apply({ count: 12 }, CPU).settle().check()
  assert.equal(world.actions, ['add 1', 'add 2'])
})

test('a machine counts towards one request only, even after that request is complete', () => {
  const world = new MachineWorld().begin()
  world.apply({ count: 8 }, CPU).settle().check()
  world.apply({ count: 10 }, CPU).settle().check()
  assert.equal(world.actions, ['add 1', 'add 1'])
  world.joinMachine('doug').settle().pass(30_000)
  assert.equal(world.actions, ['add 1', 'add 1'], 'the second machine has not joined yet')
})

test('the number of machines never exceeds max', () => {
  const world = new MachineWorld().begin({ max: 4 })
  world.apply({ count: 20 }, CPU).settle().pass(30_000)
  assert.equal(world.actions, ['add 1'])
  const status = machineStatusOf(world.state, world.nowMs)!
  assert.ok(status.isFull && status.waiting, 'the status shows that max keeps pods pending')
})

test('no machine is requested for pods that it would not help', () => {
  const world = new MachineWorld().begin()
  const on = (...values: string[]) => ({
    strategy: 'spread' as const,
    constraints: [constraint('disk', '==', ...values)],
    spread: [],
    maxPerNode: null,
  })
  world.apply({ name: 'a', count: 1, place: on('ssd') })
  world.apply({ name: 'b', count: 1 }, { resources: { cpuMillis: 5_000, memoryBytes: 0 } })
  world.apply({ name: 'c', count: 1, priority: -1 }, { resources: { cpuMillis: 4_000, memoryBytes: 0 } })
  world.apply({ name: 'd', count: 9, priority: -1 }, CPU)
  world.settle().pass(30_000)
  assert.equal(world.actions, [])
})

test('pods with negative priority are preempted before machines are requested', () => {
  const world = new MachineWorld().begin()
  world.apply({ name: 'batch', count: 6, priority: -1 }, CPU).settle()
  world.apply({ count: 4 }, CPU).check().settle().pass(10_000)
  assert.is(world.running().length, 4)
  assert.equal(world.actions, [])
})

test('pods constrained to a region request machines in that region', () => {
  const world = new MachineWorld().begin()
  const place = { strategy: 'spread', spread: [], maxPerNode: null } as const
  world.apply({ count: 2, place: { ...place, constraints: [constraint('region', '==', 'eu')] } }, CPU)
  world.settle().check()
  assert.equal(
    world.calls.map(({ region, count }) => [region, count]),
    [['eu', 1]],
  )
  world.joinMachine('doug', { region: 'us' }).settle().pass(10_000)
  assert.is(
    world.requests[0]!.endedAtMs,
    undefined,
    'a machine in another region does not complete the request',
  )
})

test('a workload with several regions gets machines in the first one', () => {
  const world = new MachineWorld().begin()
  const place = { strategy: 'spread', constraints: [], spread: [], maxPerNode: null } as const
  world
    .apply({ count: 1, place: { ...place, regions: ['eu', 'us'] } }, CPU)
    .settle()
    .check()
  assert.equal(
    world.calls.map(({ region }) => region),
    ['eu'],
  )
})

test('while a region is lost, machines are requested in the next one, despite an open request for the lost one', () => {
  const world = new MachineWorld().begin().join('doug', { labels: { region: 'eu' } })
  const place = { strategy: 'spread', constraints: [], spread: [], maxPerNode: null } as const
  world
    .apply({ count: 4, place: { ...place, regions: ['eu', 'us'] } }, CPU)
    .settle()
    .check()
  world.verdict('doug', 'dead').settle().check()
  assert.equal(
    world.calls.map(({ region, count }) => [region, count]),
    [
      ['eu', 1],
      ['us', 2],
    ],
  )
})

test('pods that can run only in a lost region request machines there once', () => {
  const world = new MachineWorld().begin().join('doug', { labels: { region: 'eu' } })
  const place = {
    strategy: 'spread',
    constraints: [],
    spread: [],
    maxPerNode: null,
    regions: ['eu'],
  } as const
  world.apply({ count: 2, place }, CPU).settle().verdict('doug', 'dead').settle().pass(60_000)
  assert.equal(world.actions, ['add 1'])
})

test('no further machine is requested after one that joined did not help', () => {
  const world = new MachineWorld().begin()
  world.apply({ count: 7 }, CPU).settle().check()
  const node = {
    ...world.node('ash'),
    id: id('doug'),
    name: 'doug',
    capacity: { cpuMillis: 1_000, memoryBytes: 1 },
  }
  world.ok({ type: 'node/Join', node, tokenId: 't2', secretHash: SECRET })
  world.settle().pass(60_000)
  assert.equal(world.actions, ['add 1'])
})

test('a failing hook is retried with backoff', () => {
  const world = new MachineWorld().begin()
  world.problem = 'the webhook answers with the status 500'
  world.apply({ count: 7 }, CPU).settle().pass(300_000)
  assert.ok(world.calls.length >= 5 && world.calls.length <= 8, `${world.calls.length} calls in 5 minutes`)
  assert.is(world.requests.at(-1)!.problem, world.problem)
  world.problem = null
  world.pass(300_000)
  assert.is(world.requests.at(-1)!.problem, undefined)
})

test('machines that never join are requested again', () => {
  const world = new MachineWorld().begin({ startMs: 60_000 })
  world.apply({ count: 7 }, CPU).settle().pass(80_000)
  assert.equal(world.actions, ['add 1', 'add 1'])
  assert.match(world.requests[0]!.problem!, /1 machine of 1 did not join within 60 s/)
})

/** Returns a cluster that added two machines for a load that has since dropped. */
const idleWorld = (settings: Partial<MachineSettings> = {}): MachineWorld => {
  const world = new MachineWorld().begin(settings)
  world.apply({ count: 10 }, CPU).settle().check()
  world.joinMachine('doug').joinMachine('elmo').settle().pass(10_000)
  return world.apply({ count: 5 }, CPU).settle() as MachineWorld
}

test('idle machines are drained and released one at a time, and their nodes leave once they stop', () => {
  const world = idleWorld()
  world.pass(50_000)
  assert.equal(world.actions, ['add 2'], 'no machine is released before idleMs')
  world.pass(30_000)
  assert.is(world.calls.length, 2, 'machines are released one at a time')
  const { name, address, labels } = world.calls[1]!.node!
  assert.ok(address !== '' && labels.elastic === 'yes')
  world.ok({ type: 'node/Stop', id: id(name), keepPodsMs: 60_000 }).pass(10_000)
  assert.is(world.node(name).state, 'left')
  world.pass(10_000)
  assert.is(world.calls.length, 3)
  assert.is(world.running().length, 5)
})

test('scale-down respects min, and never releases nodes that are not elastic', () => {
  const world = idleWorld({ min: 5 })
  world.pass(200_000)
  assert.equal(world.actions, ['add 2'])
  world.apply({ count: 1 }, CPU).settle()
  const hook = { type: 'command', program: '/bin/machines' } as const
  world.ok({ type: 'cluster/SetMachines', settings: { hook, min: 1, max: 9, idleMs: 0, coolDownMs: 0 } })
  for (let round = 0; round < 5; round++) {
    const { node } = world.pass(20_000).calls.at(-1)!
    if (node && world.node(node.name).state === 'alive') world.verdict(node.name, 'dead')
  }
  assert.equal(world.actions.toSorted(), ['add 2', 'remove doug', 'remove elmo'])
})

test('a machine that holds standby capacity is not released', () => {
  const world = new MachineWorld()
  world.facts = { labels: { region: 'eu' } }
  world.begin({ min: 1 })
  for (const name of ['doug', 'elm']) world.joinMachine(name, { region: 'us' })
  const place = { strategy: 'spread', constraints: [], spread: [], maxPerNode: null } as const
  world.apply({ count: 1, place: { ...place, regions: ['eu', 'us'], standbyPercent: 100 } }, CPU).settle()
  world.pass(300_000)
  assert.is(world.actions.length, 1)
  assert.match(world.actions[0]!, /^remove (doug|elm)$/)
})

test('a draining machine is reactivated when it is needed again', () => {
  const world = idleWorld({ idleMs: 10_000 })
  world.wait(5_000)
  world.check()
  for (let round = 0; round < 4; round++) {
    world.wait(5_000)
    world.check()
  }
  const drained = [...world.state.nodes.values()].find(({ schedulable }) => !schedulable)!
  assert.ok(drained, 'one machine is drained')
  world.apply({ count: 10 }, CPU)
  for (let round = 0; round < 4; round++) {
    world.step()
    world.obey()
    world.wait(1_000)
    world.check()
  }
  world.settle()
  assert.ok(world.state.nodes.get(drained.id)!.schedulable, 'the machine is no longer drained')
  assert.is(world.running().length, 10)
})

test('a voter is not released until another node can take its vote', () => {
  const world = idleWorld()
  world.ok({ type: 'node/Drain', id: id('birch') }).settle()
  world.voters = [id('ash'), id('doug'), id('elmo')]
  world.apply({ count: 1 }, CPU).settle().pass(100_000)
  const removed = () => world.calls.filter(({ action }) => action === 'remove').length
  assert.is(removed(), 0, 'the drained machine is still a voter')
  const [drained] = ['doug', 'elmo'].filter(name => !world.node(name).schedulable)
  world.voters = world.voters.map(voter => (voter === id(drained!) ? id('cedar') : voter))
  world.pass(10_000)
  assert.is(removed(), 1)
  world.verdict(drained!, 'dead').pass(200_000)
  assert.is(removed(), 1, 'no node can replace the other machine as a voter')
})

test('a dead machine is released, and its removal is retried until the hook succeeds', () => {
  const world = idleWorld({ min: 4 })
  world.apply({ count: 10 }, CPU).settle()
  world.verdict('doug', 'dead').settle()
  world.apply({ count: 8 }, CPU).settle()
  world.problem = 'the command has ended with exit code 1'
  world.pass(100_000)
  const removals = () => world.actions.filter(action => action === 'remove doug').length
  assert.ok(removals() > 1, 'the removal is retried')
  assert.is(world.node('doug').state, 'dead', 'the node stays a member until the machine is removed')
  world.problem = null
  world.pass(100_000)
  assert.is(world.node('doug').state, 'left')
})

test('invalid settings are rejected, and without settings no machine is requested', () => {
  const world = new MachineWorld().begin()
  const hook = { type: 'command', program: '/bin/machines' } as const
  const assertRejected = (settings: Partial<MachineSettings>): void =>
    world.refused(
      { type: 'cluster/SetMachines', settings: { hook, min: 1, max: 5, ...settings } },
      'E_INVALID',
    )
  assertRejected({ min: 6 })
  assertRejected({ max: 0 })
  assertRejected({ idleMs: -1 })
  assertRejected({ hook: { type: 'command', program: 'machines' } })
  assertRejected({ hook: { type: 'webhook', url: 'ftp://x' } })
  assertRejected({ hook: { type: 'webhook', url: 'https://me:secret@machines.example.org' } })
  world.ok({ type: 'cluster/SetMachines', settings: null })
  world.apply({ count: 20 }, CPU).settle().check()
  assert.equal(world.calls, [])
  assert.equal(world.eventVerbs('machines'), ['changed', 'changed'])
})

test.run()
