/** Pod networks on an engine that, like Docker, creates duplicate networks on concurrent requests. */
import { setImmediate as turn } from 'node:timers/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createNetworks } from '../../../node/runtime/docker/pod/networks.ts'

const KEY = { cluster: 'a1b2c3d4e5', node: 'ash', pod: 'p1', podName: 'shop/web.1', container: 'web' }
const HOME = { networks: [{ name: 'shop/default', aliases: ['web'] }] }
const NAME = 'tutti-a1b2c3d4-shop-default'

const engineWith = (networks: { Name: string; Id: string; Created: string }[]) => {
  const docker = {
    createNetwork: async ({ Name }: { Name: string }) => {
      const isTaken = networks.some(network => network.Name === Name)
      await turn()
      if (isTaken) throw Object.assign(new Error('exists already'), { statusCode: 409 })
      networks.push({ Name, Id: `n${networks.length}`, Created: `2026-12-20T00:00:0${networks.length}Z` })
    },
    listNetworks: async () => [...networks].reverse(),
    getNetwork: (id: string) => ({
      remove: async () => {
        networks.splice(
          networks.findIndex(({ Id }) => Id === id),
          1,
        )
      },
    }),
  }
  const call = (_what: string, work: (signal: AbortSignal) => Promise<unknown>) =>
    work(new AbortController().signal)
  return { docker, call } as never
}

test('pods that start at the same moment get one network', async () => {
  const networks: { Name: string; Id: string; Created: string }[] = []
  const { join } = createNetworks(engineWith(networks))
  const joined = await Promise.all([1, 2, 3].map(() => join(KEY as never, HOME as never)))
  assert.equal(
    networks.map(({ Name }) => Name),
    [NAME],
  )
  assert.equal(
    joined.map(({ HostConfig }) => HostConfig?.NetworkMode),
    [NAME, NAME, NAME],
  )
})

test('when two nodes on one engine create duplicate networks, the older network stays', async () => {
  const networks: { Name: string; Id: string; Created: string }[] = []
  const engine = engineWith(networks)
  await Promise.all([1, 2].map(() => createNetworks(engine).join(KEY as never, HOME as never)))
  assert.equal(
    networks.map(({ Id }) => Id),
    ['n0'],
  )
})

test.run()
