/** The server's certificate. It is issued once the cluster's key is known, and renewed after two thirds of its lifetime. */
import type { Cluster } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { type Issued, issue } from '../../ca/cluster-ca.ts'
import type { Log } from '../../diagnostics/log.ts'

/** Timers stop while the machine is suspended, so the expiry is checked this often. */
const LOOK_EVERY_MS = 15 * 60_000

export type CertificateDeps = {
  cluster(): Cluster | null
  /** Calls after each change of the state; the returned function ends it. */
  subscribe(listener: () => void): () => void
  readonly name: string
  readonly hosts: readonly string[]
  readonly clock: Clock
  readonly log: Log
}

/** Calls `use` with each certificate. Open connections keep the one that they began with. */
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

  const look = (): void => {
    renewIfDue()
    const leftMs = current === null ? LOOK_EVERY_MS : dueMs(current) - clock.wallMs()
    cancel = clock.after(Math.min(LOOK_EVERY_MS, Math.max(1_000, leftMs)), look)
  }

  unsubscribe = deps.subscribe(renewIfDue)
  look()
  return {
    stop() {
      cancel()
      unsubscribe()
    },
  }
}

const dueMs = ({ fromMs, untilMs }: Issued): number => fromMs + (2 * (untilMs - fromMs)) / 3

/** A clock that was set back can also make a certificate invalid. */
const isDue = (issued: Issued, nowMs: number): boolean => nowMs >= dueMs(issued) || nowMs < issued.fromMs
