/**
 * The agent's garbage collection of containers. Tracks why terminated pods retain their containers, and runs a sweep,
 * one at a time, when a reason no longer applies.
 */
import type { NodeId, PodId } from '../../scheduler/index.ts'
import type { ActorContext } from '../actor/actor.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { ContainerState, Runtime } from '../runtime/runtime.ts'
import { holdersIn, retainsContainers } from './assignments/holders.ts'
import { type Fate, findRetention, type Sweep, surplusPods, sweepUp } from './sweep.ts'

/** The agent forwards these messages to `Sweeper.receive`. */
export type SweepMessage =
  | ({ readonly type: 'agent/Listed' } & Pick<Sweep, 'found' | 'open'>)
  | { readonly type: 'agent/Swept'; readonly failures: readonly string[] }

type Context = Pick<
  ActorContext<SweepMessage | { readonly type: 'agent/StateChanged' }>,
  'pipe' | 'after' | 'log'
>

type SweeperDeps = {
  readonly self: NodeId
  readonly consensus: Pick<Consensus, 'state'>
  readonly runtime: Runtime
  readonly stopGraceMs: number
  readonly list: () => Promise<readonly ContainerState[]>
  /** Whether a pod actor manages the containers with this pod key. */
  readonly hasActor: (key: string) => boolean
}

/** The delay before a sweep that could not stop or remove something is retried. */
const SWEEP_RETRY_MS = 2_000

const failed = (thrown: unknown): SweepMessage => ({ type: 'agent/Swept', failures: [messageOf(thrown)] })

export class Sweeper {
  readonly #deps: SweeperDeps
  /**
   * Terminated pods whose containers are retained: for their logs until the pod's record is deleted, or for the next
   * pod of the slot.
   */
  readonly #retained = { logs: new Set<PodId>(), reuse: new Set<PodId>() }
  #isSweeping = false
  /** Requests a sweep at the next `followState`, or when the sweep in progress finishes. */
  isDue = false

  constructor(deps: SweeperDeps) {
    this.#deps = deps
  }

  /** Starts tracking the containers of a pod whose actor has stopped and whose record is terminal or deleted. */
  track(id: PodId): void {
    const state = this.#deps.consensus.state()
    const row = state.pods.get(id)
    if (row === undefined) this.isDue = true
    else this.#retained[retainsContainers(state, row) ? 'reuse' : 'logs'].add(id)
  }

  followState(ctx: Context): void {
    const state = this.#deps.consensus.state()
    const { logs, reuse } = this.#retained
    for (const id of logs) if (!state.pods.has(id)) this.isDue = logs.delete(id)
    for (const id of reuse) {
      const row = state.pods.get(id)
      if (row === undefined || !retainsContainers(state, row)) this.isDue = reuse.delete(id)
    }
    if (this.isDue) this.sweep(ctx)
  }

  sweep(ctx: Context): void {
    if (this.#isSweeping) return
    this.#isSweeping = true
    this.isDue = false
    const listing = Promise.all([this.#deps.list(), this.#deps.runtime.openPods()])
    ctx.pipe(listing, ([found, open]) => ({ type: 'agent/Listed', found, open }), failed)
  }

  receive(message: SweepMessage, ctx: Context): void {
    if (message.type === 'agent/Listed') return this.#clear(message, ctx)
    const { failures } = message
    this.#isSweeping = false
    if (failures.length > 0) {
      ctx.log.warn('failed to clean up some containers', { count: failures.length, first: failures[0] })
      this.isDue = true
      ctx.after(SWEEP_RETRY_MS, { type: 'agent/StateChanged' })
    } else if (this.isDue) this.sweep(ctx)
  }

  #clear({ found, open }: Pick<Sweep, 'found' | 'open'>, ctx: Context): void {
    const { self, consensus, runtime, stopGraceMs, hasActor } = this.#deps
    const state = consensus.state()
    const surplus = surplusPods(state, found)
    const holderOf = holdersIn(state)
    const fateOf = (container: ContainerState): Fate => {
      if (hasActor(container.key.pod)) return 'keep'
      const pod = holderOf(container.key.pod)
      if (pod === undefined) return 'remove'
      const retention = findRetention(state, container, { pod, node: self, surplus })
      if (retention === null) return 'remove'
      if (retention === 'live') return 'keep'
      this.#retained[retention].add(pod.id)
      return container.state === 'running' ? 'stop' : 'keep'
    }
    /** Reads the state again, because a pod may have been assigned since the listing. */
    const isAwaited = (key: string): boolean => {
      const { pods, podsByNode } = consensus.state()
      const hasKey = (id: PodId): boolean => id === key || pods.get(id)?.resumes === key
      return hasActor(key) || [...(podsByNode.get(self) ?? [])].some(hasKey)
    }
    const swept = sweepUp({ runtime, found, open, fateOf, isAwaited, graceMs: stopGraceMs, log: ctx.log })
    ctx.pipe(swept, failures => ({ type: 'agent/Swept', failures }), failed)
  }
}
