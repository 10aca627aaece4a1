import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isFull, type Space, watchDisks } from '../../../node/presence/disk-watch.ts'
import type { DiskProblem } from '../../../scheduler/index.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const MIB = 1024 * 1024
const roomy: Space = { freeBytes: 1e12, totalBytes: 2e12, freeFiles: 1e6, totalFiles: 2e6 }
const STEP_MS = 50

/** In steps, because each check is scheduled when the previous one has resolved. */
const advance = async (clock: ReturnType<typeof virtualClock>, ms: number): Promise<void> => {
  for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += STEP_MS) {
    await new Promise(resolve => setImmediate(resolve))
    clock.advance(STEP_MS)
  }
  await new Promise(resolve => setImmediate(resolve))
}

test('a disk is full below a limit, and usable again with twice as much space', () => {
  assert.is(isFull(roomy, false), false)
  assert.is(isFull({ ...roomy, freeBytes: 64 * MIB - 1 }, false), true)
  assert.is(isFull({ ...roomy, freeBytes: 64 * MIB }, false), false)
  assert.is(isFull({ ...roomy, freeBytes: 128 * MIB - 1 }, true), true)
  assert.is(isFull({ ...roomy, freeBytes: 128 * MIB }, true), false)
  assert.is(isFull({ ...roomy, freeFiles: 999 }, false), true)
  assert.is(isFull({ ...roomy, freeFiles: 0, totalFiles: 0 }, false), false, 'without a limit of files')
})

test('a small disk is full at 95 %', () => {
  const small = { ...roomy, totalBytes: 24 * MIB }
  assert.is(isFull({ ...small, freeBytes: 2 * MIB }, false), false)
  assert.is(isFull({ ...small, freeBytes: 1 * MIB }, false), true)
})

test('only changes are reported, for the first full disk', async () => {
  const clock = virtualClock()
  const rooms = new Map<string, Space | null>([['/data', roomy]])
  const told: (DiskProblem | null)[] = []
  const measure = (path: string) => Promise.resolve(rooms.get(path) ?? null)
  const end = watchDisks({ data: '/data', images: '/images', clock, measure }, problem => told.push(problem))
  const next = async (path: string, room: Space): Promise<void> => {
    rooms.set(path, room)
    await advance(clock, 10_000)
  }
  await next('/data', roomy)
  await next('/images', { ...roomy, freeBytes: 0 })
  await next('/data', { ...roomy, freeBytes: 0 })
  await next('/data', { ...roomy, freeBytes: 0 })
  await next('/data', roomy)
  await next('/images', roomy)
  end()
  await next('/data', { ...roomy, freeBytes: 0 })
  assert.equal(told, ['images', 'full', 'images', null])
})

test('a pull that keeps filling the disk for images and failing does not close the node to new pods', async () => {
  const clock = virtualClock()
  const startMs = clock.monotonicMs()
  const reported: (DiskProblem | null)[] = []
  // Each attempt frees its layers when it fails. The regular checks all fall into an attempt.
  const measure = (path: string) => {
    const isFilled = path === '/images' && (clock.monotonicMs() - startMs) % 5_000 < 4_000
    return Promise.resolve(isFilled ? { ...roomy, freeBytes: 0 } : roomy)
  }
  const disks = { data: '/data', images: '/images', clock, measure }
  const end = watchDisks(disks, problem => reported.push(problem))
  await advance(clock, 30_000)
  end()
  assert.equal(reported, [])
})

test.run()
