/**
 * SWIM's failure detector: a direct ping, then indirect pings through other members ("helpers"), then a suspicion. Also
 * implements the helper's side.
 */
import type { Core } from './core.ts'
import { rumorsFor, scaleTimeout } from './core.ts'
import type { Timer } from './effects.ts'
import { isRunning, type NodeId } from './member.ts'
import { suspect } from './suspicion.ts'

/**
 * A helper sends its nack after this fraction of its time, so that the nack arrives before the requester's deadline
 * (Lifeguard §IV.A).
 */
const NACK_SHARE = 0.8

/** Probe times are rounded up to a grid with this many steps per interval. */
const STEPS_PER_INTERVAL = 4

/** Maximum number of helpers if the target refused the connection. Its neighbours detect that failure on their own. */
const REFUSED_HELPERS_MAX = 2

/** Once timeouts are scaled by this factor, the hosts are considered overloaded and probes use few helpers. */
const SLOW_FACTOR = 2

type Probe = {
  readonly target: NodeId
  readonly startMs: number
  /** The target's incarnation when the probe began. */
  readonly incarnation: number
  readonly helpers: Set<NodeId>
  readonly pendingHelpers: Set<NodeId>
  /** The current deadline. After an extension, timers that carry the earlier deadline are stale. */
  deadlineMs: number
  isIndirect: boolean
  /** True if the transport could not deliver to the target (connection refused, no route). */
  isRefused: boolean
  /** True once the deadline was extended because this node stalled. That happens at most once. */
  hasGrace: boolean
}

/** An indirect probe that this node runs on behalf of `origin`, under a sequence number of its own. */
type Relay = {
  readonly origin: NodeId
  readonly originSequence: number
  readonly target: NodeId
  hasSentNack: boolean
}

export class Probes {
  readonly #core: Core
  readonly #probes = new Map<number, Probe>()
  readonly #relays = new Map<number, Relay>()
  /** The current timer of each probe and relay. */
  readonly #timers = new Map<number, Timer>()

  constructor(core: Core) {
    this.#core = core
  }

  get count(): number {
    return this.#probes.size
  }

