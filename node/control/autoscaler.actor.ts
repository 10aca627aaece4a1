/**
 * The horizontal autoscaler. Runs on the leader, and adjusts the replica count of autoscaled workloads to their
 * measured usage.
 */
import {
  countWithin,
  type Desired,
  DOWN_AFTER_MS_DEFAULT,
  desiredCount,
  Growth,
  type Measured,
  machineAheadMs,
  needLater,
  type State,
  SteadyCount,
  type Workload,
  type WorkloadSpec,
} from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import { pipeEnd } from '../actor/pipe-end.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'

export type AutoscalerDeps = {
  readonly consensus: Pick<Consensus, 'state' | 'status' | 'submit'>
  /** Returns metrics by workload name. A workload without metrics may be missing. */
  readonly measure: (workloads: readonly Workload[]) => Promise<ReadonlyMap<string, Measured>>
  /** Caps `count` at the number of pods that the namespace's quota allows the workload. */
  readonly countAllowed: (state: State, workload: Workload, count: number) => number
}

export type AutoscalerMessage =
  | { readonly type: 'autoscaler/Check' }
  | { readonly type: 'autoscaler/Measured'; readonly found: ReadonlyMap<string, Measured> }
  | { readonly type: 'autoscaler/Written' }

const CHECK_MS = 5_000
const SUBMIT_TIMEOUT_MS = 5_000

export const autoscalerActor = ({
  consensus,
  measure,
  countAllowed,
}: AutoscalerDeps): Behavior<AutoscalerMessage> => {
  const counts = new Map<string, SteadyCount>()
  /**
   * Each workload's load trend, used to scale ahead by a machine's boot time. Tracked only while cluster autoscaling is
   * enabled.
   */
  const growths = new Map<string, Growth>()

  const check = (ctx: ActorContext<AutoscalerMessage>): void => {
    const scaled = scaledWorkloads(consensus.state())
    const names = new Set(scaled.map(({ spec }) => spec.name))
    for (const name of counts.keys()) if (!names.has(name)) counts.delete(name)
    for (const name of growths.keys()) if (!names.has(name)) growths.delete(name)
    if (scaled.length === 0) return void ctx.after(CHECK_MS, { type: 'autoscaler/Check' })
    ctx.pipe(
      measure(scaled),
      found => ({ type: 'autoscaler/Measured', found }),
      thrown => {
        ctx.log.warn('failed to collect pod metrics', { reason: messageOf(thrown) })
        return { type: 'autoscaler/Measured', found: new Map() }
      },
    )
  }

  const nextCount = (
    { name, count, autoscale, pod }: WorkloadSpec,
    measured: Measured | undefined,
    nowMs: number,
  ): Desired | null => {
    if (autoscale === undefined) return null
    const desired = measured === undefined ? null : desiredCount(autoscale, pod, measured)
    if (desired === null) return countWithin(autoscale, count)
    const steady = counts.get(name) ?? new SteadyCount(nowMs)
    counts.set(name, steady)
    const { downAfterMs = DOWN_AFTER_MS_DEFAULT } = autoscale
    const aheadMs = machineAheadMs(consensus.state().cluster?.machines)
    const growth = growths.get(name) ?? new Growth()
    if (aheadMs !== null) growths.set(name, growth)
    const need =
      aheadMs === null
        ? desired
        : needLater(autoscale, desired, growth.expected(desired.load, { nowMs, aheadMs }))
    return steady.next(count, need, { nowMs, downAfterMs }) ?? countWithin(autoscale, count)
  }

  const scale = (found: ReadonlyMap<string, Measured>, ctx: ActorContext<AutoscalerMessage>): void => {
    const nowMs = ctx.monotonicMs()
    const state = consensus.state()
    for (const workload of scaledWorkloads(state)) {
      const { name, count } = workload.spec
      const desired = nextCount(workload.spec, found.get(name), nowMs)
      if (desired === null) continue
      const next = withinLimits(desired, countAllowed(state, workload, desired.count))
      if (next.count === count) continue
      const command = { type: 'workload/Autoscale', atMs: ctx.wallMs(), name, ...next } as const
      const work = consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
      pipeEnd(ctx, work, { type: 'autoscaler/Written' }, 'failed to scale workload', { name })
    }
  }

  return {
    start(ctx) {
      ctx.after(CHECK_MS, { type: 'autoscaler/Check' })
    },
    receive(message, ctx) {
      switch (message.type) {
        case 'autoscaler/Check':
          return check(ctx)
        case 'autoscaler/Measured':
          if (consensus.status().role === 'leader') scale(message.found, ctx)
          return void ctx.after(CHECK_MS, { type: 'autoscaler/Check' })
        case 'autoscaler/Written':
          return
      }
    },
  }
}

const withinLimits = ({ count, reason }: Desired, allowed: number): Desired =>
  allowed < count
    ? { count: allowed, reason: `${reason}; a quota limits it to ${allowed} pods instead of ${count}` }
    : { count, reason }

const scaledWorkloads = (state: State): readonly Workload[] =>
  [...state.workloads.values()].filter(
    ({ spec, stopped, isAsleep }) => spec.autoscale !== undefined && !stopped && !isAsleep,
  )
