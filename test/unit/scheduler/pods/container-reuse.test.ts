/** Pods that reuse the containers of their predecessor, as `docker start` and `docker restart` require. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type ContainerSpec,
  explain,
  type Pod,
  type PodNetwork,
  validateSpec,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { constraint, container, id, spec, World } from '../fixtures.ts'

const plain = (facts: Partial<WorkloadSpec> = {}, one: Partial<ContainerSpec> = {}): WorkloadSpec =>
  spec({
    name: 'db',
    count: 1,
    pod: { labels: {}, containers: [container(one)], keepContainers: true },
    restart: { policy: 'never', backoffMs: 100, backoffMsMax: 1_000, attemptsMax: null },
    ...facts,
  })

const apply = (world: World, workload: WorkloadSpec): World =>
  world.ok({ type: 'workload/Apply', spec: workload, checkIndex: null })

const last = (world: World): Pod => world.pods('db').at(-1)!
const nameOf = (world: World, pod: Pod): string => world.state.nodes.get(pod.node)!.name

/** Converges, and reports that the node has created and started the container. */
const run = (world: World): Pod => {
  world.settle()
  const one = { name: 'main', image: 'nginx', runtimeId: 'c1', state: 'running', exitCode: null } as const
  world.report(last(world), { containers: [one] })
  return last(world)
}

const start = (facts: Partial<WorkloadSpec> = {}, one: Partial<ContainerSpec> = {}): World =>
  apply(new World().init('ash', 'birch', 'cedar'), plain(facts, one))

const restartAndRun = (world: World): Pod => {
  world.ok({ type: 'workload/Restart', name: 'db' })
  return run(world)
}

test('each start after an exit reuses the containers of the first pod, on its node', () => {
  const world = start()
  const first = run(world)
  for (let round = 0; round < 8; round++) {
    world.report(last(world), { state: round % 2 === 0 ? 'failed' : 'succeeded' })
    assert.is(world.settle().live('db').length, 0, 'the container does not restart automatically')
    const next = restartAndRun(world)
    assert.is(next.resumes, first.id)
    assert.is(next.node, first.node)
  }
  assert.is(last(world).decision.strategy, 'kept containers')
  const sentences = explain(world.state, 'db.1', world.nowMs)!.sentences
  const name = nameOf(world, first)
  assert.ok(
    sentences.includes(`It reuses the containers of an earlier pod, which are on ${name}.`),
    String(sentences),
  )
})

test('containers are reused after a stop, a restart and a rename', () => {
  const world = start()
  const first = run(world)
  world.ok({ type: 'workload/Stop', name: 'db' }).settle()
  assert.is(restartAndRun(world).resumes, first.id)
  assert.is(restartAndRun(world).resumes, first.id)
  world.ok({ type: 'workload/Stop', name: 'db' }).settle()
  world.ok({ type: 'workload/Rename', name: 'db', to: 'old' }).ok({ type: 'workload/Restart', name: 'old' })
  world.settle()
  assert.equal(
    world.live().map(({ workload, resumes, node }) => [workload, resumes, node]),
    [['old', first.id, first.node]],
  )
})

test('each start reuses the previous host ports that are still free', () => {
  const port = (name: string) => ({ name, container: 80, host: null, protocol: 'tcp' }) as const
  const world = start({}, { ports: [port('http'), port('admin')] })
  const hosts = (pod: Pod): readonly number[] => pod.ports.map(({ host }) => host)
  const first = run(world)
  assert.equal(hosts(restartAndRun(world)), hosts(first), 'after a restart')
  world.ok({ type: 'workload/Stop', name: 'db' }).settle()
  const [, admin] = hosts(first)
  const constraints = [constraint('node.name', '==', nameOf(world, first))]
  const ports = [{ ...port('http'), host: admin! }]
  apply(
    world,
    spec({
      name: 'web',
      count: 1,
      place: { ...spec().place, constraints },
      pod: { labels: {}, containers: [container({ ports })] },
    }),
  )
  world.settle()
  const [http, other] = hosts(restartAndRun(world))
  assert.is(http, first.ports[0]!.host)
  assert.not([http, admin].includes(other!), 'another workload has the second one now')
})

test('a restart never runs two pods at a time', () => {
  const world = start()
  run(world)
  world.ok({ type: 'workload/Restart', name: 'db' })
  for (let round = 0; round < 10; round++) {
    world.step()
    assert.ok(world.live('db').length <= 1, 'the old pod terminates first')
    world.obey()
  }
  assert.is(world.running('db')[0]?.generation, 2)
})

test('a pod of a dead node is rescheduled with new containers, and an event reports the lost files', () => {
  const world = start()
  const first = run(world)
  const name = nameOf(world, first)
  const second = run(world.verdict(name, 'dead'))
  assert.is.not(second.node, first.node)
  assert.is(second.resumes, undefined)
  const event = world.events.findLast(({ verb }) => verb === 'assigned')
  assert.is(
    event?.text,
    `to ${nameOf(world, second)} (replace dead node ${name}; the files in its containers are lost)`,
  )
  world.verdict(name, 'alive').settle()
  assert.is(restartAndRun(world).resumes, second.id, 'the containers of the lost pod are not used again')
})

