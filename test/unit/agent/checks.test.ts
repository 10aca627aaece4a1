/** Startup, readiness and liveness checks, lifecycle hooks, and the active deadline of a pod. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Prober } from '../../../node/agent/prober/prober.ts'
import { steadyBehavior } from '../../../node/runtime/fake/host.ts'
import { type ContainerSpec, type HealthCheck, isReady } from '../../../scheduler/index.ts'
import { AgentWorld, containerSpec, workloadSpec } from '../../harness/agent-world.ts'

const httpPort = { name: 'http', container: 80, host: null, protocol: 'tcp' } as const

/** An HTTP check. Its path identifies it, so that a test can set the result of each check. */
const check = (path: string, over: Partial<HealthCheck> = {}): HealthCheck =>
  ({
    type: 'http',
    port: 'http',
    path,
    intervalMs: 1_000,
    timeoutMs: 500,
    startPeriodMs: 0,
    threshold: 2,
    ...over,
  }) as HealthCheck

/** A world in which `passes` decides the results of checks and hooks, and `calls` records them. */
const worldWith = (
  containers: readonly ContainerSpec[],
  passes: (path: string) => boolean = () => true,
  over: Parameters<typeof workloadSpec>[0] = {},
  pod = {},
) => {
  const world = new AgentWorld(() => ({ ...steadyBehavior, stopMs: 100 }))
  const spec = workloadSpec({ ...over, pod: { labels: {}, containers, ...pod } })
  world.must({ type: 'workload/Apply', spec, checkIndex: null })
  const calls: string[] = []
  const prober: Prober = {
    async probe(probed) {
      const path = probed.type === 'http' ? probed.path : ''
      calls.push(`check ${path}`)
      return { ok: passes(path), text: `GET ${path}: ${passes(path) ? 'fine' : 'status 503'}` }
    },
    async runHook(hook) {
      const name = 'command' in hook ? hook.command.join(' ') : hook.path
      const [container] = world.host.containers()
      calls.push(`hook ${name} while ${container?.state.state}`)
      return { ok: passes(name), text: `${name}: exit code ${passes(name) ? 0 : 1}` }
    },
  }
  world.boot(undefined, prober)
  return { world, calls }
}

const withPort = (over: Partial<ContainerSpec>): ContainerSpec =>
  containerSpec({ ports: [httpPort], ...over })

test('a container with several liveness checks is healthy when all pass, and is restarted when one fails', async () => {
  let passes = false
  const second = check('/second', { startPeriodMs: 5_000 })
  const spec = withPort({ health: check('/first'), extraHealth: { second } })
  const { world } = worldWith([spec], path => path === '/first' || passes)
  const id = world.assign('web')
  await world.run(2_000)
  assert.is(world.pod(id).health, 'starting')
  passes = true
  await world.run(1_500)
  assert.equal([world.pod(id).health, world.pod(id).restarts], ['healthy', 0])
  passes = false
  await world.run(5_000)
  assert.is(world.pod(id).restarts, 1)
})

test('a pod that is not ready gets no traffic and is not restarted for it', async () => {
  let passes = true
  const spec = withPort({ health: check('/live'), readiness: check('/ready') })
  const { world } = worldWith([spec], path => path === '/live' || passes)
  const id = world.assign('web')
  await world.run(500)
  assert.ok(isReady(world.pod(id)))
  passes = false
  await world.run(4_000)
  const pod = world.pod(id)
  assert.is(pod.health, 'healthy')
  assert.is(pod.containers[0]?.ready, false)
  assert.not(isReady(pod))
  assert.is(pod.reason, 'not ready: GET /ready: status 503 (2 times)')
  const trouble = { type: 'readiness', text: 'GET /ready: status 503 (2 times)' }
  assert.equal(pod.containers[0]?.trouble, trouble)
  await world.run(20_000)
  assert.match(world.pod(id).reason ?? '', /^not ready/, 'the reason stays while the check fails')
  passes = true
  await world.run(1_500)
  assert.ok(isReady(world.pod(id)))
  assert.is(world.pod(id).reason, null)
  assert.is(world.pod(id).restarts, 0)
})

