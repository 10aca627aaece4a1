/** Properties of volumes and dependencies that hold whatever users, nodes and leaders do. */

import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  apply,
  digestOf,
  isDesiredSlot,
  isEnded,
  restoreState,
  snapshotOf,
} from '../../../../scheduler/index.ts'
import { startCluster } from '../arbitrary.ts'
import { storageActions } from '../arbitrary-storage.ts'
import { World } from '../fixtures.ts'
import { orderedObjects } from '../ordered-objects.ts'

const runs = fc.array(storageActions, { minLength: 10, maxLength: 60 })

const isShared = ({ state }: World, name: string): boolean => {
  const spec = state.objects.get(`volume/${name}`)?.spec
  return spec?.type === 'volume' && spec.shared === true
}

test('a new pod never uses a volume that a pod on another node uses', () => {
  fc.assert(
    fc.property(runs, list => {
      const world = startCluster(new World())
      for (const { run } of list) {
        const before = new Set(world.live().map(pod => pod.id))
        run(world)
        for (const pod of world.live()) {
          if (before.has(pod.id)) continue
          for (const name of pod.volumes ?? []) {
            const others = world
              .live()
              .filter(other => other.volumes?.includes(name) && !isShared(world, name))
            assert.ok(
              others.every(other => other.node === pod.node),
              `${name} is used on one node`,
            )
          }
        }
      }
    }),
    { numRuns: 200, seed: 51 },
  )
})

test('a cluster converges, and each desired slot has a pod, is complete, or has a pending reason', () => {
  fc.assert(
    fc.property(runs, list => {
      const world = startCluster(new World())
      for (const { run } of list) run(world)
      world.settle()
      for (const { spec, stopped, pending } of world.state.workloads.values()) {
        if (spec.kind !== 'service' || stopped) continue
        for (let slot = 1; slot <= spec.count; slot++) {
          const pods = world.pods(spec.name).filter(pod => pod.slot === slot)
          const isExplained =
            !isDesiredSlot(world.state.workloads.get(spec.name)!, slot) ||
            pods.some(pod => !isEnded(pod.state)) ||
            pods.at(-1)?.state === 'succeeded' ||
            pending.some(other => other.slot === slot)
          assert.ok(isExplained, `${spec.name}.${slot} is missing without a reason`)
        }
      }
    }),
    { numRuns: 200, seed: 52 },
  )
})

test('a state restored from a snapshot stays equal under further commands', () => {
  fc.assert(
    fc.property(runs, runs, (list, more) => {
      const world = startCluster(new World())
      for (const { run } of list) run(world)
      const copy = restoreState(JSON.parse(JSON.stringify(snapshotOf(world.state))))
      assert.equal(orderedObjects(copy), orderedObjects(world.state))
      const from = world.log.length
      for (const { run } of more) run(world)
      for (const { request, index } of world.log.slice(from)) apply(copy, request, { index, term: 1 })
      assert.is(digestOf(copy), digestOf(world.state))
    }),
    { numRuns: 100, seed: 53 },
  )
})

test.run()
