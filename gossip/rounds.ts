/**
 * Schedules the periodic work of the gossip protocol. Probe and sync rounds always run. Gossip and reconnect rounds run
 * only on demand.
 */
import { type Core, gossipRound } from './core.ts'
import type { Timer } from './effects.ts'
import type { Probes } from './probe.ts'
import { requestJoin, syncWithDead, syncWithLive } from './sync.ts'

type Round = Extract<Timer, { type: `${string}-round` }>

export class Rounds {
  readonly #core: Core
  readonly #probes: Probes
  /** The on-demand rounds whose timer is running. */
  readonly #scheduled = new Set<Round['type']>()
  /** Changes on each `cancel`, which makes all earlier timers stale. */
  #token = 0

  constructor(core: Core, probes: Probes) {
    this.#core = core
    this.#probes = probes
  }

  start(isJoined: boolean): void {
    this.#startTimer('probe-round', this.#core.random() * this.#core.options.probeIntervalMs)
    this.#startTimer('sync-round', this.#syncDelayMs(isJoined))
  }

  cancel(): void {
    this.#token = this.#core.nextNumber++
    this.#scheduled.clear()
  }

  /** Schedules the on-demand rounds that have work to do. Called at the end of each step. */
  scheduleNeeded(): void {
    if (this.#core.rumors.needsRounds) this.#schedule('gossip-round')
    if (this.#core.peers.deadCount > 0) this.#schedule('reconnect-round')
  }

  fire({ type, token }: Round, isJoined: boolean): void {
    if (token !== this.#token) return
    this.#scheduled.delete(type)
    switch (type) {
      case 'probe-round':
        return this.#startTimer(type, this.#probes.probeNext())
      case 'gossip-round':
        return gossipRound(this.#core)
      case 'sync-round':
        if (isJoined) syncWithLive(this.#core)
        else requestJoin(this.#core)
        return this.#startTimer(type, this.#syncDelayMs(isJoined))
      case 'reconnect-round':
        return syncWithDead(this.#core)
    }
  }

  #syncDelayMs(isJoined: boolean): number {
    const { syncIntervalMs, probeIntervalMs } = this.#core.options
    return isJoined ? this.#jitter(syncIntervalMs) : probeIntervalMs
  }

  /** Multiplies by a random factor from 0.75 to 1.25, so that nodes that started together do not act in lockstep. */
  #jitter(ms: number): number {
    return ms * (0.75 + this.#core.random() / 2)
  }

  #schedule(round: 'gossip-round' | 'reconnect-round'): void {
    if (this.#scheduled.has(round)) return
    this.#scheduled.add(round)
    const { gossipIntervalMs, reconnectIntervalMs } = this.#core.options
    this.#startTimer(round, round === 'gossip-round' ? gossipIntervalMs : this.#jitter(reconnectIntervalMs))
  }

  #startTimer(type: Round['type'], afterMs: number): void {
    const { out, nowMs } = this.#core
    out.startTimer({ type, token: this.#token, dueMs: nowMs + afterMs }, nowMs)
  }
}
