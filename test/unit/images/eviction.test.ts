/**
 * The eviction order when builds fill the disk, and what keepers (the nodes that must hold a copy of a build) replicate
 * afterwards.
 */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { replicateImages } from '../../../node/images/connect.ts'
import { createImageGc } from '../../../node/images/garbage-collector.ts'
import { specOfName } from '../../../node/images/names.ts'
import type { HeldBuild } from '../../../node/runtime/image-store.ts'
import { copyNameOf } from '../../../node/runtime/images/name.ts'
import type { NodeId, State } from '../../../scheduler/index.ts'
import { objectTable } from '../../harness/objects.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const self = 'peer-ash' as NodeId
const MEGABYTE = 1_000_000
const digestOf = (version: number): string => String(version).repeat(12)
const idOf = (version: number): string => `sha256:${String(version).repeat(64)}`
const nameOf = (version: number): string => `web:${digestOf(version)}`

const specOf = (version: number) => ({
  name: 'web',
  pod: { containers: [{ image: nameOf(version), imageDigest: idOf(version) }] },
})

/**
 * Version 5 belongs to a stopped workload, 4 has failed, and 3 is the rollback target. Build 6 was never deployed, 7 is
 * the newest, and 8 has a user's tag.
 */
const VERSIONS = [1, 2, 3, 4, 5, 6, 7, 8]
const versions = [{ spec: specOf(2) }, { spec: specOf(3) }, { spec: specOf(4), hasFailed: true }]
const names = [
  ...VERSIONS.map(each => [nameOf(each), each] as const),
  ['web:latest', 7],
  ['mine:1', 8],
] as const
const state = {
  index: 1,
  workloads: new Map([['web', { spec: specOf(5), past: [], stopped: true, versions }]]),
  objects: objectTable(
    names.map(([name, version]) => ({
      spec: specOfName({ name, id: idOf(version), digest: null, keepers: [self] }),
    })),
  ),
} as unknown as State

/** Each image takes 100 MB. `freeBytes` does not change otherwise. */
const createDisk = (freeBytes: number, totalBytes: number, { areCopies = false } = {}) => {
  const steps: (number | string)[] = []
  const space = { freeBytes: totalBytes, totalBytes, freeFiles: 1, totalFiles: 0 }
  const held = VERSIONS.map(
    (version): HeldBuild => ({
      id: idOf(version),
      // On this engine, the tag `web:latest` still points to build 1.
      tags: areCopies
        ? [copyNameOf(idOf(version))]
        : [nameOf(version), ...(version === 1 ? ['web:latest'] : [])],
      digest: digestOf(version),
      createdAtMs: version,
    }),
  )
  const gc = createImageGc({
    self,
    images: {
      removeUnused: async () => [],
      builds: {
        list: async () => held.filter(({ createdAtMs }) => !steps.includes(createdAtMs)),
        async remove({ createdAtMs }) {
          steps.push(createdAtMs)
          space.freeBytes += 100 * MEGABYTE
          return true
        },
        async pruneCache(unusedForMs) {
          const step = unusedForMs === 0 ? 'cache' : 'stale cache'
          if (!steps.includes(step)) steps.push(step)
          return 0
        },
      },
    },
    directory: '/images',
    state: () => state,
    clock: virtualClock(0),
    log: silentLog,
    measure: async () => ({ ...space }),
  })
  space.freeBytes = freeBytes
  return { ...gc, steps }
}

test('eviction order: unused builds, the build cache, older versions, and the rollback target last', async () => {
  for (const areCopies of [false, true]) {
    const { freeSpace, steps } = createDisk(0, 100_000 * MEGABYTE, { areCopies })
    assert.ok(await freeSpace({ isFull: false }))
    assert.equal(steps, [1, 6, 'stale cache', 'cache', 2, 4, 3])
  }
})

test('eviction stops as soon as there is enough space', async () => {
  for (const [freeMegabytes, totalMegabytes, need, expected] of [
    [160, 1_000, { isFull: false }, []],
    [110, 1_000, { isFull: false }, [1]],
    [9_000, 100_000, { isFull: false }, [1, 6, 'stale cache']],
    [160, 1_000, { isFull: false, imageBytes: 150 * MEGABYTE }, [1, 6, 'stale cache', 'cache', 2]],
    [160, 1_000, { isFull: true, imageBytes: 0 }, [1, 6, 'stale cache', 'cache', 2, 4]],
    [50_000, 100_000, { isFull: true, imageBytes: 0 }, []],
  ] as const) {
    const { freeSpace, steps } = createDisk(freeMegabytes * MEGABYTE, totalMegabytes * MEGABYTE)
    await freeSpace(need)
    assert.equal(steps, expected, JSON.stringify([freeMegabytes, need]))
  }
})

test('a keeper does not replicate an evicted build again, and a lost image does not delay other copies', async () => {
  const room = createDisk(110 * MEGABYTE, 1_000 * MEGABYTE)
  await room.freeSpace({ isFull: false })
  const clock = virtualClock(0)
  const requested: string[] = []
  const copyHere = async (_name: string, id: string): Promise<boolean> =>
    requested.push(id) > 0 && id !== idOf(2)
  let index = 0
  const stop = replicateImages({
    self,
    state: () => ({ ...state, index }),
    images: { copyHere },
    room,
    clock,
    log: silentLog,
  })
  for (const first of [2, 3]) {
    index++
    clock.advance(10_000)
    await new Promise(setImmediate)
    assert.is(requested.splice(0)[0], idOf(first))
  }
  stop()
})

test.run()
