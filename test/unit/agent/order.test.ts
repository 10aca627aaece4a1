/** The order in which a pod's containers start and stop, and how the restart of one affects the others. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { restoreOutcome } from '../../../node/agent/pod/pod-order.ts'
import { type BehaviorOf, steadyBehavior } from '../../../node/runtime/fake/host.ts'
import type { Runtime } from '../../../node/runtime/runtime.ts'
import type { ContainerSpec } from '../../../scheduler/index.ts'
import { AgentWorld, containerSpec, workloadSpec } from '../../harness/agent-world.ts'

const named = (name: string, role?: 'init' | 'sidecar'): ContainerSpec =>
  containerSpec({ name, ...(role === undefined ? {} : { role }) })

const worldWith = (
  containers: readonly ContainerSpec[],
  behaviorOf: BehaviorOf = () => steadyBehavior,
  over: Parameters<typeof workloadSpec>[0] = {},
) => {
  const world = new AgentWorld(behaviorOf)
  const spec = workloadSpec({ ...over, pod: { labels: {}, containers } })
  world.must({ type: 'workload/Apply', spec, checkIndex: null })
  return world
}

/** Init containers exit with this code, and the other containers keep running. */
const initsEnd =
  (codeOf: (startCount: number) => number = () => 0): BehaviorOf =>
  (run, startCount) =>
    run.spec.role === 'init'
      ? { ...steadyBehavior, exit: { afterMs: 200, code: codeOf(startCount), outOfMemory: false } }
      : steadyBehavior

const stateOf = (world: AgentWorld, name: string) =>
  world.host.containers().find(({ state }) => state.key.container === name)?.state

const runIds = (world: AgentWorld) =>
  Object.fromEntries(world.host.containers().map(({ state }) => [state.key.container, state.runtimeId]))

const kill = (world: AgentWorld, name: string, code = 1): void =>
  world.host.kill(stateOf(world, name)!.key, code)

const batch = {
  kind: 'batch',
  restart: { policy: 'on-failure', backoffMs: 100, backoffMsMax: 1_000, attemptsMax: 1 },
} as const

test('init containers complete in order, then a sidecar starts, then the main containers together', async () => {
  const containers = [
    named('web'),
    named('fetch', 'init'),
    named('migrate', 'init'),
    named('proxy', 'sidecar'),
    named('worker'),
  ]
  const world = worldWith(containers, initsEnd())
  world.boot()
  const id = world.assign('web')
  await world.run(150)
  assert.equal(world.containers(), ['web.1/fetch running'])
  assert.is(world.pod(id).state, 'starting')
  await world.run(250)
  assert.equal(world.containers(), ['web.1/fetch exited', 'web.1/migrate running'])
  await world.run(300)
  assert.equal(world.containers(), [
    'web.1/fetch exited',
    'web.1/migrate exited',
    'web.1/proxy running',
    'web.1/web running',
    'web.1/worker running',
  ])
  const started = (name: string) => stateOf(world, name)!.startedAtMs
  assert.ok(started('proxy') < started('web'), 'the sidecar is up before the others start')
  assert.is(started('web'), started('worker'), 'the others start together')
  assert.is(world.pod(id).state, 'running')
  assert.is(world.pod(id).health, 'none')
  assert.is(world.pod(id).restarts, 0)
})

test('a failed init container is retried, and nothing else starts before it succeeds', async () => {
  const containers = [named('migrate', 'init'), named('web')]
  const world = worldWith(
    containers,
    initsEnd(count => (count < 2 ? 4 : 0)),
  )
  world.boot()
  const id = world.assign('web')
  await world.run(600)
  assert.equal(world.containers(), ['web.1/migrate exited'])
  assert.is(world.pod(id).reason, 'migrate: exited with code 4; retrying after 1 s')
  assert.is(world.pod(id).failures, 1)
  await world.run(4_000)
  assert.equal(world.containers(), ['web.1/migrate exited', 'web.1/web running'])
  assert.is(world.pod(id).containers[0]?.restarts, 2)
  assert.is(world.pod(id).containers[1]?.restarts, undefined)
  assert.is(world.pod(id).failures, undefined, 'failures are reset once the init container has succeeded')
})

test('an init container without attempts left fails the pod, and the reason names it', async () => {
  const containers = [named('migrate', 'init'), named('web')]
  const world = worldWith(
    containers,
    initsEnd(() => 4),
    batch,
  )
  world.boot()
  const id = world.assign('web')
  await world.run(2_000)
  assert.is(world.pod(id).state, 'failed')
  assert.is(world.pod(id).reason, 'migrate: exited with code 4')
  assert.equal(world.containers(), ['web.1/migrate exited'])
})

