/** Resources that are reserved for a role: only that role's frameworks are offered them or can use them. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  explain,
  type NodeId,
  type Offer,
  OfferBook,
  type OfferEvent,
  type PodId,
  plan,
  type ReservedPart,
  unusedOn,
} from '../../../../scheduler/index.ts'
import { NodeTable } from '../../../../scheduler/place/rows/node-table.ts'
import { spec, World } from '../fixtures.ts'

const GIB = 1024 ** 3

const startLeader = (...names: readonly string[]) => {
  const world = new World().init(...(names as [string]))
  const book = new OfferBook()
  const events = new Map<string, OfferEvent[]>()
  let podCount = 0
  book.open('lead', () => undefined)
  const step = () => {
    const { state, nowMs } = world
    const offered = book.renew({ state, nodes: new NodeTable(state), nowMs, seed: 1 })
    const podId = () => `q${++podCount}` as PodId
    const next = plan(state, { nowMs, seed: 1, podId, leadsSinceMs: 0, offered })
    if (next !== null) world.ok({ type: 'plan/Apply', plan: next })
    return next
  }
  return {
    world,
    book,
    node: [...world.state.nodes.values()][0]!,
    wait(ms: number) {
      world.nowMs += ms
      for (let count = 0; step() !== null; count++) assert.ok(count < 20, 'planning converges')
    },
    reserve(node: NodeId, reserved: readonly ReservedPart[]) {
      const row = { type: 'stored', kind: 'reservation', name: node, reserved } as const
      world.ok({ type: 'object/Put', spec: row, checkIndex: null })
    },
    framework(id: string, role: string) {
      const row = { type: 'stored', kind: 'framework', name: `${id}/framework`, role } as const
      world.ok({ type: 'object/Put', spec: row, checkIndex: null })
    },
    seek(framework: string, role: string) {
      const own: OfferEvent[] = []
      events.set(framework, own)
      return book.seek(framework, { roles: [role], suppressed: [], listener: event => own.push(event) })
    },
    offersOf: (framework: string): readonly Offer[] =>
      events.get(framework)!.flatMap(event => (event.type === 'offers' ? event.offers : [])),
    run(name: string, cpuMillis: number, priority = 0) {
      const resources = { cpuMillis, memoryBytes: GIB / 8 }
      const workload = spec({ name, count: 1, ...(priority === 0 ? {} : { priority }) }, { resources })
      world.ok({ type: 'workload/Apply', spec: workload, checkIndex: null })
    },
    runningOf: (name: string): number => world.state.podsByWorkload.get(name)?.size ?? 0,
  }
}

test('workloads cannot use reserved resources, even while no framework is connected', () => {
  const { node, reserve, run, runningOf, wait, world } = startLeader('ash')
  const { cpuMillis } = node.capacity
  reserve(node.id, [{ role: 'db', cpuMillis: cpuMillis - 500, memoryBytes: GIB }])
  run('large', 1_000)
  run('small', 500)
  wait(10)
  assert.equal([runningOf('large'), runningOf('small')], [0, 1])
  assert.match(explain(world.state, 'ash', world.nowMs)!.sentences.join(' '), 'reserved for the role db')
  world.ok({ type: 'object/Remove', key: `reservation/${node.id}`, checkIndex: null })
  wait(10)
  assert.is(runningOf('large'), 1, 'the resources are unreserved again')
})

test('high-priority pods cannot use reserved resources, and preempt nothing in vain', () => {
  const { node, reserve, run, runningOf, wait } = startLeader('ash')
  const { cpuMillis } = node.capacity
  reserve(node.id, [{ role: 'db', cpuMillis: cpuMillis - 1_000, memoryBytes: GIB }])
  run('web', 500)
  wait(10)
  run('urgent', 1_500, 10)
  wait(10)
  assert.equal([runningOf('web'), runningOf('urgent')], [1, 0])
})

test('reserved resources are offered only to frameworks of the role', () => {
  const { node, reserve, seek, offersOf, wait } = startLeader('ash')
  const { cpuMillis, memoryBytes } = node.capacity
  const reserved = { cpuMillis: 1_000, memoryBytes: GIB }
  reserve(node.id, [{ role: 'db', ...reserved }])
  seek('other', 'web')
  wait(10)
  assert.equal(
    offersOf('other').map(({ resources }) => resources),
    [{ cpuMillis: cpuMillis - 1_000, memoryBytes: memoryBytes - GIB }],
  )
  seek('own', 'db')
  wait(10)
  const [offer, ...more] = offersOf('own')
  assert.equal([offer?.resources, offer?.reserved, more.length], [reserved, reserved, 0])
})

test('an offer contains both the reserved and the unreserved resources of its node', () => {
  const { node, reserve, seek, offersOf, wait } = startLeader('ash')
  const reserved = { cpuMillis: 1_000, memoryBytes: GIB }
  reserve(node.id, [{ role: 'db', ...reserved }])
  seek('own', 'db')
  wait(10)
  const [offer] = offersOf('own')
  assert.equal([offer?.resources, offer?.reserved], [node.capacity, reserved])
})

test('an offer is rescinded when the reservations of its node change', () => {
  const { node, reserve, seek, book, offersOf, wait } = startLeader('ash')
  seek('f1', 'web')
  wait(10)
  const [first] = offersOf('f1')
  reserve(node.id, [{ role: 'db', cpuMillis: 1_000, memoryBytes: GIB }])
  wait(10)
  assert.is(book.take('f1', [first!.id]), null)
  reserve(node.id, [{ role: 'web', cpuMillis: 1_000, memoryBytes: GIB }])
  wait(10)
  assert.equal(offersOf('f1').at(-1)?.reserved, { cpuMillis: 1_000, memoryBytes: GIB })
})

test('tasks use reserved resources first, even while their framework is disconnected', () => {
  const { node, reserve, framework, seek, offersOf, run, runningOf, wait } = startLeader('ash')
  framework('f1', 'db')
  const { cpuMillis, memoryBytes } = node.capacity
  reserve(node.id, [{ role: 'db', cpuMillis, memoryBytes }])
  run('f1/task', 500)
  wait(10)
  assert.is(runningOf('f1/task'), 1)
  seek('f1', 'db')
  wait(10)
  assert.is(offersOf('f1')[0]?.reserved?.cpuMillis, cpuMillis - 500)
})

test('a framework with several roles may use what is reserved for any', () => {
  const { node, reserve, run, runningOf, wait, world } = startLeader('ash')
  const row = { type: 'stored', kind: 'framework', name: 'f1/framework', role: 'web' } as const
  world.ok({ type: 'object/Put', spec: { ...row, roles: ['web', 'db'] }, checkIndex: null })
  reserve(node.id, [{ role: 'db', ...node.capacity }])
  run('f1/task', 500)
  run('other', 500)
  wait(10)
  assert.equal([runningOf('f1/task'), runningOf('other')], [1, 0])
  assert.is(unusedOn(world.state, node.id).cpuMillis, node.capacity.cpuMillis - 500)
})

test('a volume is offered again as soon as its task has terminated', () => {
  const { world, node, reserve, seek, offersOf, wait } = startLeader('ash')
  reserve(node.id, [{ role: 'db', cpuMillis: 0, memoryBytes: 0 }])
  const mounts = [{ path: '/data', source: { volume: 'data' } }]
  world.ok({ type: 'workload/Apply', spec: spec({ name: 'task', count: 1 }, { mounts }), checkIndex: null })
  wait(10)
  world.obey()
  seek('own', 'db')
  wait(10)
  const withReserved = () => offersOf('own').filter(({ reserved }) => reserved !== undefined).length
  assert.is(withReserved(), 1)
  wait(10)
  assert.is(withReserved(), 1, 'nothing has changed')
  world.ok({ type: 'workload/Stop', name: 'task' })
  wait(10)
  world.obey()
  wait(10)
  assert.is(withReserved(), 2)
})

test('the reservations of a node are deleted when it leaves', () => {
  const { node, reserve, world } = startLeader('ash', 'birch')
  reserve(node.id, [{ role: 'db', cpuMillis: 1_000, memoryBytes: GIB }])
  world.ok({ type: 'node/Leave', id: node.id })
  assert.not(world.state.objects.has(`reservation/${node.id}`))
})

test.run()
