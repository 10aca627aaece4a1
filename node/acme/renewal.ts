/**
 * The certificate renewal controller, which is active on the leader. It starts a job for each hostname that is due.
 * Jobs run concurrently and never sleep through a rate limit, so one hostname cannot delay another. A site keeps its
 * current certificate if a job fails.
 */
import { setMaxListeners } from 'node:events'
import { findHostNamespaces, type State, sitesOf } from '../../scheduler/index.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'
import { chooseChallenge, type DnsProvider, readDnsProviders } from './dns/providers.ts'
import { createIssuer, type IssuerParts, type Job } from './issuer.ts'
import { ACME_CONFIG, hostsToCertify, secretNameOf, statusOf } from './names.ts'
import { OrderError } from './order-error.ts'
import { computeDueMs } from './schedule.ts'
import { EXTERNAL_ACCOUNT, PUBLIC_DIRECTORY, readAcmeServer } from './settings.ts'

export type RenewalParts = IssuerParts & { readonly consensus: Pick<Consensus, 'subscribe'> }

/** The interval for detecting due hostnames, changed settings and leadership changes. */
const CHECK_EVERY_MS = 10_000
/** The delay after a job whose status could not be written. Without it, the job would restart immediately. */
const HOLD_MS = 60_000
/** Bulkheads: each kind of job has its own concurrency limit, so that hanging first orders cannot starve renewals. */
const JOBS_PER_KIND_MAX = 32
/** The limit per namespace within one kind, so that one tenant's hostnames leave slots for other tenants. */
const JOBS_PER_NAMESPACE_MAX = 8
/**
 * The polling interval for ACME Renewal Information (RFC 9773 §4.3). The minimum also applies to a new certificate, so
 * that a suggested window in the past cannot cause a loop of orders.
 */
const RENEWAL_INFO_MS = { min: 3_600_000, default: 6 * 3_600_000, max: 24 * 3_600_000 }

type JobKind = 'first' | 'renewal' | 'renewal-info'
type Slot = { readonly kind: JobKind; readonly namespace: string }

/** The controller's in-memory state for one term as the leader. */
type Leadership = {
  readonly term: number
  readonly controller: AbortController
  readonly running: Map<string, Slot>
  /** Both maps hold wall-clock times by hostname. */
  readonly heldUntilMs: Map<string, number>
  readonly renewalInfoDueMs: Map<string, number>
  isSwept: boolean
}

