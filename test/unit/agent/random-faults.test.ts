import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { steadyBehavior } from '../../../node/runtime/fake/host.ts'
import { isEnded, type PodId } from '../../../scheduler/index.ts'
import { AgentWorld, containerSpec, workloadSpec } from '../../harness/agent-world.ts'
import { type Prng, prng } from '../../harness/prng.ts'

const SEEDS = 40
const SLOTS = 4
const ACTS = 60
const httpPort = { name: 'http', container: 0, host: null, protocol: 'tcp' } as const

const health = {
  type: 'tcp',
  port: 'http',
  intervalMs: 500,
  timeoutMs: 200,
  startPeriodMs: 500,
  threshold: 2,
} as const

/** A world whose containers are slow, fail to start and exit at random until `calm` is called. */
const stormyWorld = (random: Prng) => {
  let isCalm = false
  const world = new AgentWorld(() => {
    if (isCalm) return steadyBehavior
    const refusal = {
      at: random.pick(['prepare', 'start'] as const),
      code: 'E_PORT_IN_USE',
      message: 'taken',
    } as const
    return {
      ...steadyBehavior,
      prepareMs: random.between(1, 400),
      startMs: random.between(1, 400),
      stopMs: random.between(1, 1_500),
      failure: random.chance(0.2) ? refusal : null,
      exit: random.chance(0.4)
        ? { afterMs: random.between(0, 900), code: random.between(0, 2), outOfMemory: false }
        : null,
    }
  })
  const containers = [containerSpec({ ports: [httpPort], health }), containerSpec({ name: 'side' })]
  const restart = { policy: 'always', backoffMs: 100, backoffMsMax: 800, attemptsMax: null } as const
  const spec = workloadSpec({ count: SLOTS, restart, pod: { labels: {}, containers } })
  world.must({ type: 'workload/Apply', spec, checkIndex: null })
  const calm = () => {
    isCalm = true
    world.host.setAvailable(true)
    world.log.isReachable = true
    if (world.system === null) world.boot()
  }
  return { world, calm }
}

const liveIn = (world: AgentWorld, slot: number): PodId | null => {
  const pods = [...world.log.state().pods.values()]
  return pods.find(pod => pod.slot === slot && !isEnded(pod.state))?.id ?? null
}

const act = (world: AgentWorld, random: Prng): void => {
  const slot = random.between(1, SLOTS)
  const live = liveIn(world, slot)
  switch (random.between(0, 9)) {
    case 0:
    case 1:
    case 8:
    case 9:
      if (live === null) world.assign('web', slot)
      return
    case 2:
      if (live !== null && random.chance(0.5) && world.pod(live).desired === 'running') world.stopPod(live)
      return
    case 3: {
      const containers = world.host.containers()
      if (containers.length > 0) world.host.kill(random.pick(containers).state.key, 1)
      return
    }
    case 4:
      world.host.setAvailable(random.chance(0.7))
      return
    case 5:
      world.log.isReachable = random.chance(0.7)
      return
    case 6:
      if (world.system === null) world.boot()
      else if (random.chance(0.3)) world.kill()
      return
    default:
      if (random.chance(0.2)) {
        world.kill()
        world.host.crash()
      }
  }
}

const assertConverged = (world: AgentWorld, seed: number): void => {
  const desired: string[] = []
  for (const pod of world.log.state().pods.values()) {
    const name = `${pod.workload}.${pod.slot}`
    if (pod.desired === 'stopped') assert.is(pod.state, 'stopped', `seed ${seed}: ${name} has stopped`)
    if (isEnded(pod.state)) continue
    desired.push(`${name}/main running`, `${name}/side running`)
    assert.is(pod.state, 'running', `seed ${seed}: ${name} runs (${pod.reason})`)
    assert.is(pod.health, 'healthy', `seed ${seed}: ${name} is healthy (${pod.reason})`)
    const runtimeIds = world.host
      .containers()
      .filter(({ state }) => state.key.pod === pod.id)
      .map(({ state }) => state.runtimeId)
      .sort()
    assert.equal(
      pod.containers.map(status => status.runtimeId).sort(),
      runtimeIds,
      `seed ${seed}: the row of ${name} matches the runtime`,
    )
  }
  assert.equal(world.containers(), desired.sort(), `seed ${seed}: exactly the desired containers run`)
}

test('after random faults, the node runs exactly its assigned pods and reports them correctly', async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = prng(seed, 'agent-storm')
    const { world, calm } = stormyWorld(random)
    world.boot()
    for (let n = 0; n < ACTS; n++) {
      act(world, random)
      await world.run(random.between(1, 40) * 10)
    }
    calm()
    await world.run(50_000)
    assertConverged(world, seed)
    world.kill()
  }
})

test.run()