  forget(id: NodeId): void {
    for (const [sequence, probe] of this.#probes) if (probe.target === id) this.#end(sequence)
    for (const [sequence, relay] of this.#relays)
      if (relay.target === id || relay.origin === id) this.#end(sequence)
  }

  clear(): void {
    for (const sequence of [...this.#timers.keys()]) this.#end(sequence)
  }

  /** Probes the neighbour that is due first. Returns the milliseconds until the next one can be due. */
  probeNext(): number {
    const { options, peers, nowMs } = this.#core
    const intervalMs = scaleTimeout(this.#core, options.probeIntervalMs)
    const nextDue = peers.nextDue(options.probeIntervalMs, nowMs)
    if (nextDue === null) return intervalMs
    if (nextDue.dueMs <= nowMs) {
      peers.postpone(nextDue.id, nowMs)
      this.begin(nextDue.id)
      const next = peers.nextDue(options.probeIntervalMs, nowMs) ?? nextDue
      return Math.max(intervalMs, this.#untilMs(next.dueMs, intervalMs))
    }
    // Any other message from the peer counts as an ack.
    if (peers.silentMs(nextDue.id, nowMs) <= nowMs - nextDue.sinceMs) this.#changeAwareness('improve')
    return this.#untilMs(nextDue.dueMs, intervalMs)
  }

  /**
   * Returns the delay until `dueMs`, rounded up to this node's own grid. Otherwise two neighbours would probe each
   * other at the same moment.
   */
  #untilMs(dueMs: number, intervalMs: number): number {
    const stepMs = intervalMs / STEPS_PER_INTERVAL
    return stepMs * Math.ceil((dueMs - this.#core.nowMs) / stepMs)
  }

  /** Starts a probe, unless the member is already being probed or is still starting. */
  begin(target: NodeId): void {
    const { options, peers, nowMs } = this.#core
    if (peers.isStarting(target, nowMs - options.joinGraceMs)) return
    for (const probe of this.#probes.values()) if (probe.target === target) return
    const sequence = this.#core.nextNumber++
    const extraMs = peers.extraMs(target)
    // The extra round trip is added twice: for the first ping and for the second.
    const deadlineMs = nowMs + scaleTimeout(this.#core, options.probeDeadlineMs) + 2 * extraMs
    this.#probes.set(sequence, {
      target,
      startMs: nowMs,
      incarnation: peers.get(target)?.incarnation ?? 0,
      helpers: new Set(),
      pendingHelpers: new Set(),
      deadlineMs,
      isIndirect: false,
      isRefused: false,
      hasGrace: false,
    })
    this.#ping(target, sequence)
    const timeoutMs = scaleTimeout(this.#core, options.probeTimeoutMs) + extraMs
    this.#startTimer('direct-timeout', sequence, nowMs + timeoutMs)
  }

  directTimedOut(timer: Timer & { type: 'direct-timeout' }, isLate: boolean): void {
    const probe = this.#probes.get(timer.sequence)
    if (probe === undefined || probe.isIndirect) return
    if (isLate && this.#postpone(probe, timer.sequence)) return
    this.#probeIndirect(timer.sequence, probe)
  }

  deadlineReached(timer: Timer & { type: 'probe-deadline' }, isLate: boolean): void {
    const probe = this.#probes.get(timer.sequence)
    if (probe?.deadlineMs !== timer.dueMs) return
    if (isLate && this.#postpone(probe, timer.sequence)) return
    this.#fail(timer.sequence, probe)
  }

  /**
   * Handles an ack: completes this node's own probe, or forwards the ack to the node that requested the indirect probe.
   */
  acknowledged(from: NodeId, sequence: number): void {
    const relay = this.#relays.get(sequence)
    if (relay !== undefined && relay.target === from) {
      this.#end(sequence)
      const rumors = rumorsFor(this.#core, relay.origin)
      this.#core.out.send(relay.origin, { type: 'ack', sequence: relay.originSequence, rumors })
    }
    const probe = this.#probes.get(sequence)
    if (probe === undefined || !(probe.target === from || probe.helpers.has(from))) return
    if (probe.target === from) this.#core.peers.noteRoundTrip(from, this.#core.nowMs - probe.startMs)
    this.#end(sequence)
    this.#changeAwareness('improve')
  }

  /**
   * Handles a helper's nack. If the target also refused the connection, the last nack fails the probe before its
   * deadline.
   */
  nacked(from: NodeId, sequence: number): void {
    const probe = this.#probes.get(sequence)
    if (!probe?.pendingHelpers.delete(from)) return
    if (probe.isRefused && probe.pendingHelpers.size === 0) this.#fail(sequence, probe)
  }

  /** The transport could not deliver to `id`, so probes of `id` advance to their next phase without waiting. */
  unreachable(id: NodeId): void {
    for (const relay of this.#relays.values()) if (relay.target === id) this.#sendNack(relay)
    for (const [sequence, probe] of this.#probes) {
      if (probe.target !== id || probe.isRefused) continue
      probe.isRefused = true
      if (!probe.isIndirect) this.#probeIndirect(sequence, probe)
      if (probe.pendingHelpers.size === 0) this.#fail(sequence, probe)
    }
  }

  /** Whether this node is probing `target` on behalf of another node. */
  isHelping(target: NodeId): boolean {
    return [...this.#relays.values()].some(relay => relay.target === target)
  }

  /** Handles a ping request: probes `target` on behalf of `origin`. */
  help(origin: NodeId, originSequence: number, target: NodeId): void {
    if (!this.#core.peers.has(target)) {
      this.#core.out.send(origin, { type: 'nack', sequence: originSequence, rumors: [] })
      return
    }
    const sequence = this.#core.nextNumber++
    const relay: Relay = { origin, originSequence, target, hasSentNack: false }
    this.#relays.set(sequence, relay)
    this.#ping(target, sequence)
    // Nack at once if the target has just refused this node's connection too.
    if (this.#isRefusing(target)) this.#sendNack(relay)
    const { probeTimeoutMs, probeDeadlineMs } = this.#core.options
    const waitMs = NACK_SHARE * (probeDeadlineMs - probeTimeoutMs)
    this.#startTimer('relay-deadline', sequence, this.#core.nowMs + waitMs)
  }

  /** Sends a nack, then waits once more, because a late ack is still useful to `origin`. */
  relayTimedOut(timer: Timer & { type: 'relay-deadline' }): void {
    const relay = this.#relays.get(timer.sequence)
    if (relay === undefined) return
    if (relay.hasSentNack) return this.#end(timer.sequence)
    this.#sendNack(relay)
    const dueMs = this.#core.nowMs + this.#core.options.probeDeadlineMs
    this.#startTimer('relay-deadline', timer.sequence, dueMs)
  }

  #isRefusing(target: NodeId): boolean {
    for (const probe of this.#probes.values()) if (probe.target === target && probe.isRefused) return true
    return this.#core.suspicions.get(target)?.accusers.includes(this.#core.self.id) ?? false
  }

  #sendNack(relay: Relay): void {
    if (relay.hasSentNack) return
    relay.hasSentNack = true
    const rumors = rumorsFor(this.#core, relay.origin)
    this.#core.out.send(relay.origin, { type: 'nack', sequence: relay.originSequence, rumors })
  }

  #probeIndirect(sequence: number, probe: Probe): void {
    const { peers, options, suspicions, out } = this.#core
    probe.isIndirect = true
    // A second ping, in case only one message was lost.
    if (!probe.isRefused) this.#ping(probe.target, sequence)
    // Several members probe a suspect, so each needs few helpers. On overloaded hosts, new connections slow down all
    // members.
    const needsFew = suspicions.has(probe.target) || scaleTimeout(this.#core, 1) >= SLOW_FACTOR
    const scope = probe.isRefused ? 'near' : needsFew ? 'few' : 'all'
    const helpersMax = probe.isRefused ? REFUSED_HELPERS_MAX : options.indirectProbes
    for (const helper of peers.pickHelpers(helpersMax, probe.target, scope)) {
      probe.helpers.add(helper.id)
      probe.pendingHelpers.add(helper.id)
      const rumors = rumorsFor(this.#core, helper.id)
      out.send(helper.id, { type: 'ping-request', sequence, target: probe.target, rumors })
    }
    this.#startTimer('probe-deadline', sequence, probe.deadlineMs)
  }

  #fail(sequence: number, probe: Probe): void {
    const { peers, out, self, nowMs } = this.#core
    this.#end(sequence)
    const known = peers.get(probe.target)
    if (known === undefined || !isRunning(known)) return
    // If the target has sent something since the probe began, only the ping or its ack was lost.
    if (known.incarnation > probe.incarnation) return
    if (peers.silentMs(probe.target, nowMs) < nowMs - probe.startMs) return
    out.report({ type: 'probe-failed', id: probe.target, helpers: [...probe.helpers] })
    // If not even a nack arrived from any helper, this node is probably the faulty one (Lifeguard §IV.A).
    if (probe.helpers.size > 0 && probe.pendingHelpers.size === probe.helpers.size)
      this.#changeAwareness('worsen')
    const { isRefused } = probe
    suspect(this.#core, { claim: known, by: self.id, accuser: self.id, isRefused, outcome: 'dead' })
  }

  /** Extends a probe after this node stalled. Returns false if the probe was already extended. */
  #postpone(probe: Probe, sequence: number): boolean {
    if (probe.hasGrace) return false
    const { options, peers, nowMs } = this.#core
    const extraMs = peers.extraMs(probe.target)
    probe.hasGrace = true
    probe.deadlineMs = nowMs + options.probeDeadlineMs + 2 * extraMs
    if (probe.isIndirect) this.#startTimer('probe-deadline', sequence, probe.deadlineMs)
    else this.#startTimer('direct-timeout', sequence, nowMs + options.probeTimeoutMs + extraMs)
    return true
  }

  #changeAwareness(change: 'improve' | 'worsen'): void {
    const { awareness, out } = this.#core
    const before = awareness.score
    awareness[change]()
    if (awareness.score !== before) out.report({ type: 'awareness-changed', score: awareness.score })
  }

  #ping(target: NodeId, sequence: number): void {
    const rumors = rumorsFor(this.#core, target)
    this.#core.out.send(target, { type: 'ping', sequence, rumors })
  }

  #startTimer(
    type: 'direct-timeout' | 'probe-deadline' | 'relay-deadline',
    sequence: number,
    dueMs: number,
  ): void {
    const timer: Timer = { type, sequence, dueMs }
    this.#timers.set(sequence, timer)
    this.#core.out.startTimer(timer, this.#core.nowMs)
  }

  #end(sequence: number): void {
    this.#probes.delete(sequence)
    this.#relays.delete(sequence)
    const timer = this.#timers.get(sequence)
    this.#timers.delete(sequence)
    if (timer !== undefined) this.#core.out.spend(timer)
  }
}
