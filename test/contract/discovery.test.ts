/**
 * Peer discovery on real sockets: nodes on loopback addresses find each other, and malformed packets have no effect.
 */
import { createSocket } from 'node:dgram'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../node/async/clock.ts'
import { silentLog } from '../../node/diagnostics/log.ts'
import { type Discovery, startDiscovery } from '../../node/membership/discovery.ts'
import { multicast } from '../../node/membership/multicast.ts'
import { until } from './transport/world.ts'

const test = suite('discovery')
let running: Discovery[] = []
test.after.each(() => {
  for (const discovery of running) discovery.stop()
  running = []
})

type AddressUpdate = [peer: string, addresses: readonly string[]]

const open = (
  self: string,
  host: string,
  over: {
    clusterId?: string
    members?: readonly string[]
    connected?: readonly string[]
    known?: readonly string[]
    addresses?: readonly string[]
  } = {},
): AddressUpdate[] => {
  const updates: AddressUpdate[] = []
  running.push(
    startDiscovery({
      clusterId: over.clusterId ?? `cluster-${process.pid}`,
      self,
      multicast: multicast(host),
      addresses: () => over.addresses ?? [`${host}:7701`],
      isMember: id => (over.members ?? ['ash', 'oak', 'elm']).includes(id),
      known: () => over.known ?? [],
      transport: {
        setAddresses: (peer, addresses) => updates.push([peer, addresses]),
        connected: () => new Set(over.connected ?? []),
      },
      clock: systemClock(),
      log: silentLog,
    }),
  )
  return updates
}

const peersIn = (updates: readonly AddressUpdate[]): Set<string> => new Set(updates.map(([peer]) => peer))

test('nodes on different loopback addresses find each other', async () => {
  const [ash, oak, elm] = [open('ash', '127.0.0.1'), open('oak', '127.0.0.2'), open('elm', '127.0.0.3')]
  await until('all have found each other', () =>
    [ash, oak, elm].every(updates => peersIn(updates).size === 2),
  )
  assert.equal(
    oak.find(([peer]) => peer === 'ash'),
    ['ash', ['127.0.0.1:7701']],
  )
})

test('announced addresses are listed before known addresses', async () => {
  const ash = open('ash', '127.0.0.1', { known: ['10.0.0.9:7701', '127.0.0.2:7701'] })
  open('oak', '127.0.0.2')
  await until('ash receives an announcement', () => ash.length > 0)
  assert.equal(ash[0], ['oak', ['127.0.0.2:7701', '10.0.0.9:7701']])
})

test('an announcement never displaces known addresses', async () => {
  const known = ['10.0.0.9:7701', '10.0.0.10:7701']
  const ash = open('ash', '127.0.0.1', { known })
  open('oak', '127.0.0.2', { addresses: Array.from({ length: 8 }, (_, n) => `127.9.9.${n}:1`) })
  await until('ash receives an announcement', () => ash.length > 0)
  assert.ok(known.every(address => ash[0]?.[1].includes(address)))
})

test('announcements of non-members, other clusters and connected members have no effect', async () => {
  const ash = open('ash', '127.0.0.1', { members: ['oak', 'elm', 'fir'], connected: ['elm'] })
  open('yew', '127.0.0.2')
  open('fir', '127.0.0.3', { clusterId: 'another' })
  open('elm', '127.0.0.4')
  open('oak', '127.0.0.5')
  await until('ash receives two announcements of oak', () => ash.length >= 2)
  assert.equal(peersIn(ash), new Set(['oak']))
})

test('malformed packets are ignored', async () => {
  const ash = open('ash', '127.0.0.1')
  const socket = createSocket('udp4')
  const garbage = [
    '',
    '{',
    'null',
    '[]',
    '7',
    '{"tutti":1}',
    JSON.stringify({ tutti: 1, cluster: 'x', id: 'oak', addresses: 'y' }),
    'x'.repeat(9_000),
  ]
  for (const text of garbage) {
    await new Promise(resolve => socket.send(text, 7_702, '127.0.0.1', resolve))
  }
  socket.close()
  open('oak', '127.0.0.2')
  await until('ash still receives announcements', () => peersIn(ash).has('oak'))
  assert.ok(ash.every(([, addresses]) => addresses.every(address => address === '127.0.0.2:7701')))
})

test.run()
