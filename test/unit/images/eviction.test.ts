/** What goes in which order when builds fill the disk, and what keepers copy afterwards. */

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

/** Version 5 runs in a stopped workload, 4 has failed, and a rollback leads to 3. Build 6 was never deployed, 7 is the newest, and 8 is a user's. */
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
  const room = { freeBytes: totalBytes, totalBytes, freeFiles: 1, totalFiles: 0 }
  const held = VERSIONS.map(
    (version): HeldBuild => ({
      id: idOf(version),
      // This engine has not seen the plain name move on from build 1.
      tags: areCopies
        ? [copyNameOf(idOf(version))]
        : [nameOf(version), ...(version === 1 ? ['web:latest'] : [])],
      digest: digestOf(version),
      createdAtMs: version,
    }),
  )
  const made = createImageGc({
    self,
    images: {
      removeUnused: async () => [],
      builds: {
        list: async () => held.filter(({ createdAtMs }) => !steps.includes(createdAtMs)),
        async remove({ createdAtMs }) {
          steps.push(createdAtMs)
          room.freeBytes += 100 * MEGABYTE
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
    measure: async () => ({ ...room }),
  })
  room.freeBytes = freeBytes
  return { ...made, steps }
}

test('unused builds go first, then the cache, then older versions, and the rollback target last', async () => {
  for (const areCopies of [false, true]) {
    const { makeRoom, steps } = createDisk(0, 100_000 * MEGABYTE, { areCopies })
    assert.ok(await makeRoom({ isFull: false }))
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
    const { makeRoom, steps } = createDisk(freeMegabytes * MEGABYTE, totalMegabytes * MEGABYTE)
    await makeRoom(need)
    assert.equal(steps, expected, JSON.stringify([freeMegabytes, need]))
  }
})

test('a keeper copies no evicted build again, and a lost image delays no other copy', async () => {
  const room = createDisk(110 * MEGABYTE, 1_000 * MEGABYTE)
  await room.makeRoom({ isFull: false })
  const clock = virtualClock(0)
  const asked: string[] = []
  const copyHere = async (_name: string, id: string): Promise<boolean> => asked.push(id) > 0 && id !== idOf(2)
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
    assert.is(asked.splice(0)[0], idOf(first))
  }
  stop()
})

test.run()
