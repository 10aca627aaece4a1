/** The SWIM state machine: `step(input)` returns the effects to carry out. index.ts describes the protocol. */
import assert from 'node:assert'
import { Awareness } from './awareness.ts'
import { announceLeave, announceSelf, mergeRumor, updateSelf } from './claims.ts'
import { type Core, disseminationOf, rumorsFor } from './core.ts'
import { type Effects, Outbox, type Timer } from './effects.ts'
import { FalseSuspicions } from './false-suspicions.ts'
import type { Input } from './input.ts'
import type { Member, NodeId } from './member.ts'
import type { Message } from './message.ts'
import { checkOptions, type Options } from './options.ts'
import { Peers } from './peers.ts'
import { Probes } from './probe.ts'
import { admitMember, learnMembers } from './roster.ts'
import { Rounds } from './rounds.ts'
import { Rumors } from './rumors.ts'
import { listSuspicions, type SwimStatus } from './status.ts'
import { endSuspicion, onDisconnect, publishConnectionRefused } from './suspicion.ts'
import { onConnect, receiveSync, requestJoin } from './sync.ts'

const SEQUENCE_START_MAX = 2 ** 31

export class Swim {
  readonly #core: Core
  readonly #probes: Probes
  readonly #rounds: Rounds
  #phase: SwimStatus['phase'] = 'new'
  #hasJoined = false
  #stalledMs = Number.NEGATIVE_INFINITY

