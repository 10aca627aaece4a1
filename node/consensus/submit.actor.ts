/**
 * Drives each command and read barrier submitted on this node to completion. It forwards the request to the leader, and
 * retries under the same request id when the leader changes or a connection breaks. It responds once the entry is
 * applied locally. Without a quorum it fails fast instead of waiting for a long deadline.
 */
import type { Outcome } from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { PeerId } from './consensus.ts'
import type { ProposeReply } from './raft-protocol.ts'
import { busy, noLeader, noQuorum, stopping, timedOut, tooLarge } from './submit-failures.ts'
import type { SubmitDeps, SubmitMessage, Waiter } from './submit-protocol.ts'

/** Timers may fire slightly early. */
const ALARM_EARLY_MS = 1

type Work = { readonly type: 'write'; readonly data: Uint8Array } | { readonly type: 'read' }

type Pending = {
  readonly key: string
  readonly work: Work
  readonly sinceMs: number
  waiters: readonly {
    readonly expiresAtMs: number
    resolve(value: Outcome | number): void
    reject(failure: Failure): void
  }[]
  /** The number of the current attempt. Responses to earlier attempts are ignored. */
  attempt: number
  /** True if a leader may have accepted the request. The result is then unknown until the request is applied. */
  wasSent: boolean
  isWaitingForLeader: boolean
  /** When the request is next retried or checked. */
  wakeAtMs: number
}

export const submitActor = (deps: SubmitDeps): Behavior<SubmitMessage> => new SubmitActor(deps)

class SubmitActor implements Behavior<SubmitMessage> {
  readonly #deps: SubmitDeps
  readonly #pending = new Map<string, Pending>()
  #leader: PeerId | null = null
  #leaderlessSinceMs = 0
  #fatal: Failure | null = null
  #readCount = 0
  /** When the shared timer fires. It may be earlier than needed, but never later. */
  #alarmAtMs = Number.POSITIVE_INFINITY
  #cancelAlarm: () => void = () => undefined

  constructor(deps: SubmitDeps) {
    this.#deps = deps
  }

  start(ctx: ActorContext<SubmitMessage>): void {
    this.#leaderlessSinceMs = ctx.monotonicMs()
    this.#leader = this.#deps.leader()
  }