test('a container restarts independently of the others, and has its own restart count', async () => {
  const world = worldWith([named('web'), named('worker'), named('proxy', 'sidecar')])
  world.boot()
  const id = world.assign('web')
  await world.run(500)
  const before = runIds(world)
  kill(world, 'web')
  await world.run(2_000)
  kill(world, 'web')
  await world.run(3_000)
  kill(world, 'proxy')
  await world.run(2_000)
  const after = runIds(world)
  assert.is(after.worker, before.worker)
  assert.is.not(after.web, before.web)
  assert.is.not(after.proxy, before.proxy)
  assert.equal(
    world.pod(id).containers.map(({ name, restarts }) => [name, restarts]),
    [
      ['web', 2],
      ['worker', undefined],
      ['proxy', 1],
    ],
  )
  assert.is(world.pod(id).restarts, 3)
  world.kill()
  world.boot()
  await world.run(500)
  assert.is(world.pod(id).restarts, 3, 'the count survives a node restart')
  assert.equal(runIds(world), after)
})

test('main containers stop first, then the sidecars in reverse order', async () => {
  const containers = [named('first', 'sidecar'), named('second', 'sidecar'), named('web'), named('worker')]
  const world = worldWith(containers, () => ({ ...steadyBehavior, stopMs: 100 }))
  world.boot()
  const id = world.assign('web')
  await world.run(800)
  assert.is(world.containers().length, 4)
  assert.is(world.host.sandboxes().length, 1)
  world.stopPod(id)
  await world.run(60)
  assert.is(world.containers().length, 4)
  await world.run(100)
  assert.equal(world.containers(), ['web.1/first running', 'web.1/second running'])
  await world.run(100)
  assert.equal(world.containers(), ['web.1/first running'])
  await world.run(200)
  assert.equal(world.containers(), [])
  assert.is(world.pod(id).state, 'stopped')
  assert.equal(world.host.sandboxes(), [], 'the sandbox is removed with the containers')
})

test('a sidecar runs until the batch completes, and does not block the completion', async () => {
  const behaviorOf: BehaviorOf = run =>
    run.spec.role === 'sidecar'
      ? steadyBehavior
      : { ...steadyBehavior, exit: { afterMs: 2_000, code: 0, outOfMemory: false } }
  const world = worldWith([named('proxy', 'sidecar'), named('job')], behaviorOf, batch)
  world.boot()
  const id = world.assign('web')
  await world.run(500)
  kill(world, 'proxy', 0)
  await world.run(500)
  assert.equal(world.containers(), ['web.1/job running', 'web.1/proxy running'])
  await world.run(1_500)
  assert.is(world.pod(id).state, 'succeeded')
  assert.equal(world.containers(), ['web.1/job exited', 'web.1/proxy exited'], 'their logs are kept')
  assert.equal(world.host.sandboxes(), [], 'a terminated pod holds no port')
  world.must({ type: 'workload/Remove', name: 'web' })
  await world.run(500)
  assert.equal(world.containers(), [])
})

test('a pod terminates only after its sandbox is released, and keeps the reason of its failure', async () => {
  const behaviorOf: BehaviorOf = () => ({
    ...steadyBehavior,
    exit: { afterMs: 300, code: 3, outOfMemory: false },
  })
  const world = worldWith([named('job')], behaviorOf, {
    kind: 'batch',
    restart: { policy: 'never', backoffMs: 100, backoffMsMax: 1_000, attemptsMax: null },
  })
  let failures = 2
  world.boot(runtime => ({
    ...runtime,
    async closePod(key) {
      if (failures-- > 0) throw new Error('the engine is busy')
      await runtime.closePod(key)
    },
  }))
  const id = world.assign('web')
  await world.run(500)
  assert.is(world.pod(id).state, 'stopping')
  assert.is(world.pod(id).reason, 'the engine is busy')
  await world.run(2_000)
  assert.is(world.pod(id).state, 'failed')
  assert.is(world.pod(id).reason, 'exited with code 3')
  assert.equal(world.host.sandboxes(), [])
})

test('init containers run again only if no container of the pod is still running', async () => {
  const world = worldWith([named('migrate', 'init'), named('web')], initsEnd())
  world.boot()
  world.assign('web')
  await world.run(1_000)
  const before = runIds(world)
  world.kill()
  world.boot()
  await world.run(1_000)
  assert.equal(runIds(world), before)
  world.kill()
  world.host.forget(stateOf(world, 'migrate')!.key)
  world.boot()
  await world.run(1_000)
  assert.equal(world.containers(), ['web.1/web running'], 'a removed init container does not run again')
  assert.is(stateOf(world, 'web')?.runtimeId, before.web)
  world.kill()
  kill(world, 'web')
  world.boot()
  await world.run(200)
  assert.equal(world.containers(), ['web.1/migrate running', 'web.1/web exited'])
  await world.run(3_000)
  assert.equal(world.containers(), ['web.1/migrate exited', 'web.1/web running'])
})