  /** `random` returns 0 ≤ x < 1. The incarnation of `self` may be stale: other members then report the newer one. */
  constructor(self: Member, options: Options, random: () => number) {
    checkOptions(options)
    this.#core = {
      options,
      random,
      peers: new Peers(self.id, random),
      rumors: new Rumors(),
      awareness: new Awareness(options.awarenessMax),
      falseSuspicions: new FalseSuspicions(),
      suspicions: new Map(),
      probeSoon: new Set(),
      // Members admitted from the roster start at incarnation 0, so this node starts at 1 or more to override that
      // entry.
      self: { ...self, state: 'alive', incarnation: Math.max(1, self.incarnation) },
      dissemination: 'gossip',
      nowMs: 0,
      out: new Outbox(),
      nextNumber: Math.floor(random() * SEQUENCE_START_MAX),
    }
    this.#probes = new Probes(this.#core)
    this.#rounds = new Rounds(this.#core, this.#probes)
  }

  /** Synchronous and deterministic. Never throws for input from peers. The caller carries out all effects, in any order. */
  step(input: Input): Effects {
    const core = this.#core
    core.out = new Outbox()
    core.nowMs = input.nowMs
    core.dissemination = disseminationOf(input)
    if (this.#phase === 'running') this.#stepRunning(input)
    else this.#stepStopped(input)
    if (this.#phase === 'running') {
      for (const id of core.probeSoon) if (core.peers.has(id)) this.#probes.begin(id)
      this.#rounds.scheduleNeeded()
    }
    core.probeSoon.clear()
    return core.out.effects()
  }

  /** All admitted members in any state, this node included, sorted by id. */
  members(): readonly Member[] {
    return [this.#core.self, ...this.#core.peers.all()].sort((a, b) => (a.id < b.id ? -1 : 1))
  }

  /** The members to stay connected to. Null means all members, in any state. */
  neighbours(): ReadonlySet<NodeId> | null {
    const { peers } = this.#core
    return peers.isFullMesh ? null : peers.neighbours
  }

  status(): SwimStatus {
    return {
      phase: this.#phase,
      self: this.#core.self,
      hasJoined: this.#isJoined(),
      awareness: this.#core.awareness.score,
      suspicions: listSuspicions(this.#core),
      rumorCount: this.#core.rumors.size,
      probeCount: this.#probes.count,
    }
  }

  /** Before the start, after leaving and after removal, inputs only update local state. Nothing is sent. */
  #stepStopped(input: Input): void {
    switch (input.type) {
      case 'start':
        if (this.#phase !== 'expelled') this.#start()
        break
      case 'join':
        learnMembers(this.#core, input.members, false)
        break
      case 'admit':
        if (input.id === this.#core.self.id && this.#phase === 'expelled') this.#phase = 'new'
        else admitMember(this.#core, input, false)
        break
      case 'expel':
        this.#expel(input.id)
        break
      case 'setAddresses':
        this.#core.self = { ...this.#core.self, addresses: [...input.addresses] }
        break
      case 'setMetadata':
        this.#core.self = { ...this.#core.self, metadata: { ...input.metadata } }
        break
      case 'setOptions':
        this.#setOptions(input.options)
        break
      case 'receive':
      case 'rumorReceived':
      case 'timerFired':
      case 'leave':
      case 'peerDisconnected':
      case 'peerConnected':
      case 'peerUnreachable':
      case 'peersHeard':
        break
      default:
        unreachable(input)
    }
  }

  #stepRunning(input: Input): void {
    const core = this.#core
    switch (input.type) {
      case 'start':
        break
      case 'receive':
        if (core.peers.has(input.from)) this.#receive(input.from, input.message)
        break
      case 'rumorReceived':
        if (core.peers.has(input.from)) mergeRumor(core, input.rumor, input.from)
        break
      case 'timerFired':
        this.#fire(input.timer)
        break
      case 'join':
        learnMembers(core, input.members, true)
        if (!this.#isJoined()) requestJoin(core)
        break
      case 'leave':
        this.#leave()
        break
      case 'setAddresses':
        updateSelf(core, { ...core.self, addresses: [...input.addresses] })
        break
      case 'setMetadata':
        updateSelf(core, { ...core.self, metadata: { ...input.metadata } })
        break
      case 'setOptions':
        this.#setOptions(input.options)
        break
      case 'peerDisconnected':
        onDisconnect(core, input.id)
        break
      case 'peersHeard':
        for (const [id, heardMs] of input.heardMs) core.peers.hear(id, heardMs)
        break
      case 'peerConnected':
        onConnect(core, input.id, this.#isJoined())
        break
      case 'peerUnreachable':
        // A probe dials the peer, and a refused dial comes back as this input. That loop ends once this node has
        // accused the peer. A helper starts no probe of its own, and only reports to the requester.
        if (core.peers.isRunning(input.id) && !this.#isAccused(input.id) && !this.#probes.isHelping(input.id))
          this.#probes.begin(input.id)
        this.#probes.unreachable(input.id)
        break
      case 'admit':
        admitMember(core, input, true)
        break
      case 'expel':
        this.#expel(input.id)
        break
      default:
        unreachable(input)
    }
  }

  #receive(from: NodeId, message: Message): void {
    const core = this.#core
    core.peers.hear(from, core.nowMs)
    if (message.type === 'sync') {
      if (!message.wantsReply && !this.#hasJoined) {
        this.#hasJoined = true
        core.out.report({ type: 'joined', through: from })
      }
      return receiveSync(core, from, message)
    }
    for (const rumor of message.rumors) mergeRumor(core, rumor, from)
    switch (message.type) {
      case 'ping':
        core.out.send(from, { type: 'ack', sequence: message.sequence, rumors: rumorsFor(core, from) })
        return
      case 'ping-request':
        return this.#probes.help(from, message.sequence, message.target)
      case 'ack':
        this.#probes.acknowledged(from, message.sequence)
        break
      case 'nack':
        this.#probes.nacked(from, message.sequence)
        break
      case 'gossip':
        break
      default:
        unreachable(message)
    }
    // Notify a sender that this node considers dead, so that it can refute.
    if (core.peers.get(from)?.state === 'dead')
      core.out.send(from, { type: 'gossip', rumors: rumorsFor(core, from) })
  }

  #fire(timer: Timer): void {
    const core = this.#core
    const isLate = this.#noteStall(timer)
    switch (timer.type) {
      case 'probe-round':
      case 'gossip-round':
      case 'sync-round':
      case 'reconnect-round':
        this.#rounds.fire(timer, this.#isJoined())
        break
      case 'direct-timeout':
        this.#probes.directTimedOut(timer, isLate)
        break
      case 'probe-deadline':
        this.#probes.deadlineReached(timer, isLate)
        break
      case 'relay-deadline':
        this.#probes.relayTimedOut(timer)
        break
      case 'suspicion-deadline':
        endSuspicion(core, timer, isLate)
        break
      case 'publish-refusal':
        publishConnectionRefused(core, timer)
        break
      default:
        unreachable(timer)
    }
  }

  /**
   * Returns whether the timer is late, which means that this process stalled. Local health worsens once per stall, not
   * once per timer.
   */
  #noteStall(timer: Timer): boolean {
    const { nowMs, options, awareness, out } = this.#core
    const lateMs = nowMs - timer.dueMs
    if (lateMs < options.stallMs) return false
    if (nowMs - this.#stalledMs > options.probeIntervalMs) {
      awareness.worsen()
      out.report({ type: 'stalled', lateMs })
    }
    this.#stalledMs = nowMs
    return true
  }

  #start(): void {
    const core = this.#core
    const incarnation = core.self.incarnation + (this.#phase === 'left' ? 1 : 0)
    this.#phase = 'running'
    this.#rounds.cancel()
    core.self = { ...core.self, state: 'alive', incarnation }
    announceSelf(core)
    requestJoin(core)
    this.#rounds.start(this.#isJoined())
  }

  #leave(): void {
    announceLeave(this.#core)
    this.#stop('left')
  }

  #setOptions(options: Options): void {
    checkOptions(options)
    this.#core.options = options
  }

  #expel(id: NodeId): void {
    const { peers, self, out, rumors, suspicions } = this.#core
    if (id === self.id) {
      if (this.#phase === 'expelled') return
      out.report({ type: 'self-expelled' })
      return this.#stop('expelled')
    }
    if (!peers.has(id)) return
    peers.forget(id)
    rumors.forget(id)
    suspicions.delete(id)
    this.#probes.forget(id)
    out.report({ type: 'member-expelled', id })
  }

  /** Drops all probes and rumours. Timers that are still pending become stale. */
  #stop(phase: 'left' | 'expelled'): void {
    this.#phase = phase
    this.#rounds.cancel()
    this.#probes.clear()
    this.#core.rumors.clear()
  }

  #isAccused(id: NodeId): boolean {
    const { suspicions, self } = this.#core
    return suspicions.get(id)?.accusers.includes(self.id) ?? false
  }

  #isJoined(): boolean {
    return this.#hasJoined || this.#core.peers.size === 0
  }
}

function unreachable(value: never): never {
  assert.fail(`no such case: ${JSON.stringify(value)}`)
}
