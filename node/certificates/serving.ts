/** The certificates of sites, as servers of every node need them: decrypted at the first handshake that asks for one. */
import { createSecureContext, type SecureContext } from 'node:tls'
import type { ClusterObject, State } from '../../scheduler/index.ts'
import type { Log } from '../log.ts'
import type { Certificates } from '../network/sites/certificates.ts'
import type { NamedConfig, Vault } from '../secrets/vault.ts'
import { answerFor } from './authority.ts'
import { ACCOUNT, ACCOUNT_KEY, findCertificate } from './names.ts'
import { readValue } from './read-value.ts'

export type ServingParts = {
  readonly state: () => State
  readonly vault: Pick<Vault, 'open'>
  readonly log: Log
}

/** Visitors choose the names. */
const HOSTS_CACHED_MAX = 1_000
const TOKEN = /^[\w-]{1,256}$/

/** By row, which never changes. What has failed is tried again: the key of secrets may come later. */
const remembered = <Value>(
  open: (row: ClusterObject) => Promise<Value>,
): ((row: ClusterObject) => Promise<Value>) => {
  const known = new WeakMap<ClusterObject, Promise<Value>>()
  return async row => {
    const value = known.get(row) ?? open(row)
    known.set(row, value)
    try {
      return await value
    } catch (thrown) {
      known.delete(row)
      throw thrown
    }
  }
}

export const certificatesOf = ({ state, vault, log }: ServingParts): Certificates => {
  /** Plain HTTP asks for each request. The state changes in place, so its index says when the answers are outdated. */
  let known = { index: -1, rows: new Map<string, ClusterObject | null>() }

  const rowFor = (host: string): ClusterObject | null => {
    const now = state()
    if (known.index !== now.index || known.rows.size >= HOSTS_CACHED_MAX)
      known = { index: now.index, rows: new Map() }
    if (!known.rows.has(host)) known.rows.set(host, findCertificate(now, host))
    return known.rows.get(host) ?? null
  }

  /** Null: it is none. */
  const read = async ({
    spec,
  }: ClusterObject): Promise<{ readonly cert: Buffer; readonly key: Buffer } | null> => {
    if (spec.type !== 'config') return null
    const values = await vault.open(spec as NamedConfig)
    const [cert, key] = ['tls.crt', 'tls.key'].map(name => values.get(name))
    if (cert !== undefined && key !== undefined) return { cert: Buffer.from(cert), key: Buffer.from(key) }
    log.warn('a secret is no certificate', { name: spec.name, reason: 'it needs tls.crt and tls.key' })
    return null
  }

  const contextOf = remembered(async (row): Promise<SecureContext | null> => {
    const files = await read(row)
    return files && createSecureContext({ ...files, minVersion: 'TLSv1.2' })
  })
  const textOf = remembered(async row => {
    const files = await read(row)
    return files && `${files.cert}\n${files.key}`
  })

  return {
    has: host => rowFor(host) !== null,
    async contextFor(host) {
      const row = rowFor(host)
      return row && contextOf(row)
    },
    async textFor(host) {
      const row = rowFor(host)
      return row && textOf(row)
    },
    async answerTo(token) {
      if (!TOKEN.test(token)) return null
      const key = await readValue(state(), ACCOUNT, ACCOUNT_KEY, vault)
      return key === null ? null : answerFor(token, key)
    },
  }
}
