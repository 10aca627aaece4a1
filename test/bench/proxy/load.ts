/** Load generators for a local server: requests on keep-alive connections, new connections, and one large response. */
import { connect } from 'node:net'

const REQUEST = 'GET / HTTP/1.1\r\nhost: web\r\n\r\n'
export const RESPONSE = 'HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nhello'
export const LARGE_REQUEST = 'large'
export const LARGE_BYTES = 256 * 1024 * 1024

export type Rate = { readonly perSecond: number; readonly p99Ms: number }

const rateOf = (latenciesMs: number[], startedMs: number): Rate => {
  const perSecond = (latenciesMs.length / (performance.now() - startedMs)) * 1_000
  return { perSecond, p99Ms: latenciesMs.sort((a, b) => a - b)[Math.floor(latenciesMs.length * 0.99)] ?? 0 }
}

/** Closed-loop load: each client sends its next request when it gets the previous response. */
export const requests = async (port: number, clients: number, forMs: number): Promise<Rate> => {
  const latenciesMs: number[] = []
  const startedMs = performance.now()
  const client = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const socket = connect({ port, host: '127.0.0.1', noDelay: true })
      let sentMs = 0
      const send = (): void => {
        sentMs = performance.now()
        if (sentMs - startedMs < forMs) socket.write(REQUEST)
        else socket.destroy()
      }
      socket.on('connect', send)
      socket.on('data', () => {
        latenciesMs.push(performance.now() - sentMs)
        send()
      })
      socket.on('error', reject)
      socket.on('close', () => resolve())
    })
  await Promise.all(Array.from({ length: clients }, client))
  return rateOf(latenciesMs, startedMs)
}

/** Opens a new connection for each request. */
export const connections = async (port: number, clients: number, forMs: number): Promise<Rate> => {
  const latenciesMs: number[] = []
  const startedMs = performance.now()
  const once = (): Promise<void> =>
    new Promise((resolve, reject) => {
      const socket = connect({ port, host: '127.0.0.1', noDelay: true }, () => socket.write(REQUEST))
      socket.on('data', () => socket.end())
      socket.on('error', reject)
      socket.on('close', () => resolve())
    })
  const client = async (): Promise<void> => {
    for (let nowMs = startedMs; nowMs - startedMs < forMs; ) {
      await once()
      const doneMs = performance.now()
      latenciesMs.push(doneMs - nowMs)
      nowMs = doneMs
    }
  }
  await Promise.all(Array.from({ length: clients }, client))
  return rateOf(latenciesMs, startedMs)
}

export const largeResponse = (port: number): Promise<{ readonly mbPerSecond: number }> =>
  new Promise((resolve, reject) => {
    const startedMs = performance.now()
    let bytes = 0
    const onread = {
      buffer: Buffer.alloc(256 * 1024),
      callback: (length: number) => {
        bytes += length
        return true
      },
    }
    const socket = connect({ port, host: '127.0.0.1', onread }, () => socket.write(LARGE_REQUEST))
    socket.on('error', reject)
    socket.on('end', () => {
      if (bytes === LARGE_BYTES) resolve({ mbPerSecond: bytes / 1e3 / (performance.now() - startedMs) })
      else reject(new Error(`received ${bytes} of ${LARGE_BYTES} bytes`))
    })
  })