test('a pod with only a readiness check is "starting" until it is first ready', async () => {
  let passes = false
  const { world } = worldWith([withPort({ readiness: check('/ready') })], () => passes)
  const id = world.assign('web')
  await world.run(3_000)
  assert.is(world.pod(id).health, 'starting')
  assert.is(world.pod(id).containers[0]?.ready, false)
  passes = true
  await world.run(1_500)
  assert.is(world.pod(id).health, 'healthy')
  passes = false
  await world.run(3_000)
  assert.is(world.pod(id).health, 'healthy')
  assert.not(isReady(world.pod(id)))
  assert.is(world.pod(id).restarts, 0)
})

test('a startup check delays the other checks, and the containers that start after a sidecar', async () => {
  let isUp = false
  const sidecar = withPort({
    name: 'proxy',
    role: 'sidecar',
    startup: check('/up', { threshold: 50 }),
    health: check('/live'),
  })
  const { world, calls } = worldWith(
    [sidecar, containerSpec({ name: 'web' })],
    path => path === '/live' || isUp,
  )
  const id = world.assign('web')
  await world.run(2_000)
  assert.equal([...new Set(calls)], ['check /up'])
  assert.equal(world.containers(), ['web.1/proxy running'])
  assert.match(world.pod(id).reason ?? '', /^proxy: not started yet: GET \/up/)
  isUp = true
  await world.run(1_500)
  assert.equal(world.containers(), ['web.1/proxy running', 'web.1/web running'])
  assert.is(world.pod(id).health, 'healthy')
  const probeCount = calls.filter(act => act === 'check /up').length
  await world.run(3_000)
  assert.is(
    calls.filter(act => act === 'check /up').length,
    probeCount,
    'the startup check does not run again',
  )
})

test('a startup check that never passes restarts the container, and the reason says so', async () => {
  const { world } = worldWith([withPort({ startup: check('/up') })], () => false)
  const id = world.assign('web')
  await world.run(5_000)
  assert.match(world.pod(id).reason ?? '', /startup check failed: GET \/up: status 503 \(2 times\)/)
  assert.ok(world.pod(id).restarts > 0)
})

test('a check with onFailure: report restarts nothing', async () => {
  const { world } = worldWith([withPort({ health: check('/live', { onFailure: 'report' }) })], () => false)
  const id = world.assign('web')
  await world.run(10_000)
  assert.is(world.pod(id).health, 'unhealthy')
  assert.match(world.pod(id).reason ?? '', /^health check failed/)
  assert.is(world.pod(id).restarts, 0)
})

test('a check starts after its initial delay, and passes after successThreshold successes', async () => {
  const over = { initialDelayMs: 2_000, successThreshold: 3 }
  const { world, calls } = worldWith([withPort({ health: check('/live', over) })])
  const id = world.assign('web')
  await world.run(1_900)
  assert.equal(calls, [])
  await world.run(1_500)
  assert.is(world.pod(id).health, 'starting')
  await world.run(1_500)
  assert.is(world.pod(id).health, 'healthy')
})

test('a check that does not delay readiness only restarts its container', async () => {
  const live = check('/live', { initialDelayMs: 5_000, delaysReadiness: false })
  for (const [name, more, readyAfterMs] of [
    ['alone', {}, 500],
    ['with a readiness check', { readiness: check('/ready', { initialDelayMs: 2_000 }) }, 2_500],
    ['with a startup check', { startup: check('/up', { initialDelayMs: 2_000 }) }, 2_500],
    ['with all', { startup: check('/up'), readiness: check('/ready', { initialDelayMs: 3_000 }) }, 3_500],
  ] as const) {
    const { world, calls } = worldWith([withPort({ health: live, ...more })], path => path !== '/live')
    const id = world.assign('web')
    if (readyAfterMs > 500) {
      await world.run(readyAfterMs - 700)
      assert.not(isReady(world.pod(id)), `${name}: not yet`)
      await world.run(700)
    } else await world.run(readyAfterMs)
    assert.ok(isReady(world.pod(id)), `${name}: ready`)
    assert.not.ok(calls.includes('check /live'), `${name}: not probed yet`)
    await world.run(5_300 - readyAfterMs)
    assert.ok(calls.includes('check /live'), `${name}: its delay counts from the start of the container`)
    assert.ok(isReady(world.pod(id)), `${name}: one failure is below the threshold`)
    await world.run(2_000)
    assert.ok(world.pod(id).restarts > 0, `${name}: restarted`)
  }
})

