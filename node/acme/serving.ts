/**
 * Provides site certificates and HTTP-01 responses to each node's reverse proxy. A certificate is decrypted at the
 * first handshake that needs it.
 */
import { createSecureContext, type SecureContext } from 'node:tls'
import type { ClusterObject } from '../../scheduler/index.ts'
import type { Consensus } from '../consensus/consensus.ts'
import type { Log } from '../diagnostics/log.ts'
import type { Certificates } from '../network/sites/certificates.ts'
import type { Vault } from '../secrets/vault.ts'
import { buildKeyAuthorization } from './account-key.ts'
import { createTokenCheck } from './challenges.ts'
import { type KeyPair, loadKeyPair } from './key-pair.ts'
import { ACCOUNT, ACCOUNT_KEY, findCertificate } from './names.ts'
import { readValue } from './read-value.ts'

export type ServingParts = {
  readonly consensus: Pick<Consensus, 'state' | 'status' | 'barrier'>
  readonly vault: Pick<Vault, 'open'>
  readonly log: Log
}

/** The cache is limited because HTTP clients choose the hostnames. */
const HOSTS_CACHED_MAX = 1_000

export const serveCertificates = ({ consensus, vault, log }: ServingParts): Certificates => {
  /**
   * Caches the certificate lookup by hostname, because plain HTTP needs it on every request. The state is mutated in
   * place, so the cache is invalidated by its log index.
   */
  let cache = { index: -1, rows: new Map<string, ClusterObject | null>() }
  const contexts = new WeakMap<KeyPair, SecureContext>()
  const reported = new WeakSet<ClusterObject>()
  const isOwnToken = createTokenCheck(consensus)

  const findRow = (host: string): ClusterObject | null => {
    const state = consensus.state()
    if (cache.index !== state.index || cache.rows.size >= HOSTS_CACHED_MAX)
      cache = { index: state.index, rows: new Map() }
    if (!cache.rows.has(host)) cache.rows.set(host, findCertificate(state, host))
    return cache.rows.get(host) ?? null
  }

  const findPair = async (host: string): Promise<KeyPair | null> => {
    const row = findRow(host)
    if (row === null) return null
    const { pair, problem } = await loadKeyPair(row, vault)
    if (problem !== null && !reported.has(row)) {
      reported.add(row)
      log.warn('a secret has no usable key pair', { name: row.spec.name, reason: problem })
    }
    return pair
  }

  return {
    has: host => findRow(host) !== null,
    async contextFor(host) {
      const pair = await findPair(host)
      if (pair === null) return null
      const { cert, key } = pair
      const context = contexts.get(pair) ?? createSecureContext({ cert, key, minVersion: 'TLSv1.2' })
      contexts.set(pair, context)
      return context
    },
    async textFor(host) {
      const pair = await findPair(host)
      return pair && `${pair.cert}\n${pair.key}`
    },
    async answerTo(token) {
      if (!(await isOwnToken(token))) return null
      const key = await readValue(consensus.state(), ACCOUNT, ACCOUNT_KEY, vault)
      return key === null ? null : buildKeyAuthorization(token, key)
    },
  }
}
