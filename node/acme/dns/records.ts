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

/** Hooks get a longer timeout, because they call provider APIs, and some wait for the change to take effect. */
const TIMEOUT_MS = { rfc2136: 30_000, hook: 120_000 } as const
const PROBE_MS = 250
const PROBE_MS_MAX = 5_000

/** Each operation has a timeout, and throws OrderError. */
export type DnsRecords = {
  /** Returns the name and zone of the TXT record for a hostname. They are never outside the provider's zones. */
  locate(provider: DnsProvider, host: string): Promise<Omit<TxtRecord, 'value'>>
  /** Adds the record, and resolves when it has propagated to the name servers of its zone. */
  add(provider: DnsProvider, record: TxtRecord, signal: AbortSignal): Promise<void>
  /** Removes the record. Idempotent. It has no abort signal, because it also cleans up after an abort. */
  remove(provider: DnsProvider, record: TxtRecord): Promise<void>
  /**
   * Serializes a hook's challenges per record name. A domain and its wildcard share one record name, and hooks written
   * for lego may replace all of its values.
   */
  withLock(provider: DnsProvider, record: TxtRecord, work: () => Promise<void>): Promise<void>
}

export const createDnsRecords = (clock: Clock, log: Log): DnsRecords => {
  /** The tail of the promise queue for each record name. */
  const locks = new Map<string, Promise<void>>()

  const update = (
    { updater }: DnsProvider,
    action: 'add' | 'remove',
    record: TxtRecord,
    outer?: AbortSignal,
  ): Promise<void> => {
    const timeoutMs = TIMEOUT_MS[updater.type]
    const what =
      updater.type === 'hook' ? 'the DNS hook did not exit' : 'the name server did not respond to the update'
    const error = transientError(`${what} within ${timeoutMs / 1_000} s`)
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
        // A firewall may block this node from name servers that the ACME server can reach. Proceed, with the timeout
        // having served as a fixed delay.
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
      const queued = (locks.get(name) ?? Promise.resolve()).then(work, work)
      locks.set(name, queued)
      try {
        await queued
      } finally {
        if (locks.get(name) === queued) locks.delete(name)
      }
    },
  }
}