/** Returns a function that stops the controller and its jobs. */
export const startRenewal = (parts: RenewalParts): (() => void) => {
  const { consensus, vault, clock, log } = parts
  const issuer = createIssuer(parts)
  let isStopped = false
  let isChecking = false
  let isCheckQueued = false
  let cancelTimer = (): void => undefined
  let knownSites: ReturnType<typeof sitesOf> = []
  let leadership: Leadership | null = null

  const followLeadership = (): Leadership | null => {
    const { role, term } = consensus.status()
    const isLeader = role === 'leader' && !isStopped
    if (isLeader && leadership?.term === term) return leadership
    leadership?.controller.abort(new Error('this node is no longer the leader'))
    leadership = isLeader ? createLeadership(term) : null
    return leadership
  }

  const run = async (
    { running, heldUntilMs, renewalInfoDueMs }: Leadership,
    slot: Slot,
    job: Job,
  ): Promise<void> => {
    const { host } = job
    running.set(host, slot)
    let waitMs = RENEWAL_INFO_MS.min
    try {
      if (slot.kind === 'renewal-info')
        waitMs = (await issuer.followRenewalInfo(job)) ?? RENEWAL_INFO_MS.default
      else await issuer.issue(job)
    } catch (thrown) {
      if (slot.kind === 'renewal-info') {
        const retryAtMs = thrown instanceof OrderError ? thrown.facts.retryAtMs : undefined
        waitMs = retryAtMs === undefined ? RENEWAL_INFO_MS.default : retryAtMs - clock.wallMs()
        log.debug('renewal information not read', { host, error: messageOf(thrown) })
      } else {
        heldUntilMs.set(host, clock.wallMs() + HOLD_MS)
        log.warn('status of a certificate not written', { host, error: messageOf(thrown) })
      }
    }
    waitMs = Math.min(Math.max(waitMs, RENEWAL_INFO_MS.min), RENEWAL_INFO_MS.max)
    renewalInfoDueMs.set(host, clock.wallMs() + waitMs)
    running.delete(host)
    scheduleCheck(0)
  }

  const check = async (): Promise<void> => {
    const current = followLeadership()
    if (current === null || sitesOf(consensus.state()).length === 0) return
    const { term, controller, running, heldUntilMs, renewalInfoDueMs } = current
    const state = consensus.state()
    const serverVersion = sumIndexes(state, [ACME_CONFIG, EXTERNAL_ACCOUNT])
    const [server, providers] = [await readAcmeServer(state, vault), await readDnsProviders(state, vault)]
    if (current !== leadership || server === null) return
    if (!current.isSwept) void issuer.sweep(term, providers)
    current.isSwept = true

    const version = providers.reduce((sum, { index }) => sum + index, serverVersion)
    const nowMs = clock.wallMs()
    const hosts = hostsToCertify(state, { isPublic: server.directory === PUBLIC_DIRECTORY })
    const desired = new Set(hosts)
    for (const times of [heldUntilMs, renewalInfoDueMs])
      for (const host of times.keys()) if (!desired.has(host)) times.delete(host)

    const findDue = (host: string): readonly DueJob[] => {
      if (running.has(host) || (heldUntilMs.get(host) ?? 0) > nowMs) return []
      const dueMs = computeDueMs(state, host, { directory: server.directory, version })
      const isInfoDue = (renewalInfoDueMs.get(host) ?? 0) <= nowMs && statusOf(state, host)?.problem === null
      if (dueMs > nowMs && !isInfoDue) return []
      const [namespace = ''] = findHostNamespaces(state, host)
      const challenge = chooseChallenge(providers, host, namespace)
      if (challenge.type === 'none') return []
      const hasCertificate = state.objects.has(`config/${secretNameOf(host)}`)
      const kind = dueMs > nowMs ? 'renewal-info' : hasCertificate ? 'renewal' : 'first'
      return [
        { host, dueMs, kind, namespace, provider: challenge.type === 'dns-01' ? challenge.provider : null },
      ]
    }
    // Start the most overdue jobs first.
    const due = hosts.flatMap(findDue).sort((a, b) => a.dueMs - b.dueMs)
    for (const { host, provider, kind, namespace } of due) {
      const job = { host, server, provider, settingsVersion: version, term, signal: controller.signal }
      if (hasFreeSlot(running, { kind, namespace })) void run(current, { kind, namespace }, job)
    }
  }

  /** Single-flight. A check that is requested while one runs is started afterwards. */
  const checkOnce = async (): Promise<void> => {
    isChecking = true
    await check().catch(thrown => log.warn('certificates not checked', { error: messageOf(thrown) }))
    isChecking = false
    if (isCheckQueued) scheduleCheck(0)
    isCheckQueued = false
  }

  const scheduleCheck = (delayMs: number): void => {
    cancelTimer()
    if (isStopped) return
    cancelTimer = clock.after(delayMs, () => {
      if (knownSites.length > 0) scheduleCheck(CHECK_EVERY_MS)
      if (isChecking) isCheckQueued = true
      else void checkOnce()
    })
  }

  const followSites = (state: State): void => {
    const sites = sitesOf(state)
    if (sites === knownSites) return
    knownSites = sites
    scheduleCheck(0)
  }
  const unsubscribe = consensus.subscribe(({ state }) => followSites(state))
  followSites(consensus.state())
  return () => {
    isStopped = true
    unsubscribe()
    cancelTimer()
    leadership?.controller.abort(new Error('this node is stopping'))
    leadership = null
  }
}

type DueJob = Slot & { readonly host: string; readonly dueMs: number; readonly provider: DnsProvider | null }

const createLeadership = (term: number): Leadership => {
  const controller = new AbortController()
  // Every job adds an abort listener. The number of jobs is already limited, so disable the listener leak warning.
  setMaxListeners(0, controller.signal)
  return {
    term,
    controller,
    running: new Map(),
    heldUntilMs: new Map(),
    renewalInfoDueMs: new Map(),
    isSwept: false,
  }
}

const hasFreeSlot = (running: ReadonlyMap<string, Slot>, { kind, namespace }: Slot): boolean => {
  const ofKind = [...running.values()].filter(slot => slot.kind === kind)
  const ofNamespace = ofKind.filter(slot => slot.namespace === namespace)
  return ofKind.length < JOBS_PER_KIND_MAX && ofNamespace.length < JOBS_PER_NAMESPACE_MAX
}

/** Returns a version number that changes whenever one of the configs is written or removed. */
const sumIndexes = ({ objects }: State, names: readonly string[]): number =>
  names.reduce((sum, name) => sum + (objects.get(`config/${name}`)?.modifiedIndex ?? 0), 0)
