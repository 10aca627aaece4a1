/**
 * Starts one run of a container: resolves its dependencies, prepares it (which pulls the image), and starts it. The
 * owner receives an event for each step, and exactly one result.
 */
import type { ActorContext, ActorRef, Behavior } from '../../actor/actor.ts'
import { unreachable } from '../../diagnostics/errors.ts'
import type { ContainerRun, ContainerState, Runtime } from '../../runtime/runtime.ts'
import type { Assignment } from '../assignments/resolve.ts'

export type LaunchEvent =
  /** `text` describes the progress, if known. `remark` is a notice from the runtime about the upcoming run. */
  | {
      readonly type: 'launch/Advanced'
      readonly phase: 'preparing' | 'starting'
      readonly text: string | null
      readonly remark: string | null
    }
  | {
      readonly type: 'launch/Ended'
      readonly result: LaunchResult
      /** The run request that was sent to the runtime. Null if the launch ended before that. */
      readonly run: ContainerRun | null
    }

export type LaunchResult =
  | { readonly type: 'started'; readonly state: ContainerState }
  /** A dependency is missing and may still appear. */
  | Extract<Assignment, { readonly type: 'waits' }>
  | { readonly type: 'refused'; readonly thrown: unknown }
  | { readonly type: 'cancelled' }

export type LaunchMessage =
  /** Cancels the launch. A start call that is in flight still delivers its result, so that no container is leaked. */
  | { readonly type: 'launch/Cancel' }
  | { readonly type: 'launch/Assigned'; readonly assignment: Assignment }
  | { readonly type: 'launch/Progressed'; readonly text: string }
  | { readonly type: 'launch/Prepared'; readonly remark: string | undefined }
  | { readonly type: 'launch/Started'; readonly state: ContainerState }
  | { readonly type: 'launch/Refused'; readonly thrown: unknown }

export type LaunchDeps = {
  /** Resolves the run request with its configs and secrets. Called again for each run. */
  assign(): Promise<Assignment>
  readonly runtime: Pick<Runtime, 'prepare' | 'start'>
  readonly owner: ActorRef<LaunchEvent>
}

export const launchActor = ({ assign, runtime, owner }: LaunchDeps): Behavior<LaunchMessage> => {
  const cancelling = new AbortController()
  const { signal } = cancelling
  let run: ContainerRun | null = null

  const advance = (
    phase: 'preparing' | 'starting',
    { text = null, remark = null }: { readonly text?: string | null; readonly remark?: string | null } = {},
  ): void => owner.send({ type: 'launch/Advanced', phase, text, remark })

  const end = (result: LaunchResult, ctx: ActorContext<LaunchMessage>): void => {
    owner.send({ type: 'launch/Ended', result, run })
    ctx.stop()
  }

  const refused = (thrown: unknown): LaunchMessage => ({ type: 'launch/Refused', thrown })

  const prepare = (request: ContainerRun, ctx: ActorContext<LaunchMessage>): void => {
    run = request
    advance('preparing')
    const progress = (text: string) => ctx.self.send({ type: 'launch/Progressed', text })
    ctx.pipe(
      runtime.prepare(request, { signal, progress }),
      remark => ({ type: 'launch/Prepared', remark }),
      refused,
    )
  }

  const start = (
    request: ContainerRun,
    remark: string | undefined,
    ctx: ActorContext<LaunchMessage>,
  ): void => {
    advance('starting', { remark: remark ?? null })
    ctx.pipe(runtime.start(request), state => ({ type: 'launch/Started', state }), refused)
  }

  return {
    start(ctx) {
      ctx.pipe(assign(), assignment => ({ type: 'launch/Assigned', assignment }), refused)
    },
    receive(message, ctx) {
      switch (message.type) {
        case 'launch/Cancel':
          return cancelling.abort()
        case 'launch/Progressed':
          return advance('preparing', message)
        case 'launch/Started':
          return end({ type: 'started', state: message.state }, ctx)
        case 'launch/Refused':
          return end(
            signal.aborted ? { type: 'cancelled' } : { type: 'refused', thrown: message.thrown },
            ctx,
          )
        case 'launch/Assigned':
          if (signal.aborted) return end({ type: 'cancelled' }, ctx)
          if (message.assignment.type === 'waits') return end(message.assignment, ctx)
          return prepare(message.assignment.run, ctx)
        case 'launch/Prepared':
          if (signal.aborted || run === null) return end({ type: 'cancelled' }, ctx)
          return start(run, message.remark, ctx)
        default:
          return unreachable(message)
      }
    },
    stop() {
      cancelling.abort()
    },
  }
}
