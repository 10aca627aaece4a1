/**
 * Runs one health check of one container run periodically. Schedules the probes and applies the success and failure
 * thresholds.
 */
import type { ActorContext, ActorRef, Behavior } from '../../actor/actor.ts'
import type { TimedCheck } from '../assignments/image-check.ts'
import type { ProbeResult, Prober, ProbeTarget } from '../prober/prober.ts'

/**
 * Sent to the owner. `healthy`: the first success, or a recovery. `failing`: the check has not passed yet. `unhealthy`:
 * the failure threshold is reached.
 */
export type ProbeEvent = { readonly type: 'probe/Verdict'; readonly runtimeId: string } & (
  | { readonly verdict: 'healthy' }
  | { readonly verdict: 'failing' | 'unhealthy'; readonly text: string }
)

/** Internal messages: a probe has returned, or the next probe is due. */
type ProbeMessage =
  | { readonly type: 'probe/Result'; readonly result: ProbeResult }
  | { readonly type: 'probe/Due' }

export type ProbeDeps = {
  readonly check: TimedCheck
  readonly target: ProbeTarget
  /** Identifies the run, so that the owner can discard a verdict about an earlier run. */
  readonly runtimeId: string
  /** The time since the run started. */
  readonly ageMs: number
  readonly prober: Pick<Prober, 'probe'>
  readonly owner: ActorRef<ProbeEvent>
}

/** The probe interval until the first success, so that a started container is noticed within a fraction of a second. */
const QUICK_INTERVAL_MS = 150
/** Quick probing lasts for the check's start period, but at least this long. */
const QUICK_PERIOD_MS = 10_000

export const probeActor = (deps: ProbeDeps): Behavior<ProbeMessage> => {
  const { check, target, runtimeId, prober, owner } = deps
  let startedAtMs = 0
  let hasSucceeded = false
  let isHealthy = false
  let failureCount = 0
  let successCount = 0
  let countedAtMs = Number.NEGATIVE_INFINITY
  let lastVerdict = ''

  const runProbe = (ctx: ActorContext<ProbeMessage>): void =>
    ctx.pipe(
      prober.probe(check, target),
      result => ({ type: 'probe/Result', result }),
      thrown => ({ type: 'probe/Result', result: { ok: false, text: String(thrown) } }),
    )

  const publish = (
    fact: { verdict: 'healthy' } | { verdict: 'failing' | 'unhealthy'; text: string },
  ): void => {
    const key = JSON.stringify(fact)
    if (key === lastVerdict) return
    lastVerdict = key
    owner.send({ type: 'probe/Verdict', runtimeId, ...fact })
  }

  const succeed = (): void => {
    hasSucceeded = true
    failureCount = 0
    successCount++
    if (!isHealthy && successCount < (check.successThreshold ?? 1)) return
    isHealthy = true
    publish({ verdict: 'healthy' })
  }

  /**
   * Failures within the start period do not count. Until the first success, at most one failure counts per regular
   * interval, however often the probes run.
   */
  const fail = (text: string, nowMs: number): void => {
    successCount = 0
    // Report `unhealthy` only once: each message is stored in the Raft log, and the failure may persist.
    if (failureCount >= check.threshold) return
    const isStarting = !hasSucceeded && nowMs - startedAtMs < check.startPeriodMs
    const isCounted = !isStarting && (hasSucceeded || nowMs - countedAtMs >= check.intervalMs)
    if (isCounted) {
      failureCount++
      countedAtMs = nowMs
    }
    if (failureCount >= check.threshold) {
      isHealthy = false
      publish({ verdict: 'unhealthy', text: failureCount === 1 ? text : `${text} (${failureCount} times)` })
    } else if (!isHealthy) publish({ verdict: 'failing', text })
  }

  const nextDelayMs = (nowMs: number): number => {
    const { intervalMs, startPeriodMs, startIntervalMs } = check
    const quickMs = Math.max(startPeriodMs, startIntervalMs === undefined ? QUICK_PERIOD_MS : intervalMs)
    const isQuick = !hasSucceeded && nowMs - startedAtMs < quickMs
    return isQuick ? (startIntervalMs ?? Math.min(intervalMs, QUICK_INTERVAL_MS)) : intervalMs
  }

  return {
    start(ctx) {
      const delayMs = Math.max(0, (check.initialDelayMs ?? 0) - deps.ageMs)
      startedAtMs = ctx.monotonicMs() + delayMs
      // Docker Engine's first probe comes after one interval, so earlier failures must not count.
      if (check.startIntervalMs !== undefined) countedAtMs = startedAtMs
      if (delayMs > 0) ctx.after(delayMs, { type: 'probe/Due' })
      else runProbe(ctx)
    },
    receive(message, ctx) {
      if (message.type === 'probe/Due') return runProbe(ctx)
      const nowMs = ctx.monotonicMs()
      if (message.result.ok) succeed()
      else if (message.result.isSkipped !== true) fail(message.result.text, nowMs)
      ctx.after(nextDelayMs(nowMs), { type: 'probe/Due' })
    },
  }
}
