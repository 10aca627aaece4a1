/**
 * Drives the Raft core. It passes ticks, messages and proposals to the core, and carries out each `Ready` in the
 * required order. Results of asynchronous work come back as messages. After a crash or a full disk, the core is loaded
 * again from the disk, while the store keeps its state.
 */
import type { Fact, Input, Message, Ready } from '../../raft/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import { type Failure, failureOf } from '../diagnostics/errors.ts'
import type { PeerId } from './consensus.ts'
import { inputFor } from './core-input.ts'
import { ackedEntriesLost } from './disk-failure.ts'
import { EpochFilter, withEpoch } from './epochs/epoch-filter.ts'
import { describeStall } from './measures/fitness.ts'
import { RaftMonitor } from './measures/raft-monitor.ts'
import { PendingReplies } from './pending-replies.ts'
import { GATHER_MS_MAX } from './proposal-batch.ts'
import type { ProposeReply, RaftDeps, RaftMessage, ReplyTo } from './raft-protocol.ts'
import { isDeparted, isOnlyVoter } from './raft-status.ts'
import { type RunningCore, startCore } from './running-core.ts'
import { loadStartup, type Startup } from './startup.ts'
import { TickScheduler } from './tick-scheduler.ts'

export const raftActor = (deps: RaftDeps): Behavior<RaftMessage> => new RaftActor(deps)

class RaftActor implements Behavior<RaftMessage> {
  readonly #deps: RaftDeps
  readonly #replies = new PendingReplies()
  readonly #epochs: EpochFilter
  #running: RunningCore | null = null
  #failure: Failure | null = null
  #stopGathering: (() => void) | null = null
  readonly #monitor: RaftMonitor
  readonly #tickScheduler: TickScheduler
  readonly #inputs: Input[] = []
  #isStepping = false

  constructor(deps: RaftDeps) {
    this.#deps = deps
    this.#tickScheduler = new TickScheduler(deps.settings.tickMs)
    this.#monitor = new RaftMonitor(deps)
    this.#epochs = new EpochFilter(deps)
  }

  start(ctx: ActorContext<RaftMessage>): void {
    this.#deps.view.current = () => this.#monitor.status(ctx.monotonicMs(), this.#running, this.#failure)
    this.#load(ctx)
    this.#scheduleTick(ctx)
  }

  stop(): void {
    this.#stopCore('the node is stopping')
  }

  receive(message: RaftMessage, ctx: ActorContext<RaftMessage>): void {
    if ('coreId' in message && message.coreId !== this.#running?.coreId) return
    // A proposal only joins the batch. The core gets its ticks with the message that flushes the batch.
    if (message.type === 'raft/Propose') return this.#propose(message.data, message.replyTo, ctx)
    this.#deliverTicks(ctx)
    this.#handle(message, ctx)
    this.#scheduleTick(ctx)
  }

  #handle(message: Exclude<RaftMessage, { type: 'raft/Propose' }>, ctx: ActorContext<RaftMessage>): void {
    switch (message.type) {
      case 'raft/Load':
        return this.#load(ctx)
      case 'raft/Loaded':
        return this.#startCore(message.startup, ctx)
      case 'raft/NotLoaded':
      case 'raft/DiskFailed':
        return this.#onDiskFailure(message.thrown, ctx)
      case 'raft/Tick':
        return this.#tickScheduler.woke()
      case 'raft/Flush':
        return this.#flush(ctx)
      case 'raft/Gathered':
        this.#stopGathering = null
        return this.#flush(ctx, { hasWaited: true })
      case 'raft/Received':
        return this.#received(message.from, message.message, ctx)
      case 'raft/Persisted':
        return this.#persisted(message.sequence, message.sinceMs, ctx)
      case 'raft/Apply':
        return this.#apply(ctx)
      case 'raft/PeerGone':
        return this.#step({ type: 'peerDisconnected', peer: message.peer }, ctx)
      case 'raft/Ask':
      case 'raft/Unreachable':
        return this.#step({ type: 'unreachable', peer: message.peer }, ctx)
      case 'raft/Read':
      case 'raft/Configure':
      case 'raft/Transfer':
        return this.#step(inputFor(message, this.#running, this.#replies, this.#idleReason()), ctx)
      case 'raft/Recover':
        return this.#restart(this.#epochs.recover(message, this.#running, ctx), ctx)
      default:
        return this.#step(this.#running?.snapshots.settled(message, ctx) ?? null, ctx)
    }
  }