test('a pod that was terminating when the daemon was killed reaches the same final state', async () => {
  for (const [code, state, restarts] of [
    [0, 'succeeded', 0],
    [3, 'failed', 1],
  ] as const) {
    const exit = { afterMs: 100, code, outOfMemory: false }
    const behaviorOf: BehaviorOf = ({ spec }) =>
      spec.role === 'sidecar' ? { ...steadyBehavior, stopMs: 600 } : { ...steadyBehavior, exit }
    const world = worldWith([named('proxy', 'sidecar'), named('job')], behaviorOf, batch)
    world.boot()
    const id = world.assign('web')
    while (world.pod(id).state !== 'stopping') await world.run(10)
    const { reason } = world.pod(id)
    world.kill()
    await world.run(1_000)
    world.boot()
    await world.run(3_000)
    assert.is(world.pod(id).state, state)
    assert.is(world.pod(id).reason, reason)
    const job = world.pod(id).containers.find(({ name }) => name === 'job')
    assert.equal([job?.exitCode, job?.restarts ?? 0], [code, restarts])
    assert.equal(world.containers(), ['web.1/job exited', 'web.1/proxy exited'])
  }
})

test('a pod past its deadline has failed, whatever the exit codes of its containers', () => {
  const { pod, restart } = workloadSpec({ pod: { labels: {}, containers: [named('job')] } })
  const containers = [{ name: 'job', image: null, runtimeId: 'a', state: 'exited', exitCode: 0 }]
  const row = { state: 'stopping', createdAtMs: 0, stateChangedAtMs: 900, reason: 'why', containers } as never
  const endOf = (activeDeadlineMs: number) =>
    restoreOutcome(row, { generation: 1, restart, pod: { ...pod, activeDeadlineMs } }, true)
  assert.equal(endOf(1_000), { end: 'succeeded', reason: null })
  assert.equal(endOf(900), { end: 'failed', reason: 'why' })
})

test('init containers run again if all containers exited during an engine outage', async () => {
  const world = worldWith([named('migrate', 'init'), named('web'), named('worker')], initsEnd())
  world.boot()
  const id = world.assign('web')
  await world.run(1_000)
  const before = runIds(world)
  const outage = async (...ended: readonly string[]) => {
    world.host.setAvailable(false)
    for (const name of ended) kill(world, name)
    await world.run(500)
    world.host.setAvailable(true)
    await world.run(4_000)
    assert.equal(world.containers(), ['web.1/migrate exited', 'web.1/web running', 'web.1/worker running'])
  }
  await outage('web')
  assert.is(runIds(world).migrate, before.migrate, 'another container was still running')
  await outage('web', 'worker')
  assert.is.not(runIds(world).migrate, before.migrate)
  assert.is(world.pod(id).state, 'running')
  assert.is(world.pod(id).id, id)
})

test('the sandbox of a pod that was lost while its node was down is removed', async () => {
  const world = worldWith([named('web')])
  world.boot()
  const id = world.assign('web')
  await world.run(500)
  world.kill()
  await world.run(10)
  const { key } = stateOf(world, 'web')!
  world.host.kill(key, 1)
  world.host.forget(key)
  world.must({ type: 'node/Verdict', id: world.pod(id).node, state: 'dead', reason: 'silent' })
  world.must({
    type: 'plan/Apply',
    plan: { basedOnIndex: world.log.state().index, changes: [{ type: 'lose', pod: id, reason: 'dead' }] },
  })
  assert.is(world.host.sandboxes().length, 1)
  world.boot()
  await world.run(500)
  assert.equal(world.host.sandboxes(), [])
})

/** Starts pods as versions before sandboxes did: the first container owns the network. */
const withoutSandboxes = (runtime: Runtime): Runtime => ({
  ...runtime,
  start: ({ pod: { sandbox: _sandbox, ...pod }, ...run }) => runtime.start({ ...run, pod }),
})

test('in a pod without a sandbox, the other containers restart with the first one', async () => {
  const world = worldWith([named('web'), named('side')])
  world.boot(withoutSandboxes)
  world.assign('web')
  await world.run(500)
  for (let upgrades = 0; upgrades < 2; upgrades++) {
    world.kill()
    world.boot()
    await world.run(500)
    const before = runIds(world)
    kill(world, 'side')
    await world.run(3_000)
    assert.is(stateOf(world, 'web')?.runtimeId, before.web)
    kill(world, 'web')
    await world.run(4_000)
    assert.equal(world.containers(), ['web.1/side running', 'web.1/web running'])
    assert.is.not(stateOf(world, 'side')?.runtimeId, before.side)
  }
  assert.equal(world.host.sandboxes(), [])
})

test.run()