test('readiness is tracked per container', async () => {
  const slow = withPort({ name: 'slow', readiness: check('/ready') })
  const { world } = worldWith([slow, containerSpec({ name: 'quick' })], () => false)
  const id = world.assign('web')
  await world.run(1_000)
  assert.not(isReady(world.pod(id)))
  assert.equal(
    world.pod(id).containers.map(({ name, ready }) => [name, ready]),
    [
      ['slow', false],
      ['quick', true],
    ],
  )
})

test('the postStart hook runs in the container, and its failure causes a restart', async () => {
  let passes = false
  const hooks = { postStart: { command: ['warm', 'up'] } }
  const { world, calls } = worldWith([containerSpec({ hooks })], () => passes)
  const id = world.assign('web')
  await world.run(500)
  assert.equal(calls, ['hook warm up while running'])
  assert.match(world.pod(id).reason ?? '', /postStart hook failed: warm up: exit code 1; retrying after 1 s/)
  passes = true
  await world.run(2_000)
  assert.is(world.pod(id).state, 'running')
  assert.is(world.pod(id).health, 'none')
  assert.is(world.pod(id).restarts, 1)
  world.kill()
  world.boot()
  await world.run(500)
  assert.is(calls.length, 2, 'the hook does not run again for an adopted container')
})

test('the preStop hook runs within the grace period, before the stop signal', async () => {
  const hooks = { preStop: { sleepMs: 3_000 } }
  const { world } = worldWith([containerSpec({ hooks })], undefined, {}, { stopGraceMs: 5_000 })
  const id = world.assign('web')
  await world.run(500)
  world.stopPod(id)
  await world.run(2_900)
  assert.equal(world.containers(), ['web.1/main running'])
  await world.run(400)
  assert.equal(world.containers(), [])
  const next = world.assign('web', 2)
  await world.run(500)
  world.must({ type: 'pod/Remove', id: next, stopGraceMs: 1_000 })
  await world.run(950)
  assert.equal(world.containers(), ['web.2/main running'])
  await world.run(400)
  assert.equal(world.containers(), [], 'the grace period limits the hook')
})

test('a stop does not wait for the preStop hook of a container that has exited', async () => {
  const hooks = { preStop: { sleepMs: 60_000 } }
  const { world } = worldWith([containerSpec({ hooks })], undefined, {}, { stopGraceMs: 90_000 })
  const id = world.assign('web')
  await world.run(500)
  world.stopPod(id)
  await world.run(500)
  world.host.kill(world.host.containers()[0]!.state.key, 0)
  await world.run(500)
  assert.is(world.pod(id).state, 'stopped')
})

test('a pod that exceeds its active deadline fails, even across a node restart', async () => {
  const { world } = worldWith([containerSpec()], undefined, { kind: 'batch' }, { activeDeadlineMs: 3_000 })
  const id = world.assign('web')
  await world.run(2_000)
  world.kill()
  world.boot()
  await world.run(800)
  assert.is(world.pod(id).state, 'running')
  await world.run(500)
  assert.is(world.pod(id).state, 'failed')
  assert.is(world.pod(id).reason, 'exceeded its deadline of 3 s')
  assert.equal(world.containers(), ['web.1/main exited'])
})

test.run()
