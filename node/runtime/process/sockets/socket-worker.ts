/**
 * A worker thread that holds listening sockets without accepting connections or reading datagrams. Node would do that
 * as soon as its event loop polled them, so this thread never returns to its loop. It blocks until the next order, and
 * only the commands accept.
 */
import { createSocket, type Socket } from 'node:dgram'
import { createServer, type Server } from 'node:net'
import { type MessagePort, receiveMessageOnPort, workerData } from 'node:worker_threads'

export type SocketWorkerOptions = {
  readonly port: MessagePort
  /** Nonzero when orders are pending. */
  readonly signal: Int32Array
}

export type SocketOrder =
  | {
      readonly type: 'open'
      readonly id: number
      readonly host: string
      readonly port: number
      readonly protocol: 'tcp' | 'udp'
    }
  | { readonly type: 'close'; readonly id: number }

/** `fd` is valid in all threads until the socket is closed. It is -1 in the reply to a close. */
export type SocketReply =
  | { readonly id: number; readonly fd: number }
  | { readonly id: number; readonly error: NodeJS.ErrnoException }

const BACKLOG = 4_096
/** Silences the deprecation warning for `_handle`, which is the only source of a socket's descriptor. */
process.noDeprecation = true
const { port, signal } = workerData as SocketWorkerOptions
const servers = new Map<number, Server | Socket>()

const nextOrder = (): SocketOrder => {
  for (;;) {
    const received = receiveMessageOnPort(port)
    if (received !== undefined) return received.message
    Atomics.wait(signal, 0, 0)
    Atomics.store(signal, 0, 0)
  }
}

/** The callbacks of `listen` run as ticks of the same loop iteration, so the event loop never polls in between. */
const work = (): void => {
  for (;;) {
    const order = nextOrder()
    const { id } = order
    if (order.type === 'close') {
      // The server has no connections of its own, so it closes immediately.
      servers.get(id)?.close()
      servers.delete(id)
      port.postMessage({ id, fd: -1 } satisfies SocketReply)
      continue
    }
    const reply = (message: SocketReply): void => {
      port.postMessage(message)
      work()
    }
    const { host, port: number } = order
    const server =
      order.protocol === 'tcp' ? createServer() : createSocket(host.includes(':') ? 'udp6' : 'udp4')
    servers.set(id, server)
    server.once('error', error => {
      servers.delete(id)
      reply({ id, error })
    })
    const opened = (): void => {
      const { fd } = (server as unknown as { readonly _handle: { readonly fd: number } })._handle
      reply({ id, fd })
    }
    if ('listen' in server) server.listen({ host, port: number, backlog: BACKLOG }, opened)
    else server.bind({ address: host, port: number, exclusive: true }, opened)
    return
  }
}

work()
