import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { blockedPortsOf } from '../../../node/agent/container/blocked-ports.ts'
import { Failure, failureOf } from '../../../node/diagnostics/errors.ts'
import { readListening, withPortConflicts } from '../../../node/runtime/ports-in-use.ts'
import type { ContainerRun, Runtime } from '../../../node/runtime/runtime.ts'
import { World } from '../scheduler/fixtures.ts'

const listenOn = (host: string): Promise<{ readonly key: string; close(): void }> =>
  new Promise((resolve, reject) => {
    const server = createServer().once('error', reject)
    server.listen({ host, port: 0 }, () => {
      const address = server.address()
      if (typeof address === 'object') resolve({ key: `${address?.port}/tcp`, close: () => server.close() })
    })
  })

const receiveOn = (host: string): Promise<{ readonly key: string; close(): void }> =>
  new Promise((resolve, reject) => {
    const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4').once('error', reject)
    socket.bind({ address: host, port: 0 }, () =>
      resolve({ key: `${socket.address().port}/udp`, close: () => socket.close() }),
    )
  })

test('ports of other programs are found at any address, for TCP and UDP', async () => {
  const hosts = ['127.0.0.1', '0.0.0.0', '::1', '::']
  const open = await Promise.all([...hosts.map(listenOn), ...hosts.map(receiveOn)])
  const found = await readListening()
  for (const { key, close } of open) {
    assert.ok(found.includes(key), `${key} is found`)
    close()
  }
})

const PORT = { name: 'http', container: 80, host: null, protocol: 'tcp' } as const

/** Returns the blocked ports after a start that failed with a port in use, while these ports are listening. */
const refusedStart = async (listening: readonly string[]): Promise<readonly string[]> => {
  const world = new World().init('ash').apply({ count: 2 }, { ports: [PORT] })
  world.step()
  const { ports, node } = world.slot('web.1')
  const refusal = new Failure('E_PORT_IN_USE', 'taken', { facts: { port: ports[0]!.host } })
  const runtime = { start: () => Promise.reject(refusal) } as unknown as Runtime
  const naming = withPortConflicts(runtime, {
    self: node,
    state: () => world.state,
    readListening: async () => listening,
  })
  const thrown = await naming.start({} as ContainerRun).catch(failureOf)
  assert.ok(thrown instanceof Failure)
  assert.is(thrown.message, 'taken')
  return blockedPortsOf(thrown, ports)
}

test('a port conflict reports all ports in use in the range, except those of other pods', async () => {
  const listening = ['20050/tcp', '20003/udp', '20002/tcp', '20002/tcp', '20001/tcp', '80/tcp', '20000/tcp']
  assert.equal(await refusedStart(listening), ['20000/tcp', '20002/tcp', '20003/udp', '20050/tcp'])
  assert.equal(await refusedStart([]), ['20000/tcp'])
})

test.run()
