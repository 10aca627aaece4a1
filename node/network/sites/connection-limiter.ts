/** Caps client connections. At the cap it evicts idle connections, starting with the IP address that holds the most. */
import type { Socket } from 'node:net'

type ClientConnection = {
  readonly socket: Pick<Socket, 'destroy'>
  readonly address: string
  requests: number
}

type Remote = { readonly remoteAddress?: string | undefined; readonly remotePort?: number | undefined }

/** Connections are keyed by remote address and port, because TLS wraps the accepted socket in another socket object. */
const keyOf = ({ remoteAddress, remotePort }: Remote): string => `${remoteAddress} ${remotePort}`

/** Evicts one hundredth of the cap at a time, because each eviction scans all connections. */
const EVICTION_DIVISOR = 100

export class ConnectionLimiter {
  readonly #max: number
  /** The open connections, oldest first. */
  readonly #connections = new Map<string, ClientConnection>()
  readonly #counts = new Map<string, number>()
  readonly #known = new WeakMap<object, Pick<ClientConnection, 'requests'>>()

  constructor(max: number) {
    this.#max = max
  }

  get size(): number {
    return this.#connections.size
  }

  /** Admits a connection. Returns false if the cap is reached and every other connection has a request in flight. */
  enter(socket: Socket): boolean {
    if (this.size >= this.#max && !this.#evict()) return false
    const { remoteAddress: address = '' } = socket
    const key = keyOf(socket)
    this.#connections.set(key, { socket, address, requests: 0 })
    this.#counts.set(address, (this.#counts.get(address) ?? 0) + 1)
    socket.once('close', () => this.#remove(key))
    return true
  }

  /**
   * Returns the counter of requests in flight for a request's socket, which may be the TLS wrapper of the admitted
   * socket.
   */
  find(socket: Remote & object): Pick<ClientConnection, 'requests'> {
    const known = this.#known.get(socket)
    if (known !== undefined) return known
    const connection = this.#connections.get(keyOf(socket)) ?? { requests: 0 }
    this.#known.set(socket, connection)
    return connection
  }

  /** Closes idle connections. With `isAll`, also closes those with requests in flight. */
  close({ isAll }: { readonly isAll: boolean }): void {
    for (const { socket, requests } of [...this.#connections.values()])
      if (isAll || requests === 0) socket.destroy()
  }

  #evict(): boolean {
    const topAddress = [...this.#counts].reduce((best, one) => (one[1] > best[1] ? one : best), ['', 0])[0]
    const idle = [...this.#connections].filter(([, { requests }]) => requests === 0)
    const idleOfTop = idle.filter(([, { address }]) => address === topAddress)
    const victims = (idleOfTop.length > 0 ? idleOfTop : idle).slice(
      0,
      Math.ceil(this.#max / EVICTION_DIVISOR),
    )
    for (const [key, { socket }] of victims) {
      this.#remove(key)
      socket.destroy()
    }
    return victims.length > 0
  }

  #remove(key: string): void {
    const address = this.#connections.get(key)?.address
    if (address === undefined) return
    this.#connections.delete(key)
    const count = (this.#counts.get(address) ?? 1) - 1
    if (count > 0) this.#counts.set(address, count)
    else this.#counts.delete(address)
  }
}
