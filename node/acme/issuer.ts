/**
 * Issues the certificate for one hostname: preflight check, order, challenge, and storing the result. renewal.ts
 * decides when this runs.
 */
import { X509Certificate } from 'node:crypto'
import type { State } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { type AddressGuard, denyNodeLocal } from '../runtime/guarded-get.ts'
import type { Vault } from '../secrets/vault.ts'
import { buildKeyAuthorization, buildTxtValue } from './account-key.ts'
import { challengeNameOf, createPreflightToken, listChallenges, type PendingChallenge } from './challenges.ts'
import type { OrderCertificate, Solver } from './client.ts'
import type { DnsProvider } from './dns/providers.ts'
import type { DnsRecords } from './dns/records.ts'
import { parseKeyPair } from './key-pair.ts'
import { secretNameOf, statusOf } from './names.ts'
import { OrderError } from './order-error.ts'
import type { Preflight } from './preflight.ts'
import { readValue } from './read-value.ts'
import { buildCertificateId, type FetchRenewalInfo } from './renewal-info.ts'
import { type Outcome, statusAfter, statusInWindow } from './schedule.ts'
import type { AcmeServer } from './settings.ts'
import { createStore } from './store.ts'

export type IssuerParts = {
  readonly consensus: Pick<Consensus, 'state' | 'status' | 'submit'>
  readonly vault: Pick<Vault, 'open' | 'seal'>
  readonly clock: Clock
  readonly log: Log
  readonly order: OrderCertificate
  readonly fetchRenewalInfo: FetchRenewalInfo
  readonly preflight: Preflight
  readonly dns: DnsRecords
}

export type Job = {
  readonly host: string
  readonly server: AcmeServer
  /** The DNS provider for a DNS-01 challenge. Null for HTTP-01. */
  readonly provider: DnsProvider | null
  readonly settingsVersion: number
  /** The Raft term in which this node is the leader. */
  readonly term: number
  readonly signal: AbortSignal
}

export type Issuer = {
  /**
   * Makes one attempt, and stores its outcome as the hostname's status. Throws only if the status cannot be written.
   */
  issue(job: Job): Promise<void>
  /**
   * Fetches the server's suggested renewal window (ARI), and reschedules the renewal into it. Returns the server's
   * `Retry-After`, if any. Throws on failure.
   */
  followRenewalInfo(job: Job): Promise<number | null>
  /** Withdraws the challenges that earlier leaders have left behind. */
  sweep(term: number, providers: readonly DnsProvider[]): Promise<void>
}

export const createIssuer = (parts: IssuerParts): Issuer => {
  const { consensus, vault, clock, log, order, fetchRenewalInfo, preflight, dns } = parts
  const store = createStore(parts)

  /**
   * Removes a challenge and its TXT record. Never throws, because a failed cleanup must not fail a successful order.
   */
  const withdraw = async (
    name: string,
    pending: PendingChallenge,
    provider: DnsProvider | null,
  ): Promise<void> => {
    const record = pending.dns?.record
    const warn = (message: string) => (thrown: unknown) =>
      log.warn(message, { record: record?.name, error: messageOf(thrown) })
    if (record !== undefined && provider !== null)
      await dns.remove(provider, record).catch(warn('TXT record of a challenge not removed'))
    await store.removeChallenge(name).catch(warn('challenge not withdrawn'))
  }

  const createSolver = ({ host, provider, term, signal }: Job, accountKey: string): Solver => ({
    type: provider === null ? 'http-01' : 'dns-01',
    async solve(token, validate) {
      const publish = async (pending: PendingChallenge, present: () => Promise<void>): Promise<void> => {
        const name = challengeNameOf(token)
        await store.putChallenge(name, pending)
        try {
          await present()
          await validate()
        } finally {
          await withdraw(name, pending, provider)
        }
      }
      if (provider === null) return publish({ term }, async () => undefined)
      const record = { ...(await dns.locate(provider, host)), value: buildTxtValue(token, accountKey) }
      return dns.withLock(provider, record, () =>
        publish({ term, dns: { provider: provider.name, record } }, () => dns.add(provider, record, signal)),
      )
    },
  })

  const readCertificateId = async (host: string): Promise<string | null> => {
    try {
      const text = await readValue(consensus.state(), secretNameOf(host), 'tls.crt', vault)
      return text === null ? null : buildCertificateId(new X509Certificate(text))
    } catch {
      // A corrupt certificate is renewed without an ARI identifier.
      return null
    }
  }

  const attempt = async (job: Job): Promise<Outcome> => {
    const { host, server, provider, signal } = job
    const accountKey = await store.ensureAccountKey()
    if (provider === null) {
      const token = createPreflightToken()
      const expected = buildKeyAuthorization(token, accountKey)
      const guard = createGuard(consensus.state())
      const problem = await preflight({ host, token, expected, guard, signal })
      if (problem !== null) return { type: 'preflight', problem }
    }
    const [solver, replaces] = [createSolver(job, accountKey), await readCertificateId(host)]
    const { certificate, key } = await order({ host, server, accountKey, solver, replaces, signal })
    const pair = parseKeyPair(certificate, key)
    if (typeof pair === 'string') throw new Error(`the ACME server sent an unusable certificate: ${pair}`)
    await store.putCertificate(host, certificate, key)
    const { validFromDate, validToDate } = pair.leaf
    log.info('certificate ordered', { host, until: validToDate.toISOString() })
    return { type: 'ordered', beganMs: validFromDate.getTime(), endsMs: validToDate.getTime() }
  }

  return {
    async issue(job) {
      const { host, server, settingsVersion, term, signal } = job
      const outcome = await attempt(job).catch(outcomeOf)
      if (outcome.type !== 'ordered') {
        // Do not record a failure after losing leadership. The next leader withdraws this leader's challenges, which
        // may have caused it.
        if (signal.aborted || consensus.status().term !== term) return
        log.warn('certificate not ordered', { host, reason: outcome.problem })
      }
      const settings = { directory: server.directory, version: settingsVersion }
      await store.putStatus(
        host,
        statusAfter(statusOf(consensus.state(), host), outcome, clock.wallMs(), settings),
      )
    },
    async followRenewalInfo({ host, server, signal }) {
      const certificateId = await readCertificateId(host)
      const info = certificateId === null ? null : await fetchRenewalInfo(server, certificateId, signal)
      const before = statusOf(consensus.state(), host)
      if (info === null || before === null) return null
      const status = statusInWindow(before, info, Math.random())
      if (status !== before) await store.putStatus(host, status)
      return info.retryAfterMs
    },
    async sweep(term, providers) {
      for (const { name, ...pending } of listChallenges(consensus.state()))
        if (pending.term !== term)
          await withdraw(name, pending, providers.find(each => each.name === pending.dns?.provider) ?? null)
    },
  }
}

const createGuard = ({ cluster }: State): AddressGuard =>
  denyNodeLocal(cluster?.network === undefined ? [] : [cluster.network.pods, cluster.network.services])

const outcomeOf = (thrown: unknown): Outcome => {
  const problem = messageOf(thrown)
  if (!(thrown instanceof OrderError)) return { type: 'refused', problem }
  const { isTransient, retryAtMs } = thrown.facts
  return {
    type: isTransient ? 'transient' : 'refused',
    problem,
    ...(retryAtMs === undefined ? {} : { retryAtMs }),
  }
}
