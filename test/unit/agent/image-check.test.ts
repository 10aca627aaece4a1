/** The HEALTHCHECK of an image: for which workloads it runs, with which timings, and what a failure does. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { steadyBehavior } from '../../../node/runtime/fake/host.ts'
import type { ImageFacts } from '../../../node/runtime/runtime.ts'
import { type HealthCheck, isReady, type WorkloadSpec } from '../../../scheduler/index.ts'
import { AgentWorld, containerSpec, workloadSpec } from '../../harness/agent-world.ts'

const ENABLED = { 'tutti.healthcheck': 'image' }
const CHECKED: ImageFacts = { health: { command: ['check'], intervalMs: 200, threshold: 2 } }
const POD = { labels: {}, containers: [containerSpec({ image: 'app' })] }

type Written = Partial<WorkloadSpec> & { readonly documents?: Readonly<Record<string, unknown>> }

const swarm = (Healthcheck?: object): Written => ({
  documents: { swarm: { TaskTemplate: { ContainerSpec: { Healthcheck } } } },
})

const started = (written: Written, image = CHECKED) => {
  const world = new AgentWorld(() => ({ ...steadyBehavior, image }))
  const probes: HealthCheck[] = []
  const result = { ok: false, text: 'check: exit code 1' }
  const write = ({ documents = {}, ...over }: Written): void => {
    const apply = {
      type: 'workload/Apply',
      spec: workloadSpec({ pod: POD, ...over }),
      checkIndex: null,
    } as const
    world.must(apply)
    for (const [dialect, document] of Object.entries(documents))
      world.must({ ...apply, manifest: { dialect, text: JSON.stringify(document) } })
  }
  const boot = (): void =>
    world.boot(undefined, {
      async probe(check) {
        probes.push(check)
        return { ...result }
      },
      runHook: async () => result,
    })
  write(written)
  boot()
  const id = world.assign('web')
  return { world, probes, result, write, boot, pod: () => world.pod(id) }
}

test('the pod is ready only while the check passes, and a failure restarts nothing', async () => {
  const { world, result, pod } = started({ labels: ENABLED })
  await world.run(300)
  assert.equal([pod().state, pod().health, isReady(pod())], ['running', 'starting', false])
  result.ok = true
  await world.run(300)
  assert.ok(isReady(pod()), 'the check has passed')
  result.ok = false
  await world.run(700)
  assert.equal([pod().health, pod().restarts], ['unhealthy', 0])
  assert.match(pod().reason ?? '', 'health check failed: check: exit code 1')
})

test("each timing comes from the workload, else from the image, else from Docker's defaults", async () => {
  const labels = { ...ENABLED, 'tutti.healthcheck.timeout': '1m30s', 'tutti.healthcheck.retries': '0' }
  const { world, probes } = started(
    { labels },
    { health: { command: ['check'], timeoutMs: 1, threshold: 7 } },
  )
  await world.run(200)
  const times = { intervalMs: 30_000, timeoutMs: 90_000, startPeriodMs: 0, startIntervalMs: 5_000 }
  assert.equal(probes, [{ type: 'exec', command: ['check'], ...times, threshold: 7, onFailure: 'report' }])
})

test('in the start period, probes follow the start interval and failures do not count', async () => {
  const labels = {
    ...ENABLED,
    'tutti.healthcheck.start-period': '2s',
    'tutti.healthcheck.start-interval': '500ms',
  }
  const { world, probes, pod } = started({ labels })
  await world.run(1_900)
  assert.equal([probes.length, pod().health], [4, 'starting'])
  await world.run(700)
  assert.is(pod().health, 'unhealthy')
})

test('a Swarm service restarts after as many failed checks as in Docker', async () => {
  const { world, pod } = started(swarm({ Interval: 500e6 }))
  await world.run(950)
  assert.is(pod().health, 'starting')
  await world.run(1_400)
  assert.is(pod().restarts, 1)
})

test("the image's check runs only if the workload enables it", async () => {
  const others: readonly Written[] = [
    {},
    { labels: { 'tutti.healthcheck': 'none' } },
    swarm({ Test: ['NONE'] }),
    { documents: { kubernetes: {} } },
    { ...swarm(), pod: { ...POD, serviceVariables: true } },
    { ...swarm(), pod: { ...POD, marathonId: '/web' } },
  ]
  for (const written of others) {
    const { world, probes, pod } = started(written)
    await world.run(200)
    assert.equal([probes, isReady(pod())], [[], true], JSON.stringify(written))
  }
})

test('a container that started without the check stays ready until its next start', async () => {
  const { world, probes, write, boot, pod } = started({})
  await world.run(200)
  write({ labels: ENABLED })
  await world.run(100)
  world.kill()
  boot()
  await world.run(600)
  assert.equal([probes, isReady(pod()), pod().restarts], [[], true, 0])
  world.host.kill(world.host.containers()[0]!.state.key, 1)
  await world.run(1_300)
  assert.is(pod().health, 'starting')
})

test('a healthy pod stays ready through a restart of its node', async () => {
  const { world, result, boot, pod } = started({ labels: ENABLED })
  result.ok = true
  await world.run(300)
  const { modifiedIndex } = pod()
  world.kill()
  boot()
  await world.run(300)
  assert.equal([pod().health, pod().modifiedIndex], ['healthy', modifiedIndex])
})

test('disabling a failing check makes the running pod ready', async () => {
  const { world, write, pod } = started({ labels: ENABLED })
  await world.run(800)
  assert.is(pod().health, 'unhealthy')
  write({})
  await world.run(200)
  assert.equal([pod().health, pod().reason, pod().restarts], ['none', null, 0])
})

test('a pod that others await as healthy reports that it has no check', async () => {
  const { world, pod } = started({ labels: { ...ENABLED, 'tutti.healthcheck.required': 'true' } }, {})
  await world.run(200)
  assert.ok(isReady(pod()), 'dependents do not wait forever')
  assert.match(pod().reason ?? '', 'runs without a health check')
})

test.run()
