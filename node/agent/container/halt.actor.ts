/** Ends one run of a container: its preStop hook first, then the stop signal, both within the grace. */
import type { Hook } from '../../../scheduler/index.ts'
import type { ActorContext, ActorRef, Behavior } from '../../actor/actor.ts'
import { unreachable } from '../../diagnostics/errors.ts'
import type { ContainerKey, RunEnd, Runtime } from '../../runtime/runtime.ts'
import type { Prober, ProbeTarget } from '../prober/prober.ts'
import { type HookEvent, hookActor } from './hook.actor.ts'

export type HaltEvent =
  /** Null: nothing ran. */
  | { readonly type: 'halt/Done'; readonly end: RunEnd | null }
  | { readonly type: 'halt/Failed'; readonly thrown: unknown }

export type HaltMessage =
  /** The container has ended by itself meanwhile. */
  { readonly type: 'halt/Exited' } | HookEvent | HaltEvent

export type HaltDeps = {
  readonly key: ContainerKey
  readonly runtime: Pick<Runtime, 'stop' | 'remove'>
  readonly prober: Prober
  /** Null: there is none, or nothing runs that could carry it out. */
  readonly preStop: { readonly hook: Hook; readonly target: ProbeTarget } | null
  readonly graceMs: number
  /** Its logs go as well. */
  readonly isRemoved: boolean
  readonly owner: ActorRef<HaltEvent>
}

/** What a hook leaves for the stop signal, unless the whole grace is shorter. */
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
