/** A scriptable DNS server on a loopback address. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:net'
import type { NameServer } from '../../node/network/dns/host-name-servers.ts'

/** Returns the responses to a query, in the order in which they are sent. */
export type Reply = (query: Buffer, way: 'datagram' | 'stream') => readonly Buffer[]

export const startNameServer = async (
  reply: Reply,
): Promise<NameServer & { readonly asked: readonly Buffer[]; close(): void }> => {
  const address = '127.0.0.1'
  const asked: Buffer[] = []
  const streams = createServer(socket => {
    socket.on('error', () => undefined)
    socket.once('data', chunk => {
      const query = chunk.subarray(2)
      asked.push(query)
      for (const response of reply(query, 'stream')) {
        const size = Buffer.alloc(2)
        size.writeUInt16BE(response.length)
        socket.write(size)
        socket.write(response)
      }
    })
  }).listen(0, address)
  await once(streams, 'listening')
  const { port } = streams.address() as { readonly port: number }
  const datagrams = createSocket('udp4')
  datagrams.on('message', (query, client) => {
    asked.push(query)
    for (const response of reply(query, 'datagram')) datagrams.send(response, client.port, client.address)
  })
  datagrams.bind(port, address)
  await once(datagrams, 'listening')
  return {
    address,
    port,
    asked,
    close: () => {
      streams.close()
      datagrams.close()
    },
  }
}
