/**
 * Listens for DNS queries over UDP and TCP on one address. A misbehaving client can at worst get its own connection
 * closed.
 */

import { createSocket, type RemoteInfo } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type Socket } from 'node:net'
import { InFlight } from '../../async/in-flight.ts'
import type { Transport } from './forward.ts'
import { asStream, messageIn } from './message.ts'

/** Returns the response to a message from the address `from`, or null to send none. Never throws. */
export type Respond = (
  message: Buffer,
  from: string,
  via: Transport,
) => Buffer | null | Promise<Buffer | null>

/** A query needs at most 300 bytes, but some clients add padding. */
const QUERY_SIZE_MAX = 4_096
const CONNECTIONS_MAX = 500
const CONNECTIONS_PER_CLIENT_MAX = 50
const IDLE_MS = 10_000

/** Binds UDP and TCP, and returns a function that closes both. Throws the system's error if either bind fails. */
export const openSockets = async (
  address: string,
  port: number,
  respond: Respond,
): Promise<() => Promise<void>> => {
  const closeUdp = await listenUdp(address, port, respond)
  try {
    const closeTcp = await listenTcp(address, port, respond)
    return async () => void (await Promise.all([closeUdp(), closeTcp()]))
  } catch (thrown) {
    await closeUdp()
    throw thrown
  }
}

const listenUdp = async (address: string, port: number, respond: Respond): Promise<() => Promise<void>> => {
  const socket = createSocket('udp4')
  let isOpen = true
  socket.bind(port, address)
  await once(socket, 'listening')
  // An unreachable client is reported as a socket error. The socket remains usable.
  socket.on('error', () => undefined)
  const send = (response: Buffer | null, { address: host, port: at }: RemoteInfo): void => {
    if (response !== null && isOpen) socket.send(response, at, host, () => undefined)
  }
  socket.on('message', (message, client) => {
    // A response cannot be sent to port 0.
    if (message.length > QUERY_SIZE_MAX || client.port === 0) return
    const reply = respond(message, client.address, 'datagram')
    if (reply instanceof Promise) void reply.then(response => send(response, client))
    else send(reply, client)
  })
  return async () => {
    isOpen = false
    socket.close()
    await once(socket, 'close')
  }
}

const listenTcp = async (address: string, port: number, respond: Respond): Promise<() => Promise<void>> => {
  const clients = new InFlight()
  const sockets = new Set<Socket>()
  const server = createServer({ allowHalfOpen: true }, socket => {
    const { remoteAddress: client = '' } = socket
    if (clients.of(client) >= CONNECTIONS_PER_CLIENT_MAX) return void socket.destroy()
    clients.begin(client)
    sockets.add(socket)
    socket.on('close', () => {
      sockets.delete(socket)
      clients.end(client)
    })
    socket.setTimeout(IDLE_MS, () => socket.destroy())
    serveConnection(socket, client, respond).catch(() => socket.destroy())
  })
  server.maxConnections = CONNECTIONS_MAX
  server.listen({ port, host: address, exclusive: true })
  await once(server, 'listening')
  server.on('error', () => undefined)
  return async () => {
    server.close()
    for (const socket of sockets) socket.destroy()
    await once(server, 'close')
  }
}

/**
 * Serves a connection's queries sequentially, with backpressure: a client that does not read its responses blocks only
 * itself.
 */
const serveConnection = async (socket: Socket, client: string, respond: Respond): Promise<void> => {
  let read = Buffer.alloc(0)
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    read = Buffer.concat([read, chunk as Buffer])
    for (let query = messageIn(read); query !== null; query = messageIn(read)) {
      if (query.length > QUERY_SIZE_MAX) return void socket.destroy()
      const response = await respond(query, client, 'stream')
      read = read.subarray(2 + query.length)
      if (response !== null && !socket.write(asStream(response))) await once(socket, 'drain')
    }
    if (read.length > QUERY_SIZE_MAX) return void socket.destroy()
  }
  socket.end()
}
