/**
 * Forwards DNS queries to the upstream name servers. Each query gets a random ID and its own socket, which makes
 * responses hard to spoof.
 */
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { connect, isIPv6 } from 'node:net'
import type { Clock } from '../../async/clock.ts'
import type { NameServer, NameServers } from './host-name-servers.ts'
import { asStream, isResponseTo, messageIn, RCODE, resultOf } from './message.ts'

export type Transport = 'datagram' | 'stream'

/** Resolves with the response, which carries the query's original ID, or with null if no server responded in time. */
export type Forward = (query: Buffer, transport: Transport) => Promise<Buffer | null>

/**
 * The delay before the next server is also queried (a hedged request): the first may still respond. Pods switch to
 * their fallback DNS after 1 s.
 */
const NEXT_SERVER_MS = 800
const TIMEOUT_MS = 5_000
/** Response codes after which the next server is tried. */
const RETRY_CODES: readonly number[] = [RCODE.failed, RCODE.notDone, RCODE.refused]

export const createForward = (clock: Clock, nameServers: NameServers): Forward => {
  /** The server that last responded. It is queried first, so a dead server delays only one query. */
  let best: NameServer | null = null

  return async (query, transport) => {
    const found = await nameServers()
    const isBest = ({ address, port }: NameServer): boolean => address === best?.address && port === best.port
    const servers = [...found.filter(isBest), ...found.filter(server => !isBest(server))]
    const outgoing = Buffer.from(query)
    outgoing.writeUInt16BE(randomInt(2 ** 16), 0)
    const { promise, resolve } = Promise.withResolvers<Buffer | null>()
    const open = new Set<() => void>()
    let fallback: Buffer | null = null
    let cancelNext = (): void => undefined
    const finish = (response: Buffer | null): void => {
      cancelNext()
      cancelAll()
      for (const close of open) close()
      response?.writeUInt16BE(query.readUInt16BE(0), 0)
      resolve(response)
    }
    const cancelAll = clock.after(TIMEOUT_MS, () => finish(fallback))
    const tryNext = (): void => {
      cancelNext()
      const server = servers.shift()
      if (server === undefined) {
        if (open.size === 0) finish(fallback)
        return
      }
      cancelNext = clock.after(NEXT_SERVER_MS, tryNext)
      const close = SEND[transport](server, outgoing, response => {
        open.delete(close)
        if (response !== null && !RETRY_CODES.includes(resultOf(response))) {
          best = server
          return finish(response)
        }
        fallback ??= response
        tryNext()
      })
      open.add(close)
    }
    tryNext()
    return promise
  }
}

/**
 * Sends one query. Calls `done` once and asynchronously, with null on failure. The returned function cancels the query
 * without calling `done`.
 */
type Send = (server: NameServer, query: Buffer, done: (response: Buffer | null) => void) => () => void

const sendOverUdp: Send = ({ address, port }, query, done) => {
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4')
  const { end, cancel } = once(() => socket.close(), done)
  socket.on('error', () => end(null))
  socket.on('message', response => {
    if (isResponseTo(query, response)) end(response)
  })
  // A connected UDP socket receives datagrams only from this server.
  socket.on('connect', () => socket.send(query))
  socket.connect(port, address)
  return cancel
}

const sendOverTcp: Send = ({ address, port }, query, done) => {
  const socket = connect({ host: address, port })
  const { end, cancel } = once(() => socket.destroy(), done)
  let read = Buffer.alloc(0)
  socket.on('error', () => end(null))
  socket.on('end', () => end(null))
  socket.on('data', chunk => {
    read = Buffer.concat([read, chunk])
    const response = messageIn(read)
    if (response !== null) end(isResponseTo(query, response) ? response : null)
  })
  socket.write(asStream(query))
  return cancel
}

const once = (close: () => void, done: (response: Buffer | null) => void) => {
  let isOpen = true
  const cancel = (): void => {
    if (isOpen) close()
    isOpen = false
  }
  const end = (response: Buffer | null): void => {
    if (!isOpen) return
    cancel()
    done(response)
  }
  return { end, cancel }
}

const SEND: Readonly<Record<Transport, Send>> = { datagram: sendOverUdp, stream: sendOverTcp }
