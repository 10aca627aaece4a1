/** Renewal of a node's TLS certificate, which must not disturb open connections. */
import { createServer, request } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { startRenewal } from '../../../node/api/http/certificates.ts'
import type { Issued } from '../../../node/ca/cluster-ca.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import type { Cluster } from '../../../scheduler/index.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

/** The virtual clock starts 21 days in the past, because TLS validates the renewed certificate against real time. */
const setUp = (cluster: Cluster | null) => {
  const clock = virtualClock(Date.now() - 21 * DAY_MS)
  const all: Issued[] = []
  let known = cluster
  let listener: (() => void) | null = null
  const renewal = startRenewal(
    {
      cluster: () => known,
      subscribe(next) {
        listener = next
        return () => {
          listener = null
        }
      },
      name: 'ash',
      hosts: ['127.0.0.1'],
      clock,
      log: silentLog,
    },
    issued => all.push(issued),
  )
  return {
    clock,
    all,
    keeper: renewal,
    learn(next: Cluster) {
      known = next
      listener?.()
    },
    isListening: () => listener !== null,
  }
}

test('a certificate is issued as soon as the cluster’s key is known', () => {
  const { all, learn, isListening, clock } = setUp(null)
  clock.advance(DAY_MS)
  assert.is(all.length, 0)
  learn(generateCluster(0))
  assert.is(all.length, 1)
  assert.not.ok(isListening())
})

test('a certificate is renewed at two thirds of its lifetime', () => {
  const { all, clock } = setUp(generateCluster(0))
  clock.advance(19 * DAY_MS)
  assert.is(all.length, 1)
  clock.advance(2 * DAY_MS)
  assert.is(all.length, 2)
  clock.advance(70 * DAY_MS)
  assert.is(all.length, 5)
  for (const [position, { fromMs }] of all.slice(1).entries())
    assert.ok(
      fromMs < (all[position]?.untilMs ?? 0) - 9 * DAY_MS,
      'renewal happens long before the previous certificate expires',
    )
})

test('no certificate is issued after renewal is stopped', () => {
  const { all, clock, keeper: renewal, isListening } = setUp(generateCluster(0))
  renewal.stop()
  clock.advance(100 * DAY_MS)
  assert.is(all.length, 1)
  assert.not.ok(isListening())
})

test('after a renewal, new connections get the new certificate and existing connections stay open', async () => {
  const server = createServer((_request, response) => response.end('here'))
  const cluster = generateCluster(Date.now())
  const { all, clock, keeper: renewal } = setUp(cluster)
  const use = (): void => server.setSecureContext(all.at(-1) as Issued)
  use()
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  const { Agent } = await import('node:https')
  const agent = new Agent({ keepAlive: true, maxSockets: 1 })
  const connect = (options: object): Promise<{ serial: string; socket: TLSSocket }> =>
    new Promise((resolve, reject) => {
      const ca = all[0]?.cert.split(/(?<=-----END CERTIFICATE-----\n)/)[1]
      const outgoing = request({ host: '127.0.0.1', port, ca, ...options }, response => {
        const socket = response.socket as TLSSocket
        const serial = socket.getPeerCertificate().serialNumber
        response.resume().once('end', () => resolve({ serial, socket }))
      })
      outgoing.once('error', reject)
      outgoing.end()
    })
  const before = await connect({ agent })
  clock.advance(21 * DAY_MS)
  use()
  const [same, fresh] = [await connect({ agent }), await connect({ agent: false })]
  assert.is(same.socket, before.socket)
  assert.is(same.serial, before.serial)
  assert.is.not(fresh.serial, before.serial)
  renewal.stop()
  agent.destroy()
  server.closeAllConnections()
  await new Promise(resolve => server.close(resolve))
})

test.run()