test('a stopped pod of a dead node is also rescheduled', () => {
  const world = start()
  const first = run(world)
  world.ok({ type: 'workload/Stop', name: 'db' }).settle().verdict(nameOf(world, first), 'dead')
  const second = restartAndRun(world)
  assert.is.not(second.node, first.node)
  assert.match(second.decision.cause, /the files in its containers are lost$/)
})

test('a template change creates new containers, and a change of count, labels or networks reuses them', () => {
  const world = start()
  const first = run(world)
  apply(world, plain({ count: 2 }))
  world.settle()
  apply(world, plain({ count: 1, labels: { team: 'a' }, networks: [{ name: 'back', aliases: [] }] }))
  assert.is(world.settle().live('db')[0]?.id, first.id, 'the pod keeps running')
  assert.is(restartAndRun(world).resumes, first.id)
  apply(world, plain({}, { image: 'nginx:2' }))
  const changed = run(world)
  assert.is(changed.resumes, undefined)
  assert.is(restartAndRun(world).resumes, changed.id)
})

test('a second slot reuses its own containers', () => {
  const world = start()
  const first = run(world)
  world.ok({ type: 'workload/Scale', name: 'db', count: 2 }).settle()
  const second = world.slot('db.2')
  assert.is.not(second.node, first.node)
  world.ok({ type: 'workload/Restart', name: 'db' }).settle()
  assert.equal(
    world.running('db').map(({ slot, resumes }) => [slot, resumes]),
    [
      [1, first.id],
      [2, second.id],
    ],
  )
})

test('containers that failed repeatedly still restart, without a rollback', () => {
  const world = start()
  const first = run(world)
  for (let round = 0; round < 5; round++) {
    world.ok({ type: 'workload/Restart', name: 'db' })
    world.settle(() => 'failed')
    assert.is(last(world).generation, round + 2)
  }
  assert.is(restartAndRun(world).resumes, first.id)
  assert.is(last(world).state, 'running')
})

test('a retained container waits while its node is full, and the reason names the node', () => {
  const half = { resources: { cpuMillis: 3_000, memoryBytes: 0 } }
  const world = start({}, half)
  const first = run(world)
  const name = nameOf(world, first)
  world.ok({ type: 'workload/Stop', name: 'db' }).settle()
  const here = { strategy: 'spread', constraints: [constraint('node.name', '==', name)] } as const
  world.apply({ name: 'big', count: 1, place: { ...here, spread: [], maxPerNode: null } }, half).settle()
  world.ok({ type: 'workload/Restart', name: 'db' }).settle()
  assert.is(
    world.state.workloads.get('db')?.pending[0]?.reason,
    `its containers are on node ${name}, which does not fit: it has 1 of 3 CPU free`,
  )
  world.ok({ type: 'workload/Remove', name: 'big' })
  assert.is(run(world).resumes, first.id)
})

test("a cordon and an automatic drain leave containers in place, and an operator's drain moves them", () => {
  const world = start()
  const first = run(world)
  world.ok({ type: 'node/Set', id: first.node, cordoned: true })
  assert.is(restartAndRun(world).resumes, first.id)
  world.ok({ type: 'node/Drain', id: first.node, ailing: 'its clock is wrong' }).settle()
  assert.is(last(world).node, first.node)
  world.ok({ type: 'node/Drain', id: first.node }).settle()
  assert.is.not(last(world).node, first.node)
  assert.is(last(world).decision.cause, `drain ${nameOf(world, first)}; the files in its containers are lost`)
})

test('retained containers are never rebalanced', () => {
  const world = new World().init('ash')
  for (const name of ['a', 'b', 'c', 'd']) apply(world, plain({ name }))
  world.settle().join('birch')
  for (let minute = 0; minute < 20; minute++) {
    world.wait(60_000)
    world.settle()
  }
  assert.equal(
    world.live().map(({ node }) => node),
    Array(4).fill(id('ash')),
  )
})

test('keepContainers is rejected with start-first or a batch, and networks are validated', () => {
  const problems = (facts: Partial<WorkloadSpec>) =>
    validateSpec(plain(facts)).map(({ path, message }) => `${path}: ${message}`)
  assert.equal(problems({}), [])
  assert.equal(problems({ update: { parallelism: 1, order: 'start-first' } }), [
    'pod.keepContainers: cannot be combined with start-first, surge or blueGreen: the old pod stops first',
  ])
  assert.equal(problems({ kind: 'batch' }), [
    'pod.keepContainers: is only for services, not for a batch workload',
  ])
  const network = (name: string, ...aliases: string[]): PodNetwork => ({ name, aliases })
  assert.equal(problems({ networks: [network('front', 'web'), network('back')] }), [])
  assert.equal(problems({ networks: [network('front', 'a b'), network('front')] }), [
    'networks[0].aliases: "a b" is not a valid host name',
    'networks[1].name: front is named twice',
  ])
})

test.run()