  stop(): void {
    for (const pending of [...this.#pending.values()]) this.#reject(pending, stopping())
  }

  receive(message: SubmitMessage, ctx: ActorContext<SubmitMessage>): void {
    switch (message.type) {
      case 'submit/Write':
        return this.#write(message, ctx)
      case 'submit/Read':
        return this.#wait(
          `read ${++this.#readCount}`,
          { type: 'read' },
          message as Waiter<Outcome | number>,
          ctx,
        )
      case 'submit/Settled':
        for (const { requestId, outcome } of message.settled) {
          const pending = this.#pending.get(requestId)
          if (pending !== undefined) this.#resolve(pending, outcome)
        }
        return
      case 'submit/LeaderChanged':
        return this.#leaderChanged(message.leader, ctx)
      case 'submit/PeerGone':
        return this.#peerGone(message.peer, ctx)
      case 'submit/Fatal':
        return this.#setFatal(message.failure)
      case 'submit/Wake':
        return this.#wake(ctx)
      default:
        return this.#onResponse(message, ctx)
    }
  }

  #write(message: Extract<SubmitMessage, { type: 'submit/Write' }>, ctx: ActorContext<SubmitMessage>): void {
    const outcome = this.#deps.store.state().requests.get(message.requestId)
    if (outcome !== undefined) return message.resolve(outcome)
    this.#wait(
      message.requestId,
      { type: 'write', data: message.data },
      message as Waiter<Outcome | number>,
      ctx,
    )
  }

  /** Single-flight by request id: a second caller with the same id waits for the same attempts. */
  #wait(key: string, work: Work, waiter: Waiter<Outcome | number>, ctx: ActorContext<SubmitMessage>): void {
    if (this.#fatal !== null) return waiter.reject(this.#fatal)
    const known = this.#pending.get(key)
    if (known === undefined && this.#pending.size >= this.#deps.settings.pendingMax)
      return waiter.reject(busy('too many pending requests on this node'))
    const nowMs = ctx.monotonicMs()
    const pending = known ?? {
      key,
      work,
      sinceMs: nowMs,
      waiters: [],
      attempt: 0,
      wasSent: false,
      isWaitingForLeader: false,
      wakeAtMs: Number.POSITIVE_INFINITY,
    }
    const { resolve, reject } = waiter
    const expiresAtMs = nowMs + waiter.timeoutMs
    pending.waiters = [...pending.waiters, { expiresAtMs, resolve, reject }]
    this.#setAlarm(expiresAtMs, ctx)
    if (known !== undefined) return
    this.#pending.set(key, pending)
    this.#attempt(pending, ctx)
  }

  #attempt(pending: Pending, ctx: ActorContext<SubmitMessage>): void {
    // The entry may have been applied through a snapshot, which does not notify waiting requests.
    if (this.#settleFromState(pending)) return
    const { key, work } = pending
    const attempt = ++pending.attempt
    const { self, raft, once, send, settings } = this.#deps
    pending.isWaitingForLeader = this.#leader === null
    if (this.#leader === null) return this.#waitForLeader(pending, ctx)
    this.#wakeIn(pending, settings.attemptMs, ctx)
    if (work.type === 'read')
      return raft.send({
        type: 'raft/Read',
        replyTo: reply => ctx.self.send({ type: 'submit/ReadAnswered', key, attempt, reply }),
      })
    pending.wasSent = true
    if (this.#leader === self)
      return once.propose(key, work.data, reply =>
        ctx.self.send({ type: 'submit/Answered', key, attempt, reply }),
      )
    if (!send(this.#leader, { type: 'ask', requestId: key, attempt, data: work.data }))
      this.#again(pending, ctx)
  }

  /** Handles the response to one attempt. */
  #onResponse(
    message: Extract<SubmitMessage, { type: 'submit/Answered' | 'submit/ReadAnswered' }>,
    ctx: ActorContext<SubmitMessage>,
  ): void {
    const pending = this.#pending.get(message.key)
    if (pending === undefined || pending.attempt !== message.attempt) return
    switch (message.type) {
      case 'submit/Answered':
        return this.#onProposeReply(pending, message.reply, ctx)
      case 'submit/ReadAnswered':
        if (message.reply.type === 'granted') return this.#resolve(pending, message.reply.index)
        if (message.reply.reason === 'busy') return this.#reject(pending, busy('too many pending reads'))
        return this.#again(pending, ctx)
    }
  }

  #onProposeReply(pending: Pending, reply: ProposeReply, ctx: ActorContext<SubmitMessage>): void {
    if (reply.type === 'accepted') {
      const { index } = this.#deps.store.state()
      // The index is applied, but the request is not: another leader replaced the entry.
      if (index >= reply.index && !this.#settleFromState(pending)) this.#again(pending, ctx)
      return
    }
    switch (reply.reason) {
      case 'busy':
        return this.#reject(pending, busy('too many uncommitted proposals'))
      case 'tooLarge':
        return this.#reject(pending, tooLarge())
      case 'invalid':
        return this.#reject(pending, new Failure('E_INVALID', reply.detail))
      case 'forbidden':
        return this.#reject(pending, new Failure('E_FORBIDDEN', reply.detail))
      case 'notLeader':
      case 'transferring':
      case 'notReady':
      case 'changeInFlight':
        return this.#again(pending, ctx)
    }
  }

  #settleFromState(pending: Pending): boolean {
    const outcome = this.#deps.store.state().requests.get(pending.key)
    if (outcome !== undefined) this.#resolve(pending, outcome)
    return outcome !== undefined
  }

  /** Retries the request after a jittered delay. Late responses to earlier attempts are ignored. */
  #again(pending: Pending, ctx: ActorContext<SubmitMessage>): void {
    pending.attempt += 1
    pending.isWaitingForLeader = false
    this.#wakeIn(pending, this.#deps.settings.retryMs * (0.5 + ctx.random()), ctx)
  }

  /** Sets when to check the request again. */
  #wakeIn(pending: Pending, delayMs: number, ctx: ActorContext<SubmitMessage>): void {
    pending.wakeAtMs = ctx.monotonicMs() + delayMs
    this.#setAlarm(pending.wakeAtMs, ctx)
  }

  /** One timer serves all requests. Most finish long before it fires, and then need no cleanup. */
  #setAlarm(atMs: number, ctx: ActorContext<SubmitMessage>): void {
    if (atMs >= this.#alarmAtMs) return
    this.#cancelAlarm()
    this.#alarmAtMs = atMs
    this.#cancelAlarm = ctx.after(Math.max(0, atMs - ctx.monotonicMs()), { type: 'submit/Wake' })
  }

  #wake(ctx: ActorContext<SubmitMessage>): void {
    this.#alarmAtMs = Number.POSITIVE_INFINITY
    const nowMs = ctx.monotonicMs() + ALARM_EARLY_MS
    for (const pending of [...this.#pending.values()]) {
      this.#expire(pending, nowMs)
      if (pending.waiters.length === 0 || pending.wakeAtMs > nowMs) continue
      pending.wakeAtMs = Number.POSITIVE_INFINITY
      if (pending.isWaitingForLeader) this.#leaderless(pending, ctx)
      else this.#attempt(pending, ctx)
    }
    let nextMs = Number.POSITIVE_INFINITY
    for (const { waiters, wakeAtMs } of this.#pending.values())
      nextMs = Math.min(nextMs, wakeAtMs, ...waiters.map(({ expiresAtMs }) => expiresAtMs))
    this.#setAlarm(nextMs, ctx)
  }

  /**
   * Retries all requests, because the new leader may lack entries that the old one accepted. The request id makes
   * retries idempotent.
   */
  #leaderChanged(leader: PeerId | null, ctx: ActorContext<SubmitMessage>): void {
    if (leader === null && this.#leader !== null) this.#leaderlessSinceMs = ctx.monotonicMs()
    this.#leader = leader
    for (const pending of [...this.#pending.values()])
      if (leader !== null) this.#attempt(pending, ctx)
      else if (!pending.isWaitingForLeader) this.#waitForLeader(pending, ctx)
  }

  #peerGone(peer: PeerId, ctx: ActorContext<SubmitMessage>): void {
    if (peer === this.#leader) for (const pending of this.#pending.values()) this.#again(pending, ctx)
  }

  #waitForLeader(pending: Pending, ctx: ActorContext<SubmitMessage>): void {
    const { leaderlessMs, waitMsMin } = this.#deps.settings
    pending.isWaitingForLeader = true
    const atMs = Math.max(this.#leaderlessSinceMs + leaderlessMs, pending.sinceMs + waitMsMin)
    this.#wakeIn(pending, Math.max(0, atMs - ctx.monotonicMs()), ctx)
  }

  #leaderless(pending: Pending, ctx: ActorContext<SubmitMessage>): void {
    if (this.#leader !== null || !this.#deps.hasConfiguration()) return
    // There may have been a leader since the timer was set.
    if (ctx.monotonicMs() < this.#leaderlessSinceMs + this.#deps.settings.leaderlessMs)
      return this.#waitForLeader(pending, ctx)
    this.#reject(pending, noQuorum(pending.wasSent))
  }

  #expire(pending: Pending, nowMs: number): void {
    const expired = pending.waiters.filter(({ expiresAtMs }) => expiresAtMs <= nowMs)
    if (expired.length === 0) return
    pending.waiters = pending.waiters.filter(({ expiresAtMs }) => expiresAtMs > nowMs)
    if (pending.waiters.length === 0) this.#remove(pending)
    for (const { reject } of expired) {
      if (this.#leader !== null) reject(timedOut(pending.wasSent))
      else reject(this.#deps.hasConfiguration() ? noQuorum(pending.wasSent) : noLeader())
    }
  }

  #setFatal(failure: Failure | null): void {
    this.#fatal = failure
    if (failure !== null) for (const pending of [...this.#pending.values()]) this.#reject(pending, failure)
  }

  #resolve(pending: Pending, value: Outcome | number): void {
    for (const waiter of this.#remove(pending)) waiter.resolve(value)
  }

  #reject(pending: Pending, failure: Failure): void {
    for (const waiter of this.#remove(pending)) waiter.reject(failure)
  }

  #remove(pending: Pending) {
    this.#pending.delete(pending.key)
    const { waiters } = pending
    pending.waiters = []
    return waiters
  }
}
