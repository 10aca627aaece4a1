/**
 * The API server's TLS certificate. It is issued once the cluster CA's key is known, and renewed after two thirds of
 * its lifetime.
 */
import type { Cluster } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { type Issued, issue } from '../../ca/cluster-ca.ts'
import type { Log } from '../../diagnostics/log.ts'

/** Timers stop while the machine is suspended, so the expiry is checked this often. */
const CHECK_EVERY_MS = 15 * 60_000

export type CertificateDeps = {
  cluster(): Cluster | null
  /** Calls the listener after each state change. The returned function unsubscribes. */
  subscribe(listener: () => void): () => void
  readonly name: string
  readonly hosts: readonly string[]
  readonly clock: Clock
  readonly log: Log
}

/** Calls `use` with each new certificate. Open connections keep the certificate of their handshake. */
export const startRenewal = (deps: CertificateDeps, use: (issued: Issued) => void): { stop(): void } => {
  const { clock, log } = deps
  let current: Issued | null = null
  let cancel = (): void => undefined
  let unsubscribe = (): void => undefined

  const renewIfDue = (): void => {
    const cluster = deps.cluster()
    const nowMs = clock.wallMs()
    if (cluster === null || (current !== null && !isDue(current, nowMs))) return
    const { name, hosts } = deps
    current = issue(cluster, { name, hosts, nowMs })
    log.info('certificate issued', { until: new Date(current.untilMs).toISOString() })
    unsubscribe()
    use(current)
  }

  const check = (): void => {
    renewIfDue()
    const leftMs = current === null ? CHECK_EVERY_MS : dueMs(current) - clock.wallMs()
    cancel = clock.after(Math.min(CHECK_EVERY_MS, Math.max(1_000, leftMs)), check)
  }

  unsubscribe = deps.subscribe(renewIfDue)
  check()
  return {
    stop() {
      cancel()
      unsubscribe()
    },
  }
}

const dueMs = ({ fromMs, untilMs }: Issued): number => fromMs + (2 * (untilMs - fromMs)) / 3

/** Renewal is also due if the clock was set back to before the certificate's validity period. */
const isDue = (issued: Issued, nowMs: number): boolean => nowMs >= dueMs(issued) || nowMs < issued.fromMs
