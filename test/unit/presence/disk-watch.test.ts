import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isFull, type Space, watchDisks } from '../../../node/presence/disk-watch.ts'
import type { DiskProblem } from '../../../scheduler/index.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const MIB = 1024 * 1024
const ample: Space = { freeBytes: 1e12, totalBytes: 2e12, freeFiles: 1e6, totalFiles: 2e6 }
const STEP_MS = 50

/** Advances the clock in steps, because each check is scheduled when the previous check has resolved. */
const advance = async (clock: ReturnType<typeof virtualClock>, ms: number): Promise<void> => {
  for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += STEP_MS) {
    await new Promise(resolve => setImmediate(resolve))
    clock.advance(STEP_MS)
  }
  await new Promise(resolve => setImmediate(resolve))
}

test('a disk is full below a free-space threshold, and recovers only at twice the threshold', () => {
  assert.is(isFull(ample, false), false)
  assert.is(isFull({ ...ample, freeBytes: 64 * MIB - 1 }, false), true)
  assert.is(isFull({ ...ample, freeBytes: 64 * MIB }, false), false)
  assert.is(isFull({ ...ample, freeBytes: 128 * MIB - 1 }, true), true)
  assert.is(isFull({ ...ample, freeBytes: 128 * MIB }, true), false)
  assert.is(isFull({ ...ample, freeFiles: 999 }, false), true)
  assert.is(
    isFull({ ...ample, freeFiles: 0, totalFiles: 0 }, false),
    false,
    'a file system without an inode limit',
  )
})

test('a small disk is full at 95 %', () => {
  const small = { ...ample, totalBytes: 24 * MIB }
  assert.is(isFull({ ...small, freeBytes: 2 * MIB }, false), false)
  assert.is(isFull({ ...small, freeBytes: 1 * MIB }, false), true)
})

test('only changes are reported, and a full data disk takes precedence over a full image disk', async () => {
  const clock = virtualClock()
  const spaces = new Map<string, Space | null>([['/data', ample]])
  const reported: (DiskProblem | null)[] = []
  const measure = (path: string) => Promise.resolve(spaces.get(path) ?? null)
  const end = watchDisks({ data: '/data', images: '/images', clock, measure }, problem =>
    reported.push(problem),
  )
  const next = async (path: string, space: Space): Promise<void> => {
    spaces.set(path, space)
    await advance(clock, 10_000)
  }
  await next('/data', ample)
  await next('/images', { ...ample, freeBytes: 0 })
  await next('/data', { ...ample, freeBytes: 0 })
  await next('/data', { ...ample, freeBytes: 0 })
  await next('/data', ample)
  await next('/images', ample)
  end()
  await next('/data', { ...ample, freeBytes: 0 })
  assert.equal(reported, ['images', 'full', 'images', null])
})

test('a pull that repeatedly fills the image disk and fails does not make the node unschedulable', async () => {
  const clock = virtualClock()
  const startMs = clock.monotonicMs()
  const reported: (DiskProblem | null)[] = []
  // Each attempt frees its layers when it fails. The regular checks all fall into an attempt.
  const measure = (path: string) => {
    const isFilled = path === '/images' && (clock.monotonicMs() - startMs) % 5_000 < 4_000
    return Promise.resolve(isFilled ? { ...ample, freeBytes: 0 } : ample)
  }
  const disks = { data: '/data', images: '/images', clock, measure }
  const end = watchDisks(disks, problem => reported.push(problem))
  await advance(clock, 30_000)
  end()
  assert.equal(reported, [])
})

test.run()
