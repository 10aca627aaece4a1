import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { startDiscovery } from '../../../node/membership/discovery.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

type Sent = { readonly id: string; readonly at: number }

/**
 * Returns the announcements of two minutes on one network. The nodes start one after another, each with the given
 * number of connections.
 */
const announcements = (nodes: number, connections: number): readonly Sent[] => {
  const clock = virtualClock()
  const sent: Sent[] = []
  const listeners: ((bytes: Uint8Array) => void)[] = []
  const discoveries = Array.from({ length: nodes }, (_, node) => {
    clock.advance(70)
    const id = `node ${node}`
    return startDiscovery({
      clusterId: 'one',
      self: id,
      multicast: {
        hosts: () => ['10.0.0.1'],
        open(_host, on) {
          listeners.push(on.received)
          const send = (text: string): void => {
            sent.push({ id, at: clock.monotonicMs() })
            for (const receive of listeners) receive(Buffer.from(text))
          }
          return { send, close: () => undefined }
        },
      },
      addresses: () => ['10.0.0.1:7701'],
      isMember: () => true,
      known: () => [],
      transport: {
        setAddresses: () => undefined,
        connected: () => new Set(Array.from({ length: connections }, (_, peer) => `peer ${peer}`)),
      },
      clock,
      log: silentLog,
    })
  })
  for (let second = 0; second < 120; second++) clock.advance(1_000)
  for (const discovery of discoveries) discovery.stop()
  return sent
}

const inTheLastMinute = (sent: readonly Sent[]): readonly Sent[] => {
  const endMs = sent.at(-1)!.at
  return sent.filter(({ at }) => at > endMs - 60_000)
}

test('a node announces itself twice a second after its start, and every five seconds later', () => {
  const sent = announcements(1, 1)
  assert.is(sent.filter(({ at }) => at < 9_500).length, 19)
  assert.is(inTheLastMinute(sent).length, 12)
})

test('among connected nodes, only two announce themselves per interval', () => {
  const sent = inTheLastMinute(announcements(30, 4))
  assert.is(sent.length, 24)
})

test('a node without connections always announces itself', () => {
  const sent = inTheLastMinute(announcements(6, 0))
  assert.is(new Set(sent.map(({ id }) => id)).size, 6)
  assert.is(sent.length, 72)
})

test("an announcement of the node's own id from another address is logged as a copied data directory", () => {
  const clock = virtualClock()
  const warnings: unknown[] = []
  const listeners: ((bytes: Uint8Array) => void)[] = []
  const discoveries = ['10.0.0.1:7701', '10.0.0.2:7701'].map(address =>
    startDiscovery({
      clusterId: 'one',
      self: 'ash',
      multicast: {
        hosts: () => ['10.0.0.1'],
        open(_host, on) {
          listeners.push(on.received)
          const send = (text: string): void => {
            for (const receive of listeners) receive(Buffer.from(text))
          }
          return { send, close: () => undefined }
        },
      },
      addresses: () => [address],
      isMember: () => true,
      known: () => [],
      transport: { setAddresses: () => undefined, connected: () => new Set() },
      clock,
      log: { ...silentLog, warn: (text, fields) => warnings.push([address, text, fields?.peer]) },
    }),
  )
  clock.advance(10_000)
  for (const discovery of discoveries) discovery.stop()
  const text = 'another process has the identity of this node: its data directory was copied'
  assert.equal(warnings, [
    ['10.0.0.1:7701', text, '10.0.0.2:7701'],
    ['10.0.0.2:7701', text, '10.0.0.1:7701'],
  ])
})

test.run()
