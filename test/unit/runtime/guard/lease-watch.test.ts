/** When the guard stops and kills pods whose lease was not renewed. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LeaseWatch } from '../../../../node/runtime/guard/lease-watch.ts'
import type { GuardedPod } from '../../../../node/runtime/pod-guard.ts'

const key = { cluster: 'c', node: 'n', pod: 'p', podName: 'db.1' }
const pod: GuardedPod = { key, stopAtMs: 10_000, graceMs: 5_000 }

const watched = () => {
  const ends: number[] = []
  const end = async (graceMs: number) => {
    ends.push(graceMs)
  }
  const watch = new LeaseWatch(async () => [{ end }])
  const at = async (nowMs: number): Promise<readonly number[]> => {
    watch.check(nowMs)
    await new Promise(resolve => setImmediate(resolve))
    return ends.splice(0)
  }
  return { watch, at }
}

test('a pod that the daemon does not stop gets the rest of its grace period, and is then killed', async () => {
  const { watch, at } = watched()
  watch.hold([pod])
  assert.equal(await at(10_400), [], 'the daemon may still start the stop')
  assert.equal(await at(10_500), [4_500])
  assert.equal(await at(14_999), [], 'the graceful stop is requested once')
  assert.equal(await at(15_000), [0])
  assert.equal(await at(15_250), [0], 'a frozen daemon may have restarted the pod')
})

test('a pod that the daemon is already stopping is only killed', async () => {
  const { watch, at } = watched()
  watch.hold([{ ...pod, isEnding: true }])
  assert.equal(await at(14_999), [])
  assert.equal(await at(15_000), [0])
})

test('a renewed lease resets the deadline, and a pod without a lease is left alone', async () => {
  const { watch, at } = watched()
  watch.hold([pod])
  await at(10_500)
  watch.hold([{ ...pod, stopAtMs: 20_000 }])
  assert.equal(await at(20_400), [])
  assert.equal(await at(20_500), [4_500])
  watch.hold([])
  assert.equal(await at(60_000), [])
})

test('a pod is killed at once when its machine resumes after the deadline', async () => {
  const { watch, at } = watched()
  watch.hold([pod])
  assert.equal(await at(3_600_000), [0])
})

test('an unresponsive engine is retried', async () => {
  let count = 0
  const watch = new LeaseWatch(async () => {
    count++
    throw new Error('no answer')
  })
  watch.hold([pod])
  for (const nowMs of [10_500, 10_750, 15_000, 15_250]) {
    watch.check(nowMs)
    await new Promise(resolve => setImmediate(resolve))
  }
  assert.is(count, 4)
  assert.not.ok(watch.isOver())
})

test.run()
