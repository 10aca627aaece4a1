/**
 * The graceful shutdown of a pod, used by the pod actor: stops the containers in order within one grace period, then
 * releases their shared resources.
 */
import type { ActorContext } from '../../actor/actor.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import { podKeyOf } from '../assignments/assignments.ts'
import { type ContainerView, isFinal } from '../container/container-view.ts'
import { engineDelayMs } from '../container/restart.ts'
import type { SpawnedMember } from './members.ts'
import type { PodDeps, PodMessage, ShutdownMessage } from './pod-message.ts'
import { nextToStop } from './pod-order.ts'

type Context = ActorContext<PodMessage>

/** Sidecars stop last. Each still gets this long, unless the grace period of the whole pod is shorter. */
const SIDECAR_GRACE_MS_MIN = 2_000

/** Without `isRemoved`, the containers are retained for their logs. */
type StopOptions = { readonly isRemoved: boolean; readonly graceMs: number }

/** The state of one call of `begin`, with the containers that were already sent a stop. */
type Round = StopOptions & { readonly sinceMs: number; readonly notified: Set<SpawnedMember> }

type ShutdownDeps = Pick<PodDeps, 'cluster' | 'pod' | 'runtime'> & {
  readonly members: ReadonlyMap<string, SpawnedMember>
  readonly reportStopping: () => void
  readonly finish: (ctx: Context) => void
}

export class Shutdown {
  readonly #deps: ShutdownDeps
  #round: Round | null = null
  /** The round whose call of `closePod` is in flight. */
  #closing: Round | null = null
  #closeAttempts = 0
  /** Why `closePod` failed, until it succeeds. */
  closeError: string | null = null

  constructor(deps: ShutdownDeps) {
    this.#deps = deps
  }

  get hasBegun(): boolean {
    return this.#round !== null
  }

  /**
   * A second call supersedes the first: a pod that is terminating on its own may still be stopped and have its
   * containers removed.
   */
  begin(options: StopOptions, ctx: Context): void {
    this.#round = { ...options, sinceMs: ctx.monotonicMs(), notified: new Set() }
    this.advance(ctx)
  }

  /** Stops the containers that are next, or closes the pod when none is left. */
  advance(ctx: Context): void {
    const round = this.#round
    if (round === null) return
    const isOver = (view: ContainerView) => (round.isRemoved ? view.phase === 'stopped' : isFinal(view))
    const next = nextToStop([...this.#deps.members.values()], isOver)
    if (next.length === 0) return this.#close(ctx)
    this.#deps.reportStopping()
    const leftMs = round.graceMs - (ctx.monotonicMs() - round.sinceMs)
    const graceMs = Math.max(leftMs, Math.min(round.graceMs, SIDECAR_GRACE_MS_MIN))
    for (const member of next) {
      if (round.notified.has(member)) continue
      round.notified.add(member)
      member.ref.send({ type: 'container/Stop', isRemoved: round.isRemoved, graceMs })
    }
  }

  /** Skips the backoff after a failed `closePod`. */
  retryClose(ctx: Context): void {
    if (this.#closeAttempts > 0) this.advance(ctx)
  }

  receive(message: ShutdownMessage, ctx: Context): void {
    if (message.type === 'pod/CloseAgain')
      return message.attempt === this.#closeAttempts ? this.advance(ctx) : undefined
    const isSuperseded = this.#closing !== this.#round
    this.#closing = null
    this.closeError = message.type === 'pod/Closed' ? null : messageOf(message.thrown)
    if (message.type === 'pod/Closed') return isSuperseded ? this.advance(ctx) : this.#deps.finish(ctx)
    this.#deps.reportStopping()
    ctx.after(engineDelayMs(this.#closeAttempts - 1), {
      type: 'pod/CloseAgain',
      attempt: this.#closeAttempts,
    })
  }

  /** Releases the containers' shared resources, so that a terminated pod holds no ports. */
  #close(ctx: Context): void {
    if (this.#closing !== null) return
    const { cluster, pod, runtime } = this.#deps
    this.#closing = this.#round
    this.#closeAttempts++
    ctx.pipe(
      runtime.closePod(podKeyOf(cluster, pod)),
      () => ({ type: 'pod/Closed' }),
      thrown => ({ type: 'pod/CloseFailed', thrown }),
    )
  }
}
