/** Stops one run of a container: runs its preStop hook, then sends the stop signal, both within one grace period. */
import type { Hook } from '../../../scheduler/index.ts'
import type { ActorContext, ActorRef, Behavior } from '../../actor/actor.ts'
import { unreachable } from '../../diagnostics/errors.ts'
import type { ContainerKey, RunEnd, Runtime } from '../../runtime/runtime.ts'
import type { Prober, ProbeTarget } from '../prober/prober.ts'
import { type HookEvent, hookActor } from './hook.actor.ts'

export type HaltEvent =
  /** `end` is null if nothing was running. */
  | { readonly type: 'halt/Done'; readonly end: RunEnd | null }
  | { readonly type: 'halt/Failed'; readonly thrown: unknown }

export type HaltMessage =
  /** The container has exited on its own meanwhile. */
  { readonly type: 'halt/Exited' } | HookEvent | HaltEvent

export type HaltDeps = {
  readonly key: ContainerKey
  readonly runtime: Pick<Runtime, 'stop' | 'remove'>
  readonly prober: Prober
  /** Null if the container has no preStop hook, or is not running. */
  readonly preStop: { readonly hook: Hook; readonly target: ProbeTarget } | null
  readonly graceMs: number
  /** Also remove the container and its logs. */
  readonly isRemoved: boolean
  readonly owner: ActorRef<HaltEvent>
}

/**
 * The minimum time between the stop signal and the kill after a slow hook, unless the whole grace period is shorter.
 */
const SIGNAL_MS_MIN = 2_000

export const haltActor = (deps: HaltDeps): Behavior<HaltMessage> => {
  const { key, runtime, prober, preStop, graceMs, isRemoved, owner } = deps
  let sinceMs = 0
  let hook: ActorRef<never> | null = null

  const signal = (ctx: ActorContext<HaltMessage>): void => {
    const leftMs = graceMs - (ctx.monotonicMs() - sinceMs)
    const ended = runtime.stop(key, Math.max(leftMs, Math.min(graceMs, SIGNAL_MS_MIN)))
    ctx.pipe(
      ended.then(async end => {
        if (isRemoved) await runtime.remove(key)
        return end
      }),
      end => ({ type: 'halt/Done', end }),
      thrown => ({ type: 'halt/Failed', thrown }),
    )
  }

  return {
    start(ctx) {
      sinceMs = ctx.monotonicMs()
      if (preStop === null || graceMs === 0) return signal(ctx)
      hook = ctx.spawn('pre-stop', () =>
        hookActor({ ...preStop, prober, timeoutMs: graceMs, owner: ctx.self }),
      )
    },
    receive(message, ctx) {
      switch (message.type) {
        case 'hook/Ended':
          if (!message.result.ok) ctx.log.warn('preStop hook failed', { reason: message.result.text })
          hook = null
          return signal(ctx)
        case 'halt/Exited':
          if (hook === null) return
          ctx.stop(hook)
          hook = null
          return signal(ctx)
        case 'halt/Done':
        case 'halt/Failed':
          owner.send(message)
          return ctx.stop()
        default:
          return unreachable(message)
      }
    },
  }
}
