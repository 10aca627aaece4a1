import { createSocket } from 'node:dgram'
import { createServer } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { failureOf } from '../../../../node/diagnostics/errors.ts'
import { assertPortsFree } from '../../../../node/runtime/process/ports.ts'
import type { ContainerRun } from '../../../../node/runtime/runtime.ts'

type Held = { readonly port: number; close(): void }

const hold = (protocol: 'tcp' | 'udp', host: string): Promise<Held> =>
  new Promise((resolve, reject) => {
    if (protocol === 'udp') {
      const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4').once('error', reject)
      socket.bind({ address: host, port: 0 }, () =>
        resolve({ port: socket.address().port, close: () => socket.close() }),
      )
      return
    }
    const server = createServer().once('error', reject)
    server.listen({ host, port: 0 }, () => {
      const address = server.address()
      if (address !== null && typeof address === 'object')
        resolve({ port: address.port, close: () => server.close() })
    })
  })

const runWith = (protocol: 'tcp' | 'udp', host: number): ContainerRun =>
  ({
    address: '127.0.0.1',
    spec: { ports: [{ name: 'http', container: 80, host: null, protocol }] },
    ports: [{ name: 'http', owner: 'main', container: 80, host, protocol }],
  }) as unknown as ContainerRun

for (const protocol of ['tcp', 'udp'] as const)
  test(`a ${protocol} port that another process has bound on any address is reported as in use`, async () => {
    for (const host of ['127.0.0.1', '127.0.0.2', '0.0.0.0', '::1', '::']) {
      const { port, close } = await hold(protocol, host)
      const thrown = await assertPortsFree(runWith(protocol, port)).then(() => null, failureOf)
      close()
      assert.is(thrown?.code, 'E_PORT_IN_USE', host)
      assert.is(thrown?.facts.port, port)
    }
  })

test.run()
