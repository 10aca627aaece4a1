/** The ids and names of containers in Docker's API, and how containers are looked up. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { containersOf } from '../../../../node/dialects/docker/model/containers.ts'
import { findContainer } from '../../../../node/dialects/docker/model/find.ts'
import { restoreState, type State, snapshotOf } from '../../../../scheduler/index.ts'
import { container } from '../../scheduler/fixtures.ts'
import { DockerWorld, UNSCOPED } from './world.ts'

const namesIn = (state: State): readonly string[] =>
  [...state.pods.values()].flatMap(pod => containersOf(state, pod)).map(({ name }) => name)

const failureOf = (attempt: () => unknown): Failure => {
  try {
    attempt()
  } catch (thrown) {
    if (thrown instanceof Failure) return thrown
    throw thrown
  }
  throw new Error('nothing was thrown')
}

/** Returns a cluster whose workload `web` has two containers in each pod. */
const withSidecar = (count: number): DockerWorld => {
  const world = new DockerWorld()
  const containers = [container(), container({ name: 'log' })]
  world
    .init('ash')
    .apply({ count, pod: { labels: {}, containers } })
    .settle()
  return world
}

test('each container has a name, and a deterministic id of 64 hex digits', () => {
  const { state } = withSidecar(2)
  assert.equal(namesIn(state), ['web.1', 'web.1.log', 'web.2', 'web.2.log'])
  const idsIn = (one: State) =>
    [...one.pods.values()].flatMap(pod => containersOf(one, pod)).map(({ id }) => id)
  assert.equal(idsIn(restoreState(snapshotOf(state))), idsIn(state))
  assert.ok(
    idsIn(state).every(id => /^[0-9a-f]{64}$/.test(id)),
    "ids have Docker's format",
  )
  const short = new Set(idsIn(state).map(id => id.slice(0, 12)))
  assert.is(short.size, 4, 'the short ids are unique')
})

test("a container is found by name, id, id prefix and the engine's container id", () => {
  const { state } = withSidecar(2)
  for (const pod of state.pods.values())
    for (const one of containersOf(state, pod)) {
      const texts = [one.name, `/${one.name}`, `default/${one.name}`, one.id, one.id.slice(0, 12)]
      for (const text of texts)
        assert.is(findContainer(state, text, UNSCOPED).id, one.id, `${text} is ${one.name}`)
    }
  const world = new DockerWorld().init('ash').apply({ count: 1 })
  world.step()
  const engineId = 'f00d'.repeat(16)
  world.run(world.slot('web.1'), { runtimeId: engineId })
  assert.is(findContainer(world.state, engineId.slice(0, 12), UNSCOPED).name, 'web.1')
})

test('a workload name resolves to its only pod, and the error lists the pods if there are several', () => {
  const world = new DockerWorld().init('ash').apply({ count: 1 }).settle()
  assert.is(findContainer(world.state, 'web', UNSCOPED).name, 'web.1')
  world.ok({ type: 'workload/Scale', name: 'web', count: 2 }).settle()
  const { code, message, why } = failureOf(() => findContainer(world.state, 'web', UNSCOPED))
  assert.equal([code, message], ['E_NOT_FOUND', 'No such container: web'])
  assert.match(why ?? '', 'web.1, web.2')
})

test("unknown names and ambiguous id prefixes fail with Docker's messages", () => {
  const { state } = withSidecar(40)
  assert.is(failureOf(() => findContainer(state, 'nosuch', UNSCOPED)).message, 'No such container: nosuch')
  const digits = [...state.pods.keys()].map(id => id[0])
  const shared = digits.find((digit, position) => digits.indexOf(digit) !== position) ?? ''
  const { code, message } = failureOf(() => findContainer(state, shared, UNSCOPED))
  assert.equal([code, message], ['E_INVALID', `Multiple IDs found with provided prefix: ${shared}`])
})

test('a replaced pod keeps its id, and its replacement takes over its name', () => {
  const world = new DockerWorld().init('ash').apply({ count: 1 })
  world.step()
  const first = world.slot('web.1')
  world.run(first).end(world.slot('web.1'), 3).settle()
  const [old, successor] = namesIn(world.state)
  assert.equal([old, successor], [`web.1.${first.id.slice(0, 12)}`, 'web.1'])
  assert.is(findContainer(world.state, old ?? '', UNSCOPED).pod.id, first.id)
})

test('a namespaced caller finds its containers by unqualified name, and none of other namespaces', () => {
  const world = new DockerWorld()
    .init('ash')
    .apply({ count: 1 })
    .apply({ name: 'prod/web', count: 1 })
    .settle()
  const prod = { namespace: 'prod' }
  assert.is(findContainer(world.state, 'web.1', prod).name, 'prod/web.1')
  assert.is(findContainer(world.state, 'prod/web', prod).name, 'prod/web.1')
  const foreign = findContainer(world.state, 'web.1', UNSCOPED)
  for (const text of [foreign.id, 'default/web.1'])
    assert.is(failureOf(() => findContainer(world.state, text, prod)).code, 'E_NOT_FOUND')
})

test.run()
