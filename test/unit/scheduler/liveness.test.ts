/** Liveness properties: what must become true once commands and faults stop, and the cluster has converged. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  desiredSlots,
  isOutdated,
  isReady,
  type Plan,
  type Pod,
  slotKey,
  type Workload,
} from '../../../scheduler/index.ts'
import { desiredNodes } from '../../../scheduler/reconcile/desired.ts'
import { actions, NAMES, startCluster } from './arbitrary.ts'
import { container, id, World } from './fixtures.ts'

const runs = fc.array(actions, { minLength: 5, maxLength: 60 })

const isDone = (world: World, { spec, generation, batch }: Workload, slot: number): boolean => {
  // A batch that has failed stops all its pods.
  if (batch?.end?.as === 'failed') return true
  const tried = world.pods(spec.name).filter(pod => pod.slot === slot && pod.generation === generation)
  if (spec.kind === 'batch') return tried.some(pod => pod.state === 'succeeded' || pod.state === 'failed')
  return tried.at(-1)?.state === 'succeeded' && spec.restart.policy !== 'always'
}

const checkWorkload = (world: World, workload: Workload): void => {
  const { spec, pending, generation } = workload
  const live = world.live(spec.name)
  const slots = new Map<number, Pod>()
  for (const pod of live) {
    assert.not(slots.has(pod.slot), `${slotKey(spec.name, pod.slot)} has two owners`)
    slots.set(pod.slot, pod)
    assert.is(pod.desired, 'running')
    assert.ok(isReady(pod))
    const node = world.state.nodes.get(pod.node)!
    assert.is(node.state, 'alive')
    // An outdated pod, or one on a drained node, remains only while a replacement lacks capacity and blocks the others.
    if (isOutdated(pod, workload) || !node.schedulable) assert.ok(pending.length > 0, 'an update is stalled')
  }
  if (spec.kind === 'global') {
    const desired = workload.stopped ? [] : desiredNodes(world.state, workload)
    for (const { id: node, name } of desired) {
      const last = world.pods(spec.name).findLast(pod => pod.node === node && pod.generation === generation)
      const isAccounted =
        live.some(pod => pod.node === node) || pending.some(({ reason }) => reason.includes(name))
      assert.ok(
        isAccounted || (last && isDone(world, workload, last.slot)),
        `node ${name} is unaccounted for`,
      )
    }
    assert.ok(live.every(pod => desired.some(node => node.id === pod.node)))
    return
  }
  const desired = workload.stopped ? [] : desiredSlots(workload)
  assert.is(desired.length, workload.stopped ? 0 : spec.count)
  for (const slot of desired) {
    const isAccounted =
      slots.has(slot) || pending.some(one => one.slot === slot) || isDone(world, workload, slot)
    assert.ok(isAccounted, `${slotKey(spec.name, slot)} is unaccounted for`)
  }
  assert.ok([...slots.keys()].every(slot => desired.includes(slot)))
}

test('every slot eventually has a pod, has a pending reason, or is complete', () => {
  fc.assert(
    fc.property(runs, list => {
      const world = startCluster(new World())
      for (const { run } of list) run(world)
      world.settle()
      assert.is(world.nextPlan(), null)
      for (const workload of world.state.workloads.values()) checkWorkload(world, workload)
      for (const pod of world.live()) assert.ok(world.state.workloads.has(pod.workload))
    }),
    { numRuns: 300, seed: 1 },
  )
})

test('with capacity for all pods, no slot stays pending', () => {
  fc.assert(
    fc.property(runs, list => {
      const world = startCluster(new World())
      for (const { run } of list) run(world)
      for (const name of NAMES) {
        world.do({ type: 'node/Verdict', id: id(name), state: 'alive', reason: 'test' })
        world.do({ type: 'node/Activate', id: id(name) })
      }
      for (const { spec, generation } of [...world.state.workloads.values()]) {
        const fitting = { ...spec, count: Math.min(spec.count, 2), place: { ...spec.place, constraints: [] } }
        const update = { parallelism: 1, order: 'stop-first' as const }
        const small = container({
          image: `last-${generation}`,
          resources: { cpuMillis: 500, memoryBytes: 2 ** 29 },
        })
        const pod = { labels: {}, containers: [small] }
        world.ok({ type: 'workload/Apply', spec: { ...fitting, pod, update }, checkIndex: null })
      }
      world.settle()
      for (const workload of world.state.workloads.values()) {
        assert.equal(workload.pending, [])
        checkWorkload(world, workload)
        for (const pod of world.live(workload.spec.name)) assert.not(isOutdated(pod, workload))
      }
    }),
    { numRuns: 200, seed: 2 },
  )
})

/** Whether a plan changes pods. Decisions about whole workloads have plans of their own. */
const isAboutPods = ({ changes }: Plan): boolean =>
  changes.some(({ type }) => type === 'start' || type === 'stop' || type === 'lose' || type === 'pend')

/** Plans and applies until no plan is left, and returns the plans. */
const plansNow = (world: World): readonly Plan[] => {
  const plans: Plan[] = []
  for (let next = world.step(); next !== null; next = world.step()) {
    plans.push(next)
    assert.ok(plans.length < 10, 'planning converges')
  }
  return plans
}

test('planning is idempotent: a second plan changes no pods', () => {
  fc.assert(
    fc.property(runs, list => {
      const world = startCluster(new World())
      for (const { run } of list) {
        run(world)
        assert.ok(plansNow(world).filter(isAboutPods).length <= 1)
      }
    }),
    { numRuns: 200, seed: 3 },
  )
})

test('a slot whose pods always fail is retried with backoff', () => {
  fc.assert(
    fc.property(
      fc.integer({ min: 0, max: 2_000 }),
      fc.integer({ min: 2_000, max: 60_000 }),
      (backoffMs, backoffMsMax) => {
        const world = startCluster(new World())
        world.apply({ count: 1, restart: { policy: 'always', backoffMs, backoffMsMax, attemptsMax: 0 } })
        const startMs = world.nowMs
        for (let tick = 0; tick < 1_000; tick++) {
          world.step()
          world.obey(() => 'failed')
          world.wait(600)
        }
        const pods = world.events.filter(({ verb }) => verb === 'assigned').length
        assert.ok(pods <= 6 + (world.nowMs - startMs) / backoffMsMax, `${pods} pods`)
        assert.ok(pods >= 6)
      },
    ),
    { numRuns: 20, seed: 4 },
  )
})

test.run()
