/**
 * The scheduling loop. Runs on the leader, computes a plan soon after each state change, and commits one plan at a time
 * to the Raft log.
 */
import {
  backoffMs,
  nextDueMs,
  type OfferBook,
  type Outcome,
  PLAN_CHANGES_MAX,
  PlanMemory,
  type PodId,
  plan,
} from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { failureOf } from '../diagnostics/errors.ts'
import { planningTimes } from '../schedules/calendar.ts'

export type PlannerDeps = {
  readonly consensus: Pick<Consensus, 'state' | 'changes' | 'subscribe' | 'submit'>
  /** Returns a random seed to break ties between equally good nodes. */
  readonly seed: () => number
  /** Resource offers for the connected Mesos frameworks. If absent, no offers are made. */
  readonly offers?: OfferBook
}

export type PlannerMessage =
  | { readonly type: 'planner/StateChanged' }
  | { readonly type: 'planner/Plan' }
  | { readonly type: 'planner/Applied'; readonly outcome: Outcome }
  | { readonly type: 'planner/Failed'; readonly thrown: unknown; readonly changeCount: number }

/** Debounces state changes, so that one plan covers a whole burst. */
const DEBOUNCE_MS = 5
/** The pause after a plan, as a multiple of its duration. It limits planning to a quarter of the time. */
const PAUSE_FACTOR = 3
/**
 * Planning blocks the event loop. A plan that takes longer than this halves the next plan's size, and placement stops
 * after this time once it has `PODS_MIN` pods.
 */
const TOOK_MS_MAX = 20
const PODS_MIN = 250
/** The minimum pause after an empty plan. Most changes in a busy cluster need no scheduling. */
const EMPTY_PAUSE_MS = 25
/** The resync interval. It is only a safety net, because state changes and deadlines trigger plans. */
const IDLE_MS_MAX = 2_000
const REFUSED_MS = 10
const REFUSED_MS_MAX = 1_000
const FAILED_MS = 100
const SUBMIT_TIMEOUT_MS = 5_000
/** Besides its pod changes, a plan may contain as many updates of pending replicas. */
const CHANGES_MAX = 2 * PLAN_CHANGES_MAX

/**
 * Returns the `isOverdue` option for one plan. Its timer starts with placement, because placing fewer pods would only
 * repeat the work before it more often.
 */
export const createPlacingTimer = (monotonicMs: () => number): ((placedCount: number) => boolean) => {
  let startedMs: number | null = null
  return placedCount => {
    startedMs ??= monotonicMs()
    return placedCount >= PODS_MIN && monotonicMs() - startedMs > TOOK_MS_MAX
  }
}

