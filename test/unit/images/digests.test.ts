import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createFindDigests } from '../../../node/images/digests.ts'
import type { DigestOptions } from '../../../node/runtime/image-store.ts'
import type { ContainerSpec } from '../../../scheduler/index.ts'
import { spec } from '../../harness/api/world.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const containers = (...images: readonly string[]): ContainerSpec[] =>
  images.map(image => ({ ...spec('web').pod.containers[0]!, image }))

test('a digest lookup waits briefly for an unresponsive registry, and the next lookup does not wait', async () => {
  const clock = virtualClock(0)
  const requested: string[] = []
  /** Only `ghcr.io` responds. The engine has an older image of `here`. */
  const digestOf = async (image: string, { signal }: DigestOptions) => {
    requested.push(image)
    if (image.startsWith('ghcr.io/')) return 'sha256:new'
    if (!signal.aborted) await new Promise(done => signal.addEventListener('abort', done))
    if (image.endsWith('/here')) return 'sha256:old'
    throw new Error('aborted')
  }
  const find = createFindDigests({ images: { digestOf }, registryConfigs: async () => [], clock })
  const images = ['ghcr.io/a', 'away.example/a', 'away.example/here']
  const first = find('web', containers(...images))
  await new Promise(setImmediate)
  clock.advance(2_500)
  const { found, unknown } = await first
  assert.equal(
    [[...found], [...unknown]],
    [
      [
        ['ghcr.io/a', 'sha256:new'],
        ['away.example/here', 'sha256:old'],
      ],
      [['away.example/a', 'its registry does not respond']],
    ],
  )
  const second = await find('web', containers(...images))
  assert.equal([second.found.size, second.unknown.size], [2, 1], 'the second lookup returns without waiting')
})

test.run()
