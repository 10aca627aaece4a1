/**
 * Self-fencing for pods that must not run twice (`scheduler/rules/pods/lease.ts`). Renews the leases of this node's
 * pods and notifies the agent when one expires. A renewal is a linearizable read that shows this node as alive, and it
 * counts from the start of that read. The deadlines are also passed to the guard, a watchdog that stops the pods if the
 * daemon dies.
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
  /** The pod's lease has expired, so the pod must stop now. */
  | { readonly type: 'lease/Expired'; readonly id: PodId }

export type LeaseMessage =
  /** Sets the complete list of leased pods that may run on this node. */
  { readonly type: 'lease/Hold'; readonly pods: readonly LeasedPod[] } | PrivateMessage

type PrivateMessage =
  | { readonly type: 'lease/Due'; readonly epoch: number }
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

/** The number of renewals per shortest lease duration, so that some of them may fail. */
const RENEWALS = 5
const RENEW_MS_MAX = 10_000
const RETRY_MS_MAX = 1_000

export const leaseActor = ({ self, consensus, guard, owner }: LeaseDeps): Behavior<LeaseMessage> => {
  let pods: readonly LeasedPod[] = []
  /**
   * When the last successful renewal began. Null before the first one; until then the guard of the previous daemon
   * process keeps its leases.
   */
  let contactAtMs: number | null = null
  const expired = new Set<string>()
  let isReading = false
  let isGuarding = false
  let isGuardDue = false
  /** Incremented for each timer, so that stale timers are ignored. */
  let epoch = 0
  let renewAtMs = 0

  const renewMs = (): number =>
    Math.min(RENEW_MS_MAX, Math.min(...pods.map(({ lease }) => lease.stopAfterMs)) / RENEWALS)

  const expiryOf = ({ lease }: LeasedPod): number =>
    (contactAtMs ?? Number.POSITIVE_INFINITY) + lease.stopAfterMs

  const scheduleCheck = (ctx: ActorContext<LeaseMessage>): void => {
    epoch++
    if (pods.length === 0) return
    const ends = pods.filter(({ key }) => !expired.has(key.pod)).map(expiryOf)
    const dueMs = Math.min(isReading ? Number.POSITIVE_INFINITY : renewAtMs, ...ends)
    if (Number.isFinite(dueMs)) ctx.after(Math.max(0, dueMs - guard.nowMs()), { type: 'lease/Due', epoch })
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
      return failed('the cluster considers this node dead', ctx)
    isReading = false
    contactAtMs = startedAtMs
    renewAtMs = startedAtMs + renewMs()
    updateGuard(ctx)
    check(ctx)
  }

  const failed = (why: string, ctx: ActorContext<LeaseMessage>): void => {
    isReading = false
    ctx.log.debug('leases not renewed', { reason: why })
    renewAtMs = guard.nowMs() + Math.min(RETRY_MS_MAX, renewMs())
    check(ctx)
  }

  /** Sends the current deadlines to the guard, with at most one call in flight. */
  const updateGuard = (ctx: ActorContext<LeaseMessage>): void => {
    if (contactAtMs === null) return
    isGuardDue = isGuarding
    if (isGuarding) return
    isGuarding = true
    const now = { contactAtMs, pods }
    ctx.pipe(
      guard.hold(
        pods.map(pod => ({
          key: pod.key,
          stopAtMs: expiryOf(pod),
          graceMs: pod.lease.graceMs,
          ...(expired.has(pod.key.pod) ? { isEnding: true } : {}),
        })),
      ),
      () => ({ type: 'lease/Guarded', ...now }),
      thrown => ({ type: 'lease/Unguarded', thrown }),
    )
  }

  const guarded = (ctx: ActorContext<LeaseMessage>): void => {
    isGuarding = false
    if (isGuardDue) updateGuard(ctx)
  }

  /**
   * Expires overdue leases and starts a renewal if one is due. An expired pod keeps stopping even if contact returns.
   */
  const check = (ctx: ActorContext<LeaseMessage>): void => {
    const nowMs = guard.nowMs()
    const over = pods.filter(pod => !expired.has(pod.key.pod) && nowMs >= expiryOf(pod))
    for (const { key } of over) {
      expired.add(key.pod)
      owner.send({ type: 'lease/Expired', id: key.pod as PodId })
    }
    if (over.length > 0) updateGuard(ctx)
    if (pods.length > 0 && !isReading && nowMs >= renewAtMs) read(ctx)
    scheduleCheck(ctx)
  }

  const hold = (next: readonly LeasedPod[], ctx: ActorContext<LeaseMessage>): void => {
    const known = new Set(pods.map(({ key }) => key.pod))
    if (next.some(({ key }) => !known.has(key.pod))) renewAtMs = 0
    pods = next
    const held = new Set(next.map(({ key }) => key.pod))
    for (const id of expired) if (!held.has(id)) expired.delete(id)
    updateGuard(ctx)
    check(ctx)
  }

  return {
    receive(message, ctx) {
      switch (message.type) {
        case 'lease/Hold':
          return hold(message.pods, ctx)
        case 'lease/Due':
          return message.epoch === epoch ? check(ctx) : undefined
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

/**
 * Wraps a runtime so that it rejects every start without a valid lease, including restarts. `mayRun` is called
 * immediately before each start.
 */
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
