/**
 * Observes the Raft core for the rest of the node: reports leadership changes, detects stalls, and builds the status.
 * It survives restarts of the core.
 */
import type { Status } from '../../../raft/index.ts'
import type { NodeId } from '../../../scheduler/index.ts'
import type { Failure } from '../../diagnostics/errors.ts'
import type { ConsensusStatus, PeerId, Unfit } from '../consensus.ts'
import type { RaftDeps } from '../raft-protocol.ts'
import { contactTicks, idleStatus, livingLeader, StatusCache, statusOf } from '../raft-status.ts'
import type { RunningCore } from '../running-core.ts'
import { Fitness } from './fitness.ts'
import { ReplicaAge } from './replica-age.ts'
import { StallHistory } from './stall-history.ts'
import { StallTransfer } from './stall-transfer.ts'

export class RaftMonitor {
  readonly fitness: Fitness
  readonly stallTransfer: StallTransfer
  readonly statusCache = new StatusCache()
  readonly #deps: RaftDeps
  readonly #stalls = new StallHistory()
  #isLeading = false
  #knownLeader: { readonly leader: PeerId | null; readonly term: number } = { leader: null, term: 0 }
  #replicaAge: ReplicaAge
  /** The stalls that the last leader announced. The core forgets them when it campaigns. */
  #leaderStallTicks = 0

  constructor(deps: RaftDeps) {
    this.#deps = deps
    const { core, tickMs } = deps.settings
    this.#replicaAge = new ReplicaAge(core.electionTicksMax)
    this.stallTransfer = new StallTransfer(deps.settings)
    this.fitness = new Fitness({ ...deps.settings, stallMs: (core.electionTicksMax * tickMs) / 2 })
  }

  /** Called when the leader has applied an entry of its own term. */
  reportLeadership(): void {
    if (this.#isLeading) return
    this.#isLeading = true
    this.#deps.listener.leading(true)
  }

  reportLostLeadership(running: RunningCore | null): void {
    if (!this.#isLeading || running?.leaderTerm != null) return
    this.#isLeading = false
    this.#leaderStallTicks = 0
    this.#deps.listener.leading(false)
  }

  noteLeader(status: Status): void {
    const leader = livingLeader(status, this.#deps.settings.core.electionTicksMax)
    if (leader === this.#knownLeader.leader && status.term === this.#knownLeader.term) return
    this.#knownLeader = { leader, term: status.term }
    this.#deps.listener.leaderChanged(leader, status.term)
  }

  observe({ core }: RunningCore): Status {
    const status = core.status()
    this.noteLeader(status)
    if (status.role === 'follower' && status.leader !== null) this.#leaderStallTicks = status.leaderStallTicks
    this.#replicaAge.heard(status.commitHeard, contactTicks(status, this.#isLeading))
    return status
  }

  ticked(atMs: number): void {
    this.#replicaAge.ticked(atMs)
  }

  /** Commit indexes of the old epoch are meaningless in the new one. */
  epochChanged(): void {
    this.#replicaAge = new ReplicaAge(this.#deps.settings.core.electionTicksMax)
  }

  /** Returns what is stalled, or null. `dueMs` is when the last tick was due. */
  detectStall(nowMs: number, dueMs: number): 'disk' | 'loop' | null {
    const { tickMs, core } = this.#deps.settings
    // An idle node sleeps until the next heartbeat is due. If that tick is late, the gap began one heartbeat interval
    // earlier.
    const silentMs = nowMs - dueMs + core.heartbeatTicks * tickMs
    // Every daemon stalls while it loads its code.
    if (!this.fitness.isStarting(dueMs)) this.#stalls.ticked(nowMs, nowMs - dueMs)
    return this.fitness.ticked(nowMs, silentMs, this.#isLeading, this.stallTicks * tickMs)
  }

  /** How long this node may stall. 0 on a healthy machine. */
  get stallTicks(): number {
    const { tickMs, core } = this.#deps.settings
    return Math.min(core.stallTicksMax, Math.ceil(this.#stalls.expectedMs / tickMs))
  }

  unfit(nowMs: number): Unfit | null {
    const self = this.#deps.store.state().nodes.get(this.#deps.id as NodeId)
    return this.fitness.unfit(nowMs, self?.schedulable === false)
  }

  status(nowMs: number, running: RunningCore | null, failure: Failure | null): ConsensusStatus {
    return this.statusCache.at(nowMs, () => {
      const { id, store, settings } = this.#deps
      const appliedIndex = store.state().index
      if (running === null) return idleStatus(id, { appliedIndex, fatal: failure?.message ?? null })
      return statusOf(running.core.status(), {
        appliedIndex,
        tickMs: settings.tickMs,
        electionTicksMin: settings.core.electionTicksMin,
        electionTicksMax: settings.core.electionTicksMax,
        contactAgeMs: this.#replicaAge.ageMs(nowMs, appliedIndex),
        writes: this.fitness.times(nowMs),
        unfit: this.unfit(nowMs),
        electionDelayMs: Math.max(this.stallTicks, this.#leaderStallTicks) * settings.tickMs,
      })
    })
  }
}
