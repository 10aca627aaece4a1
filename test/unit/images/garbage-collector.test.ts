import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createImageGc } from '../../../node/images/garbage-collector.ts'
import type { NodeId } from '../../../scheduler/index.ts'
import { apiWorld, spec } from '../../harness/api/world.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const GIGABYTE = 1_000_000_000

test('unused images are removed when less than 15 % or 10 GB of the disk is free', async () => {
  const world = apiWorld(['ash'])
  const [container] = spec('web').pod.containers
  const withImage = (name: string, image: string) =>
    spec(name, { pod: { labels: {}, containers: [{ ...container!, image }] } })
  world.apply(withImage('web', 'web:1'))
  world.apply(withImage('old', 'old:1'))
  world.log.commit({ type: 'workload/Stop', atMs: 0, name: 'old' })
  const space = { freeBytes: 16 * GIGABYTE, totalBytes: 100 * GIGABYTE, freeFiles: 1, totalFiles: 0 }
  const offered: string[][] = []
  const { freeSpace, stop } = createImageGc({
    self: 'peer-ash' as NodeId,
    images: {
      async removeUnused({ isWanted, isEnough }) {
        const unused = ['web:1', 'old:1', 'gone:1'].filter(name => !isWanted(name))
        offered.push(unused)
        assert.is(await isEnough(), false)
        space.freeBytes = 16 * GIGABYTE
        assert.is(await isEnough(), true)
        return unused
      },
    },
    directory: '/images',
    state: () => world.log.state,
    clock: virtualClock(0),
    log: silentLog,
    measure: async () => space,
  })
  assert.is(await freeSpace({ isFull: false }), false)
  space.freeBytes = 9 * GIGABYTE
  assert.is(await freeSpace({ isFull: false }), true)
  assert.equal(offered, [['old:1', 'gone:1']], 'the image of a workload that is not stopped is retained')
  stop()
})

test.run()
