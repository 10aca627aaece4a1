/** Watches the health of one run of one container: when to ask, and how often no must be heard before it counts. */
import type { ActorContext, ActorRef, Behavior } from '../../actor/actor.ts'
import type { TimedCheck } from '../assignments/image-check.ts'
import type { ProbeResult, Prober, ProbeTarget } from '../prober/prober.ts'

/** What the owner hears: the first success and each recovery; the verdict; and why it is not healthy so far. */
export type ProbeEvent = { readonly type: 'probe/Verdict'; readonly runtimeId: string } & (
  | { readonly verdict: 'healthy' }
  | { readonly verdict: 'failing' | 'unhealthy'; readonly text: string }
)

/** Private: an answer came back, or it is time to ask again. */
type ProbeMessage =
  | { readonly type: 'probe/Answered'; readonly result: ProbeResult }
  | { readonly type: 'probe/Due' }

export type ProbeDeps = {
  readonly check: TimedCheck
  readonly target: ProbeTarget
  /** Names the run, so that a verdict about a former one is recognised. */
  readonly runtimeId: string
  /** Since the start of the run. */
  readonly ageMs: number
  readonly prober: Pick<Prober, 'probe'>
  readonly owner: ActorRef<ProbeEvent>
}

/** Until the first success questions come this quickly, so that a start is noticed within a fraction of a second. */
const QUICK_INTERVAL_MS = 150
/** Quick questions end with the start period, or after this where that is shorter. */
const QUICK_PERIOD_MS = 10_000

export const probeActor = (deps: ProbeDeps): Behavior<ProbeMessage> => {
  const { check, target, runtimeId, prober, owner } = deps
  let startedAtMs = 0
  let hasSucceeded = false
  let isHealthy = false
  let failureCount = 0
  let successCount = 0
  let countedAtMs = Number.NEGATIVE_INFINITY
  let told = ''

  const ask = (ctx: ActorContext<ProbeMessage>): void =>
    ctx.pipe(
      prober.probe(check, target),
      result => ({ type: 'probe/Answered', result }),
      thrown => ({ type: 'probe/Answered', result: { ok: false, text: String(thrown) } }),
    )

  const tell = (fact: { verdict: 'healthy' } | { verdict: 'failing' | 'unhealthy'; text: string }): void => {
    const key = JSON.stringify(fact)
    if (key === told) return
    told = key
    owner.send({ type: 'probe/Verdict', runtimeId, ...fact })
  }

  const succeed = (): void => {
    hasSucceeded = true
    failureCount = 0
    successCount++
    if (!isHealthy && successCount < (check.successThreshold ?? 1)) return
    isHealthy = true
    tell({ verdict: 'healthy' })
  }

  /** A failure counts once per interval and never within the start period, however quickly the questions come. */
  const fail = (text: string, nowMs: number): void => {
    successCount = 0
    // Said once: each sentence ends up in the log, and this may last.
    if (failureCount >= check.threshold) return
    const isStarting = !hasSucceeded && nowMs - startedAtMs < check.startPeriodMs
    const isCounted = !isStarting && (hasSucceeded || nowMs - countedAtMs >= check.intervalMs)
    if (isCounted) {
      failureCount++
      countedAtMs = nowMs
    }
    if (failureCount >= check.threshold) {
      isHealthy = false
      tell({ verdict: 'unhealthy', text: failureCount === 1 ? text : `${text} (${failureCount} times)` })
    } else if (!isHealthy) tell({ verdict: 'failing', text })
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
      else ask(ctx)
    },
    receive(message, ctx) {
      if (message.type === 'probe/Due') return ask(ctx)
      const nowMs = ctx.monotonicMs()
      if (message.result.ok) succeed()
      else if (message.result.isUnasked !== true) fail(message.result.text, nowMs)
      ctx.after(nextDelayMs(nowMs), { type: 'probe/Due' })
    },
  }
}
