/**
 * The renewal loop, on the leader: starts a job for each hostname that is due. Jobs run concurrently and never sleep through a rate limit, so one
 * hostname delays no other. A site keeps its certificate whatever fails.
 */
import { setMaxListeners } from 'node:events'
import { findHostNamespaces, type State, sitesOf } from '../../scheduler/index.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'
import { chooseChallenge, type DnsProvider, readDnsProviders } from './dns/providers.ts'
import { createIssuer, type IssuerParts, type Job } from './issuer.ts'
import { AUTHORITY, hostsToCertify, secretNameOf, statusOf } from './names.ts'
import { OrderError } from './order-error.ts'
import { computeDueMs } from './schedule.ts'
import { EXTERNAL_ACCOUNT, PUBLIC_DIRECTORY, readAcmeServer } from './settings.ts'

export type RenewalParts = IssuerParts & { readonly consensus: Pick<Consensus, 'subscribe'> }

/** Finds what has become due, changed settings, and a new leadership. */
const CHECK_EVERY_MS = 10_000
/** After a job whose status could not be written, which would otherwise start again at once. */
const HOLD_MS = 60_000
/** Bulkheads: each kind of job has its own limit, so first orders that hang take no slot of a renewal. */
const JOBS_PER_KIND_MAX = 32
/** Within one kind, so that the hostnames of one tenant leave slots for the others. */
const JOBS_PER_NAMESPACE_MAX = 8
/** RFC 9773 §4.3. The minimum also applies to a new certificate, so that a window in the past causes no loop of orders. */
const RENEWAL_INFO_MS = { min: 3_600_000, usual: 6 * 3_600_000, max: 24 * 3_600_000 }

type JobKind = 'first' | 'renewal' | 'renewal-info'
type Slot = { readonly kind: JobKind; readonly namespace: string }

/** What this node knows during one term as the leader. */
type Leadership = {
  readonly term: number
  readonly controller: AbortController
  readonly running: Map<string, Slot>
  /** By hostname, on the wall clock. */
  readonly heldUntilMs: Map<string, number>
  readonly renewalInfoDueMs: Map<string, number>
  isSwept: boolean
}

/** The returned function stops the loop and its jobs. */
export const startRenewal = (parts: RenewalParts): (() => void) => {
  const { consensus, vault, clock, log } = parts
  const issuer = createIssuer(parts)
  let isStopped = false
  let isChecking = false
  let isCheckWanted = false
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
        waitMs = (await issuer.followRenewalInfo(job)) ?? RENEWAL_INFO_MS.usual
      else await issuer.issue(job)
    } catch (thrown) {
      if (slot.kind === 'renewal-info') {
        const retryAtMs = thrown instanceof OrderError ? thrown.facts.retryAtMs : undefined
        waitMs = retryAtMs === undefined ? RENEWAL_INFO_MS.usual : retryAtMs - clock.wallMs()
        log.debug('renewal information not read', { host, error: messageOf(thrown) })
      } else {
        heldUntilMs.set(host, clock.wallMs() + HOLD_MS)
        log.warn('status of a certificate not written', { host, error: messageOf(thrown) })
      }
    }
    renewalInfoDueMs.set(
      host,
      clock.wallMs() + Math.min(Math.max(waitMs, RENEWAL_INFO_MS.min), RENEWAL_INFO_MS.max),
    )
    running.delete(host)
    checkIn(0)
  }

  const check = async (): Promise<void> => {
    const current = followLeadership()
    if (current === null || sitesOf(consensus.state()).length === 0) return
    const { term, controller, running, heldUntilMs, renewalInfoDueMs } = current
    const state = consensus.state()
    const serverVersion = sumIndexes(state, [AUTHORITY, EXTERNAL_ACCOUNT])
    const [server, providers] = [await readAcmeServer(state, vault), await readDnsProviders(state, vault)]
    if (current !== leadership || server === null) return
    if (!current.isSwept) void issuer.sweep(term, providers)
    current.isSwept = true

    const version = providers.reduce((sum, { index }) => sum + index, serverVersion)
    const nowMs = clock.wallMs()
    const hosts = hostsToCertify(state, { isPublic: server.directory === PUBLIC_DIRECTORY })
    const wanted = new Set(hosts)
    for (const times of [heldUntilMs, renewalInfoDueMs])
      for (const host of times.keys()) if (!wanted.has(host)) times.delete(host)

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
    // The longest wait is served first.
    for (const { host, provider, kind, namespace } of hosts
      .flatMap(findDue)
      .sort((a, b) => a.dueMs - b.dueMs)) {
      const job = { host, server, provider, settingsVersion: version, term, signal: controller.signal }
      if (hasFreeSlot(running, { kind, namespace })) void run(current, { kind, namespace }, job)
    }
  }

  /** Single-flight. A check that was asked for meanwhile follows. */
  const checkOnce = async (): Promise<void> => {
    isChecking = true
    await check().catch(thrown => log.warn('certificates not checked', { error: messageOf(thrown) }))
    isChecking = false
    if (isCheckWanted) checkIn(0)
    isCheckWanted = false
  }

  const checkIn = (delayMs: number): void => {
    cancelTimer()
    if (isStopped) return
    cancelTimer = clock.after(delayMs, () => {
      if (knownSites.length > 0) checkIn(CHECK_EVERY_MS)
      if (isChecking) isCheckWanted = true
      else void checkOnce()
    })
  }

  const followSites = (state: State): void => {
    const sites = sitesOf(state)
    if (sites === knownSites) return
    knownSites = sites
    checkIn(0)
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
  // Each job listens, and the jobs have their own limits.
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

/** Changes whenever one of the configs is written or removed. */
const sumIndexes = ({ objects }: State, names: readonly string[]): number =>
  names.reduce((sum, name) => sum + (objects.get(`config/${name}`)?.modifiedIndex ?? 0), 0)