  #load(ctx: ActorContext<RaftMessage>): void {
    if (this.#running !== null) return
    const { id, bootstrap, logStore, snapshotStore } = this.#deps
    const startup = loadStartup({ id, bootstrap, logStore, snapshotStore, mustWrite: this.#failure !== null })
    ctx.pipe(
      startup,
      loaded => ({ type: 'raft/Loaded', startup: loaded }),
      thrown => ({ type: 'raft/NotLoaded', thrown }),
    )
  }

  #startCore(startup: Startup, ctx: ActorContext<RaftMessage>): void {
    if (this.#running !== null) return
    const running = startCore(this.#deps, startup, () => ctx.random())
    this.#running = running
    if (this.#failure !== null) ctx.log.info('raft restarted: the disk works again', {})
    this.#failure = null
    // All entries known to be committed are applied before the state is readable.
    this.#step({ type: 'applied', index: startup.saved.snapshot?.index ?? 0 }, ctx)
    while (running.applier.hasMore) this.#apply(ctx)
    this.#electSoleVoter(running, ctx)
    this.#deps.listener.started()
  }

  /** Elects a sole voter without waiting for an election timeout, once no other member has reported a newer epoch. */
  #electSoleVoter({ core, soleVoterCheck }: RunningCore, ctx: ActorContext<RaftMessage>): void {
    if (soleVoterCheck.isOpen || !isOnlyVoter(core.status())) return
    const ticksMax = this.#deps.settings.core.electionTicksMax
    for (let ticks = 0; ticks < ticksMax && core.status().role === 'follower'; ticks++)
      this.#step({ type: 'tick' }, ctx)
  }

  #stopCore(why: string): void {
    this.#running?.snapshots.close()
    this.#running = null
    this.#monitor.statusCache.forget()
    this.#monitor.fitness.forgetWrites()
    this.#replies.abandon(why)
    this.#monitor.reportLostLeadership(this.#running)
  }

  /**
   * Handles a disk failure. Messages that depend on the failed write were not sent, so the core can safely be
   * discarded.
   */
  #onDiskFailure(thrown: unknown, ctx: ActorContext<RaftMessage>): void {
    const failure = failureOf(thrown, 'E_DISK_FAILED')
    if (this.#failure?.code !== failure.code)
      ctx.log.error('raft stopped after a disk error', { code: failure.code, reason: failure.message })
    this.#failure = failure
    this.#stopCore(failure.message)
    this.#deps.listener.failed(failure)
    if (failure.code === 'E_DISK_FULL') ctx.after(this.#deps.settings.diskRetryMs, { type: 'raft/Load' })
  }

  /** Steps the core. Inputs that arise while a `Ready` is being processed are queued, which preserves their order. */
  #step(input: Input | null, ctx: ActorContext<RaftMessage>): void {
    if (input !== null) this.#inputs.push(input)
    if (this.#isStepping) return
    this.#isStepping = true
    for (let next = this.#inputs.shift(); next !== undefined; next = this.#inputs.shift())
      if (this.#running !== null) this.#processReady(this.#running, this.#running.core.step(next), ctx)
    this.#isStepping = false
    this.#flush(ctx)
  }

  /** Carries out the numbered duties of raft/index.ts. */
  #processReady(running: RunningCore, ready: Ready, ctx: ActorContext<RaftMessage>): void {
    this.#persist(running, ready, ctx)
    this.#send(running, ready.sendNow, ctx)
    this.#send(running, running.afterPersist.hold(ready.sendAfterPersist), ctx)
    for (const write of ready.snapshotWrites) this.#step(running.snapshots.write(write, ctx), ctx)
    for (const read of ready.snapshotReads) running.snapshots.read(read, ctx)
    if (ready.install !== null) {
      running.applier.install(ready.install, running.snapshots.takeReceived(ready.install.index))
      this.#step({ type: 'applied', index: ready.install.index }, ctx)
    }
    running.applier.queue(ready.apply)
    this.#queueApply(running, ctx)
    for (const fact of ready.facts) this.#onFact(running, fact, ctx)
    running.batch.note(ready)
    this.#replies.settle(ready.proposals, ready.reads)
    this.#monitor.reportLostLeadership(this.#running)
    this.#monitor.statusCache.forget()
  }

  #persist(running: RunningCore, { persist }: Ready, ctx: ActorContext<RaftMessage>): void {
    if (persist === null) return
    const { coreId } = running
    const sinceMs = ctx.monotonicMs()
    const { sequence, ...write } = persist
    running.afterPersist.handed(sequence, persist.hardState?.term)
    this.#monitor.fitness.writing(sinceMs)
    ctx.pipe(
      this.#deps.logStore.write(write),
      () => ({ type: 'raft/Persisted', coreId, sequence, sinceMs }),
      thrown => ({ type: 'raft/DiskFailed', coreId, thrown }),
    )
  }

  #persisted(sequence: number, sinceMs: number, ctx: ActorContext<RaftMessage>): void {
    const running = this.#running
    if (running === null) return
    this.#send(running, running.afterPersist.durable(sequence), ctx)
    this.#monitor.fitness.written(sinceMs, ctx.monotonicMs(), !running.afterPersist.isWriting)
    this.#step({ type: 'persisted', sequence }, ctx)
  }

  #send(running: RunningCore, envelopes: Ready['sendNow'], ctx: ActorContext<RaftMessage>): void {
    if (envelopes.length === 0) return
    const { coreId, epoch } = running
    const refused = new Set<PeerId>()
    for (const { to, message } of envelopes)
      if (!this.#deps.send(to, withEpoch(message, epoch))) refused.add(to)
    for (const peer of refused) ctx.self.send({ type: 'raft/Unreachable', coreId, peer })
  }

  #received(from: PeerId, message: unknown, ctx: ActorContext<RaftMessage>): void {
    const running = this.#running
    if (running === null || typeof message !== 'object' || message === null) return
    if (isDeparted(from, this.#deps.store.state(), running.core.status()))
      return ctx.log.debug('message of a removed node ignored', { from })
    const next = this.#epochs.vet(from, message, running, ctx)
    if (next !== 'accept') return this.#restart(next, ctx)
    if (running.soleVoterCheck.heard(from)) this.#electSoleVoter(running, ctx)
    const envelope = { from, to: this.#deps.id, message: message as Message }
    this.#step({ type: 'receive', envelope }, ctx)
  }

  /** Stops the core, and loads a new one from disk once `work` has finished. */
  #restart(work: Promise<void> | null, ctx: ActorContext<RaftMessage>): void {
    if (work === null) return
    this.#stopCore('the cluster was recovered')
    this.#monitor.epochChanged()
    ctx.pipe(
      work,
      () => ({ type: 'raft/Load' }),
      thrown => ({ type: 'raft/NotLoaded', thrown }),
    )
  }

  /**
   * Defers applying until the commit index was sent to the followers, so that all nodes apply the entries in parallel.
   */
  #queueApply(running: RunningCore, ctx: ActorContext<RaftMessage>): void {
    if (running.isApplyQueued || !running.applier.hasMore) return
    running.isApplyQueued = true
    ctx.afterSending({ type: 'raft/Apply', coreId: running.coreId })
  }

  #apply(ctx: ActorContext<RaftMessage>): void {
    const running = this.#running
    if (running === null) return
    running.isApplyQueued = false
    const applied = running.applier.next()
    if (applied === null) return
    this.#step({ type: 'applied', index: applied.index }, ctx)
    if (applied.term === running.leaderTerm) this.#monitor.reportLeadership()
    this.#deps.listener.settled(applied.settled)
    this.#queueApply(running, ctx)
    running.snapshots.takeWhenDue(ctx)
  }

  #propose(data: Uint8Array, replyTo: ReplyTo<ProposeReply>, ctx: ActorContext<RaftMessage>): void {
    if (this.#running === null)
      return replyTo({ type: 'refused', reason: 'notLeader', detail: this.#idleReason() })
    // Further proposals in the mailbox join the batch.
    const { batch } = this.#running
    const { isEmpty: wasEmpty, isComplete: wasComplete } = batch
    batch.add({ key: this.#replies.proposal(replyTo), data })
    if (wasEmpty || (batch.isComplete && !wasComplete)) ctx.self.send({ type: 'raft/Flush' })
    if (batch.isFull) this.receive({ type: 'raft/Flush' }, ctx)
  }

  /** Proposes the batch when it is ready. It grows while the disk is busy, and then briefly waits for other writers. */
  #flush(ctx: ActorContext<RaftMessage>, { hasWaited } = { hasWaited: false }): void {
    if (this.#running === null || this.#running.batch.isEmpty) return
    const { afterPersist, batch } = this.#running
    if (!batch.isFull && afterPersist.isWriting) return
    if (!batch.isFull && !batch.isComplete && !hasWaited) {
      this.#stopGathering ??= ctx.after(GATHER_MS_MAX, { type: 'raft/Gathered' })
      return
    }
    this.#stopGathering?.()
    this.#stopGathering = null
    this.#step({ type: 'propose', proposals: batch.take() }, ctx)
  }

  #onFact(running: RunningCore, fact: Fact, ctx: ActorContext<RaftMessage>): void {
    this.#replies.note(fact)
    if (fact.type === 'ackedEntriesLost') return this.#onDiskFailure(ackedEntriesLost(fact), ctx)
    if (fact.type === 'becameCandidate' && fact.isTransfer)
      this.#monitor.stallTransfer.received(ctx.monotonicMs())
    if (fact.type === 'becameLeader') running.leaderTerm = fact.term
    if (fact.type === 'becameFollower') running.leaderTerm = null
    if (fact.type === 'leaderChanged') this.#monitor.noteLeader(running.core.status())
    running.factLog.write(fact, ctx)
  }

  /** Delivers the due ticks before any other message. */
  #deliverTicks(ctx: ActorContext<RaftMessage>): void {
    const nowMs = ctx.monotonicMs()
    const dueMs = this.#tickScheduler.pass(nowMs)
    const lastMs = dueMs.at(-1)
    if (lastMs === undefined) return
    const stalled = this.#monitor.detectStall(nowMs, lastMs)
    const running = this.#running
    if (running === null) return
    running.soleVoterCheck.ask(ctx, (to, query) => this.#deps.send(to, withEpoch(query, running.epoch)))
    if (!running.soleVoterCheck.isOpen) this.#step({ type: 'tick', held: dueMs.length - 1 }, ctx)
    for (const atMs of dueMs) this.#monitor.ticked(atMs)
    for (const _ of dueMs) running.batch.tick()
    const status = this.#monitor.observe(running)
    const isReluctant = this.#monitor.unfit(nowMs) !== null
    if (isReluctant !== status.isReluctant) this.#step({ type: 'reluctance', isReluctant }, ctx)
    const { stallTicks } = this.#monitor
    if (stallTicks !== status.stallTicks) this.#step({ type: 'stalls', stallTicks }, ctx)
    running.snapshots.forgetUnused(nowMs)
    const transfer = this.#monitor.stallTransfer.ticked(nowMs, stalled, status)
    if (transfer === null) return
    ctx.log.warn('transferring leadership', { because: describeStall(transfer.stalled) })
    this.#step({ type: 'transferLeadership', to: transfer.to }, ctx)
  }

  /** Schedules the next wake-up, skipping ticks that would only advance counters. */
  #scheduleTick(ctx: ActorContext<RaftMessage>): void {
    const running = this.#running
    const isBusy = running === null || running.soleVoterCheck.isOpen || running.afterPersist.isWriting
    const ticks = isBusy || this.#monitor.stallTransfer.isPending ? 0 : running.core.idleTicks()
    if (running !== null && ticks > 0) this.#monitor.observe(running)
    this.#tickScheduler.rest(ticks, ctx)
  }

  #idleReason(): string {
    return this.#failure?.message ?? 'this node does not lead'
  }
}
