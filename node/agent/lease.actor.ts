/**
 * Renews the leases of this node's pods, and tells the agent which have run out (`scheduler/rules/pods/lease.ts`). A node has contact from when it
 * began a linearizable read, if that shows the node as alive.
 */
import type { NodeId, PodId } from '../../scheduler/index.ts'
import type { ActorContext, ActorRef, Behavior } from '../actor/actor.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import type { PodGuard } from '../runtime/pod-guard.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { LeasedPod, Renewal } from './leased-pods.ts'

export type LeaseEvent =
  | ({ readonly type: 'lease/Renewed' } & Renewal)
  /** It has to end now. */
  | { readonly type: 'lease/RanOut'; readonly id: PodId }

export type LeaseMessage =
  /** All pods with a lease that may run on this node. */
  { readonly type: 'lease/Hold'; readonly pods: readonly LeasedPod[] } | PrivateMessage

type PrivateMessage =
  | { readonly type: 'lease/Due'; readonly turn: number }
  | { readonly type: 'lease/Confirmed'; readonly contactAtMs: number }
  | { readonly type: 'lease/Failed'; readonly thrown: unknown }
  | { readonly type: 'lease/Guarded'; readonly contactAtMs: number; readonly pods: readonly LeasedPod[] }
  | { readonly type: 'lease/Unguarded'; readonly thrown: unknown }

type LeaseDeps = {
  readonly self: NodeId
  readonly consensus: Pick<Consensus, 'state' | 'barrier'>
  readonly guard: PodGuard
  readonly owner: ActorRef<LeaseEvent>
}

/** Renewals in the time of the shortest lease. Some may fail. */
const RENEWALS = 5
const RENEW_MS_MAX = 10_000
const RETRY_MS_MAX = 1_000

export const leaseActor = ({ self, consensus, guard, owner }: LeaseDeps): Behavior<LeaseMessage> => {
  let pods: readonly LeasedPod[] = []
  /** Null: there was no contact since the start. The guard of the program's former run still has its leases. */
  let contactAtMs: number | null = null
  const ending = new Set<string>()
  let isReading = false
  let isGuarding = false
  let isGuardDue = false
  /** Grows with each wait, so that earlier timers are ignored. */
  let turn = 0
  let renewAtMs = 0

  const renewMs = (): number =>
    Math.min(RENEW_MS_MAX, Math.min(...pods.map(({ lease }) => lease.stopAfterMs)) / RENEWALS)

  const endOf = ({ lease }: LeasedPod): number =>
    (contactAtMs ?? Number.POSITIVE_INFINITY) + lease.stopAfterMs

  const waitOn = (ctx: ActorContext<LeaseMessage>): void => {
    turn++
    if (pods.length === 0) return
    const ends = pods.filter(({ key }) => !ending.has(key.pod)).map(endOf)
    const dueMs = Math.min(isReading ? Number.POSITIVE_INFINITY : renewAtMs, ...ends)
    if (Number.isFinite(dueMs)) ctx.after(Math.max(0, dueMs - guard.nowMs()), { type: 'lease/Due', turn })
  }

  const read = (ctx: ActorContext<LeaseMessage>): void => {
    isReading = true
    const startedAtMs = guard.nowMs()
    ctx.pipe(
      consensus.barrier({ timeoutMs: Math.max(RETRY_MS_MAX / 2, renewMs()) }),
      () => ({ type: 'lease/Confirmed', contactAtMs: startedAtMs }),
      thrown => ({ type: 'lease/Failed', thrown }),
    )
  }

  const confirmed = (startedAtMs: number, ctx: ActorContext<LeaseMessage>): void => {
    if (consensus.state().nodes.get(self)?.state !== 'alive')
      return failed('the cluster holds this node dead', ctx)
    isReading = false
    contactAtMs = startedAtMs
    renewAtMs = startedAtMs + renewMs()
    tellGuard(ctx)
    check(ctx)
  }

  const failed = (why: string, ctx: ActorContext<LeaseMessage>): void => {
    isReading = false
    ctx.log.debug('leases not renewed', { reason: why })
    renewAtMs = guard.nowMs() + Math.min(RETRY_MS_MAX, renewMs())
    check(ctx)
  }

  /** One order at a time. */
  const tellGuard = (ctx: ActorContext<LeaseMessage>): void => {
    if (contactAtMs === null) return
    isGuardDue = isGuarding
    if (isGuarding) return
    isGuarding = true
    const now = { contactAtMs, pods }
    ctx.pipe(
      guard.hold(
        pods.map(pod => ({
          key: pod.key,
          stopAtMs: endOf(pod),
          graceMs: pod.lease.graceMs,
          ...(ending.has(pod.key.pod) ? { isEnding: true } : {}),
        })),
      ),
      () => ({ type: 'lease/Guarded', ...now }),
      thrown => ({ type: 'lease/Unguarded', thrown }),
    )
  }

  const guarded = (ctx: ActorContext<LeaseMessage>): void => {
    isGuarding = false
    if (isGuardDue) tellGuard(ctx)
  }

  /** A pod that has begun to end goes on with that when contact returns. */
  const check = (ctx: ActorContext<LeaseMessage>): void => {
    const nowMs = guard.nowMs()
    const over = pods.filter(pod => !ending.has(pod.key.pod) && nowMs >= endOf(pod))
    for (const { key } of over) {
      ending.add(key.pod)
      owner.send({ type: 'lease/RanOut', id: key.pod as PodId })
    }
    if (over.length > 0) tellGuard(ctx)
    if (pods.length > 0 && !isReading && nowMs >= renewAtMs) read(ctx)
    waitOn(ctx)
  }

  const hold = (next: readonly LeasedPod[], ctx: ActorContext<LeaseMessage>): void => {
    const known = new Set(pods.map(({ key }) => key.pod))
    if (next.some(({ key }) => !known.has(key.pod))) renewAtMs = 0
    pods = next
    const held = new Set(next.map(({ key }) => key.pod))
    for (const id of ending) if (!held.has(id)) ending.delete(id)
    tellGuard(ctx)
    check(ctx)
  }

  return {
    receive(message, ctx) {
      switch (message.type) {
        case 'lease/Hold':
          return hold(message.pods, ctx)
        case 'lease/Due':
          return message.turn === turn ? check(ctx) : undefined
        case 'lease/Confirmed':
          return confirmed(message.contactAtMs, ctx)
        case 'lease/Failed':
          return failed(messageOf(message.thrown), ctx)
        case 'lease/Guarded': {
          const ids = new Set(message.pods.map(({ key }) => key.pod as PodId))
          owner.send({ type: 'lease/Renewed', contactAtMs: message.contactAtMs, pods: ids })
          return guarded(ctx)
        }
        case 'lease/Unguarded':
          ctx.log.warn('pods with a lease are not guarded', { reason: messageOf(message.thrown) })
          return guarded(ctx)
      }
    },
  }
}

/** Refuses to start containers without a valid lease, restarts after an exit too. `mayRun` is asked directly before each start. */
export const leasedRuntime = (runtime: Runtime, mayRun: () => boolean): Runtime => ({
  ...runtime,
  async start(run) {
    if (mayRun()) return runtime.start(run)
    throw new Failure('E_RUNTIME_UNAVAILABLE', {
      message: 'this node has no contact with the cluster, and the pod must not run twice',
      why: 'unreachable.stopAfter',
    })
  },
})
