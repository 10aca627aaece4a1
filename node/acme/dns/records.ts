/** Adds and removes the TXT records of DNS-01 challenges (RFC 8555 §8.4), through any provider. */
import { backoffMs } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import type { Log } from '../../diagnostics/log.ts'
import { transientError } from '../order-error.ts'
import { sleep, withTimeout } from '../timers.ts'
import { runHook } from './hook.ts'
import { findNameServers, locateRecord, probeRecord } from './lookup.ts'
import type { DnsProvider, TxtRecord } from './providers.ts'
import { sendUpdate } from './rfc2136.ts'

/** Hooks call the APIs of providers, and some wait for the change to take effect. */
const TIMEOUT_MS = { rfc2136: 30_000, hook: 120_000 } as const
const PROBE_MS = 250
const PROBE_MS_MAX = 5_000

/** Each function has a time limit, and throws OrderError. */
export type DnsRecords = {
  /** Where the record for a hostname belongs. Never outside the provider's zones. */
  locate(provider: DnsProvider, host: string): Promise<Omit<TxtRecord, 'value'>>
  /** Resolves when the record has reached the name servers of its zone. */
  add(provider: DnsProvider, record: TxtRecord, signal: AbortSignal): Promise<void>
  /** Idempotent. It takes no signal, because it also cleans up after an abort. */
  remove(provider: DnsProvider, record: TxtRecord): Promise<void>
  /** A domain and its wildcard share a record name. Hooks written for lego may replace all its values, so their challenges take turns. */
  withLock(provider: DnsProvider, record: TxtRecord, work: () => Promise<void>): Promise<void>
}

export const createDnsRecords = (clock: Clock, log: Log): DnsRecords => {
  /** The end of the queue for each record name. */
  const locks = new Map<string, Promise<void>>()

  const update = (
    { updater }: DnsProvider,
    action: 'add' | 'remove',
    record: TxtRecord,
    outer?: AbortSignal,
  ): Promise<void> => {
    const timeoutMs = TIMEOUT_MS[updater.type]
    const who =
      updater.type === 'hook' ? 'the DNS hook did not end' : 'the name server did not answer the update'
    const error = transientError(`${who} within ${timeoutMs / 1_000} s`)
    return withTimeout({ clock, timeoutMs, error, ...(outer && { signal: outer }) }, signal =>
      updater.type === 'hook'
        ? runHook(updater, { action, record, log, signal })
        : sendUpdate(updater, { action, record, nowMs: clock.wallMs(), signal }),
    )
  }

  const awaitPropagation = async (
    provider: DnsProvider,
    record: TxtRecord,
    signal: AbortSignal,
  ): Promise<void> => {
    const deadlineMs = clock.monotonicMs() + provider.propagationTimeoutMs
    const servers = await findNameServers(provider, record.zone)
    for (let probes = 0; ; probes++) {
      const results = await Promise.all(servers.map(server => probeRecord(server, record)))
      if (results.every(result => result === 'present')) return
      if (clock.monotonicMs() >= deadlineMs) {
        const lagging = servers[results.indexOf('absent')]
        // A firewall may keep this node from name servers that the CA reaches. The timeout has then served as a fixed delay.
        if (lagging === undefined) return
        const seconds = provider.propagationTimeoutMs / 1_000
        throw transientError(
          `the TXT record ${record.name} did not reach ${lagging.name} within ${seconds} s`,
        )
      }
      await sleep(clock, backoffMs(PROBE_MS, PROBE_MS_MAX, probes), signal)
    }
  }

  return {
    locate: locateRecord,
    async add(provider, record, signal) {
      await update(provider, 'add', record, signal)
      await awaitPropagation(provider, record, signal)
    },
    remove: (provider, record) => update(provider, 'remove', record),
    async withLock({ updater }, { name }, work) {
      if (updater.type !== 'hook') return work()
      const turn = (locks.get(name) ?? Promise.resolve()).then(work, work)
      locks.set(name, turn)
      try {
        await turn
      } finally {
        if (locks.get(name) === turn) locks.delete(name)
      }
    },
  }
}
