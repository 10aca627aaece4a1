/** Connections to pods that requests share one after the other. */
import { Pool } from 'undici'
import { textOf } from '../../transport/host-port.ts'
import type { Resolver, Target } from '../proxy/route.ts'

/** Beyond one lost packet, whose repetition comes after 1 s. */
export const DIAL_MS = 2_000
/** As for requests. Single sign-on sets several cookies of 4 KiB at once. */
export const RESPONSE_HEADER_BYTES_MAX = 32 * 1024
/** Shorter than servers keep a silent connection, which would close it just when the next request comes. */
const SILENT_MS = 4_000

export class Upstreams {
  readonly #pools = new Map<string, { readonly place: string; readonly pool: Pool }>()
  readonly #scheme: 'http' | 'https'

  /** With HTTPS, the certificate must be valid for the `Host` of each request. */
  constructor(scheme: 'http' | 'https' = 'http') {
    this.#scheme = scheme
  }

  of(target: Pick<Target, 'address' | 'port'>, resolver?: Resolver): Pool {
    const place = keyOf(target)
    const key = sharingKeyOf(place, resolver)
    const known = this.#pools.get(key)
    if (known !== undefined) return known.pool
    const pool = new Pool(`${this.#scheme}://${place}`, {
      allowH2: false,
      maxHeaderSize: RESPONSE_HEADER_BYTES_MAX,
      connect: { timeout: DIAL_MS, ...(resolver && { lookup: resolver.lookup }) },
      keepAliveTimeout: SILENT_MS,
      // An answer may take as long as the application needs.
      headersTimeout: 0,
      bodyTimeout: 0,
    })
    this.#pools.set(key, { place, pool })
    return pool
  }

  /** Ends the connections to all other places, when their requests are answered. */
  keepOnly(targets: Iterable<Pick<Target, 'address' | 'port'>>): void {
    if (this.#pools.size === 0) return
    const kept = new Set([...targets].map(keyOf))
    for (const [key, { place, pool }] of this.#pools)
      if (!kept.has(place)) {
        this.#pools.delete(key)
        pool.close().catch(() => undefined)
      }
  }

  stop(): void {
    for (const { pool } of this.#pools.values()) pool.destroy().catch(() => undefined)
    this.#pools.clear()
  }
}

/** Namespaces share no connections to an alias, because the name may resolve to an address that only one of them may reach. */
export const sharingKeyOf = (place: string, resolver: Resolver | undefined): string =>
  resolver === undefined ? place : `${place} ${resolver.namespace}`

const keyOf = ({ address, port }: Pick<Target, 'address' | 'port'>): string => textOf({ host: address, port })
