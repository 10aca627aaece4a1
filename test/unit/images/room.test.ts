import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createImageGc } from '../../../node/images/garbage-collector.ts'
import type { NodeId } from '../../../scheduler/index.ts'
import { apiWorld, spec } from '../../harness/api/world.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const GIGABYTE = 1_000_000_000

test('unused images go when the disk has less than 15 % or 10 GB of room', async () => {
  const world = apiWorld(['ash'])
  const [container] = spec('web').pod.containers
  const withImage = (name: string, image: string) =>
    spec(name, { pod: { labels: {}, containers: [{ ...container!, image }] } })
  world.apply(withImage('web', 'web:1'))
  world.apply(withImage('old', 'old:1'))
  world.log.commit({ type: 'workload/Stop', atMs: 0, name: 'old' })
  const room = { freeBytes: 16 * GIGABYTE, totalBytes: 100 * GIGABYTE, freeFiles: 1, totalFiles: 0 }
  const offered: string[][] = []
  const { makeRoom, stop } = createImageGc({
    self: 'peer-ash' as NodeId,
    images: {
      async removeUnused({ isWanted, isEnough }) {
        const unused = ['web:1', 'old:1', 'gone:1'].filter(name => !isWanted(name))
        offered.push(unused)
        assert.is(await isEnough(), false)
        room.freeBytes = 16 * GIGABYTE
        assert.is(await isEnough(), true)
        return unused
      },
    },
    directory: '/images',
    state: () => world.log.state,
    clock: virtualClock(0),
    log: silentLog,
    measure: async () => room,
  })
  assert.is(await makeRoom({ isFull: false }), false)
  room.freeBytes = 9 * GIGABYTE
  assert.is(await makeRoom({ isFull: false }), true)
  assert.equal(offered, [['old:1', 'gone:1']], 'a workload that is to run keeps its image')
  stop()
})

test.run()
