/** Runs one lifecycle hook (postStart or preStop) of a container, once. */
import type { Hook } from '../../../scheduler/index.ts'
import type { ActorRef, Behavior } from '../../actor/actor.ts'
import type { ProbeResult, Prober, ProbeTarget } from '../prober/prober.ts'

export type HookEvent = { readonly type: 'hook/Ended'; readonly result: ProbeResult }

export type HookDeps = {
  readonly hook: Hook
  readonly target: ProbeTarget
  readonly prober: Prober
  readonly timeoutMs: number
  readonly owner: ActorRef<HookEvent>
}

export const hookActor = ({ hook, target, prober, timeoutMs, owner }: HookDeps): Behavior<HookEvent> => ({
  start(ctx) {
    if ('sleepMs' in hook) {
      const result = { ok: true, text: `slept ${hook.sleepMs} ms` }
      ctx.after(Math.min(hook.sleepMs, timeoutMs), { type: 'hook/Ended', result })
    } else
      ctx.pipe(
        prober.runHook(hook, target, { timeoutMs }),
        result => ({ type: 'hook/Ended', result }),
        thrown => ({ type: 'hook/Ended', result: { ok: false, text: String(thrown) } }),
      )
  },
  receive(ended, ctx) {
    owner.send(ended)
    ctx.stop()
  },
})