export const plannerActor = ({ consensus, seed, offers }: PlannerDeps): Behavior<PlannerMessage> => {
  let unsubscribe: () => void = () => undefined
  let leadsSinceMs = 0
  let isNotified = false
  let isSubmitting = false
  let refusedCount = 0
  let notBeforeMs = 0
  /**
   * How many changes fit in one Raft entry. Any prefix of a plan is a valid plan, because no change depends on a later
   * one.
   */
  let changesMax = CHANGES_MAX
  let podsMax = PLAN_CHANGES_MAX
  let memory: PlanMemory | null = null
  let planned: { readonly atMs: number; readonly cancel: () => void } | null = null

  /** Schedules a plan, unless one is already scheduled earlier. */
  const planIn = (delayMs: number, ctx: ActorContext<PlannerMessage>): void => {
    const atMs = Math.max(ctx.monotonicMs() + delayMs, notBeforeMs)
    if (planned !== null && planned.atMs <= atMs) return
    planned?.cancel()
    planned = { atMs, cancel: ctx.after(atMs - ctx.monotonicMs(), { type: 'planner/Plan' }) }
  }

  const planNow = (ctx: ActorContext<PlannerMessage>): void => {
    planned = null
    if (isSubmitting) return
    const startedMs = ctx.monotonicMs()
    const nowMs = ctx.wallMs()
    const state = consensus.state()
    memory ??= new PlanMemory(state)
    memory.follow(state, consensus.changes())
    const { nextTime, isComplete } = planningTimes()
    const podId = (): PodId => randomPodId(ctx)
    const now = { nowMs, seed: seed() }
    const offered = offers?.renew({ ...now, state, nodes: memory.nodes })
    const options = { ...now, leadsSinceMs, podId, nextTime, memory, changesMax: podsMax, offered }
    const isOverdue = createPlacingTimer(() => ctx.monotonicMs())
    const full = plan(state, { ...options, isOverdue })
    const tookMs = ctx.monotonicMs() - startedMs
    if (tookMs > TOOK_MS_MAX) podsMax = Math.max(PODS_MIN, Math.floor(podsMax / 2))
    else if (tookMs < TOOK_MS_MAX / 2) podsMax = Math.min(PLAN_CHANGES_MAX, podsMax * 2)
    const pauseMs = Math.max(PAUSE_FACTOR * tookMs, full === null ? EMPTY_PAUSE_MS : 0)
    notBeforeMs = ctx.monotonicMs() + pauseMs
    if (full === null) {
      const dueMs = nextDueMs(state, nowMs, { nextTime, memory })
      if (!isComplete()) return planIn(0, ctx)
      return planIn(dueMs === null ? IDLE_MS_MAX : Math.min(IDLE_MS_MAX, Math.max(0, dueMs - nowMs)), ctx)
    }
    const next = { ...full, changes: full.changes.slice(0, changesMax) }
    if (next.changes.length < full.changes.length) changesMax = Math.min(CHANGES_MAX, 2 * changesMax)
    isSubmitting = true
    ctx.log.debug('plan', { changes: next.changes.length, basedOnIndex: next.basedOnIndex })
    ctx.pipe(
      consensus.submit({ type: 'plan/Apply', atMs: nowMs, plan: next }, { timeoutMs: SUBMIT_TIMEOUT_MS }),
      outcome => ({ type: 'planner/Applied', outcome }),
      thrown => ({ type: 'planner/Failed', thrown, changeCount: next.changes.length }),
    )
  }

  return {
    start(ctx) {
      leadsSinceMs = ctx.wallMs()
      const notify = (): void => {
        if (isNotified) return
        isNotified = true
        ctx.self.send({ type: 'planner/StateChanged' })
      }
      unsubscribe = consensus.subscribe(notify)
      offers?.open(randomPodId(ctx), notify)
      planIn(0, ctx)
    },
    stop() {
      unsubscribe()
      offers?.close()
    },
    receive(message, ctx) {
      switch (message.type) {
        case 'planner/StateChanged':
          isNotified = false
          // Updates the planner's cache on every change. By the time of the next plan, the bounded change log may have
          // dropped entries.
          memory?.follow(consensus.state(), consensus.changes())
          return planIn(DEBOUNCE_MS, ctx)
        case 'planner/Plan':
          return planNow(ctx)
        case 'planner/Applied':
          isSubmitting = false
          refusedCount = message.outcome.ok ? 0 : refusedCount + 1
          if (!message.outcome.ok) ctx.log.debug('plan rejected', { reason: message.outcome.refusal.message })
          return planIn(message.outcome.ok ? 0 : backoffMs(REFUSED_MS, REFUSED_MS_MAX, refusedCount), ctx)
        case 'planner/Failed': {
          isSubmitting = false
          const failure = failureOf(message.thrown)
          ctx.log.debug('failed to commit plan', { reason: failure.message })
          if (failure.code !== 'E_TOO_LARGE') return planIn(FAILED_MS, ctx)
          changesMax = Math.max(1, Math.floor(message.changeCount / 2))
          return planIn(message.changeCount > 1 ? 0 : FAILED_MS, ctx)
        }
      }
    },
  }
}

/** Returns 80 random bits in hex. */
const randomPodId = (ctx: ActorContext<PlannerMessage>): PodId => {
  const digits = (): string =>
    Math.floor(ctx.random() * 2 ** 20)
      .toString(16)
      .padStart(5, '0')
  return [digits(), digits(), digits(), digits()].join('') as PodId
}
