/** The certificates of sites, as the proxy of every node needs them: decrypted at the first handshake that asks for one. */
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

/** Visitors choose the names. */
const HOSTS_CACHED_MAX = 1_000

export const serveCertificates = ({ consensus, vault, log }: ServingParts): Certificates => {
  /** Plain HTTP asks for each request. The state changes in place, so its index says when the answers are outdated. */
  let known = { index: -1, rows: new Map<string, ClusterObject | null>() }
  const contexts = new WeakMap<KeyPair, SecureContext>()
  const reported = new WeakSet<ClusterObject>()
  const isOwnToken = createTokenCheck(consensus)

  const findRow = (host: string): ClusterObject | null => {
    const state = consensus.state()
    if (known.index !== state.index || known.rows.size >= HOSTS_CACHED_MAX)
      known = { index: state.index, rows: new Map() }
    if (!known.rows.has(host)) known.rows.set(host, findCertificate(state, host))
    return known.rows.get(host) ?? null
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
