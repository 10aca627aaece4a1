/** Pools of keep-alive HTTP/1.1 connections to pods. */
import { buildConnector } from 'undici'
import { formatHostPort } from '../../transport/host-port.ts'
import type { Resolver, Target } from '../proxy/balancer.ts'
import { ClientPool } from './client-pool.ts'

/** The connect timeout. It allows for one lost SYN, which is retransmitted after 1 s. */
export const DIAL_MS = 2_000
/** The same limit as for requests. Single sign-on can set several 4 KiB cookies at once. */
export const RESPONSE_HEADER_BYTES_MAX = 32 * 1024
/**
 * Shorter than the keep-alive timeout of common servers, which could otherwise close a connection just as it is reused.
 */
const IDLE_MS = 4_000

export class Upstreams {
  readonly #pools = new Map<string, { readonly host: string; readonly pool: ClientPool }>()
  readonly #scheme: 'http' | 'https'

  /** With HTTPS, the server's certificate must be valid for the `Host` of each request. */
  constructor(scheme: 'http' | 'https' = 'http') {
    this.#scheme = scheme
  }

  of(target: Pick<Target, 'address' | 'port'>, resolver?: Resolver): ClientPool {
    const host = keyOf(target)
    const key = sharingKeyOf(host, resolver)
    const known = this.#pools.get(key)
    if (known !== undefined) return known.pool
    const pool = new ClientPool(`${this.#scheme}://${host}`, {
      allowH2: false,
      maxHeaderSize: RESPONSE_HEADER_BYTES_MAX,
      // One connector for all clients, so that they share its cache of TLS sessions.
      connect: buildConnector({
        allowH2: false,
        timeout: DIAL_MS,
        ...(resolver && { lookup: resolver.lookup }),
      }),
      keepAliveTimeout: IDLE_MS,
      // No timeouts: a response may take as long as the application needs.
      headersTimeout: 0,
      bodyTimeout: 0,
    })
    this.#pools.set(key, { host, pool })
    return pool
  }

  /** Closes the pools of all backends except `targets`, once their requests have completed. */
  keepOnly(targets: Iterable<Pick<Target, 'address' | 'port'>>): void {
    if (this.#pools.size === 0) return
    const current = new Set([...targets].map(keyOf))
    for (const [key, { host, pool }] of this.#pools)
      if (!current.has(host)) {
        this.#pools.delete(key)
        pool.close().catch(() => undefined)
      }
  }

  stop(): void {
    for (const { pool } of this.#pools.values()) pool.destroy().catch(() => undefined)
    this.#pools.clear()
  }
}

/**
 * The key of a connection pool. Namespaces never share connections to an ExternalName host, because it may resolve to
 * an address that only one of them may access.
 */
export const sharingKeyOf = (host: string, resolver: Resolver | undefined): string =>
  resolver === undefined ? host : `${host} ${resolver.namespace}`

const keyOf = ({ address, port }: Pick<Target, 'address' | 'port'>): string =>
  formatHostPort({ host: address, port })
