/** Where kernel rules route the DNS queries of pods. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { dnsServicesOf } from '../../../../node/network/dns/own-services.ts'
import type { NetworkView } from '../../../../node/network/view.ts'
import { NetworkWorld } from '../../../harness/network-world.ts'

const OTHER_DNS = '10.84.0.53'

/** Maps each `ADDRESS:PORT PROTOCOL` to its backends. */
const routesOf = (view: NetworkView, port: number | null = 53): Record<string, string[]> => {
  const own = new Map(port === null ? [] : [[view.self.gateway, port]])
  const ports = dnsServicesOf(view, own).flatMap(({ address, ports }) =>
    ports.map(one => {
      const backends = one.endpoints.map(({ own }) => `${own?.address}:${own?.port}`)
      return [`${address}:${one.port} ${one.protocol}`, backends] as const
    }),
  )
  return Object.fromEntries(ports)
}

test("a pod's secondary DNS address routes to other live nodes that have pod addresses", () => {
  const world = new NetworkWorld().found('ash', 'birch', 'cedar', 'dogwood')
  world.join('elm', { network: { pods: 'host-ports', services: 'proxy' } }).verdict('cedar', 'dead')
  const backends = ['10.80.4.1:53', '10.80.1.1:53']
  assert.equal(routesOf(world.view('birch')), {
    [`${OTHER_DNS}:53 udp`]: backends,
    [`${OTHER_DNS}:53 tcp`]: backends,
  })
})

test("while a node's DNS server is not listening, its address routes to other nodes", () => {
  const world = new NetworkWorld().found('ash', 'birch')
  assert.equal(routesOf(world.view('ash'), null)['10.80.1.1:53 udp'], ['10.80.2.1:53'])
  assert.equal(routesOf(world.verdict('birch', 'dead').view('ash'), null)['10.80.1.1:53 udp'], undefined)
})

test('a single node is its own secondary DNS server, also on a non-default port', () => {
  const view = new NetworkWorld().found('ash').view('ash')
  assert.equal(Object.keys(routesOf(view)), [`${OTHER_DNS}:53 udp`, `${OTHER_DNS}:53 tcp`])
  const backends = ['10.80.1.1:7753']
  assert.equal(routesOf(view, 7753), {
    '10.80.1.1:53 udp': backends,
    '10.80.1.1:53 tcp': backends,
    [`${OTHER_DNS}:53 udp`]: backends,
    [`${OTHER_DNS}:53 tcp`]: backends,
  })
})

test.run()
