/**
 * A Raft cluster under faults drawn from one seed: lost, late and duplicate messages, crashes, partitions, membership
 * changes.
 */
import {
  defaultOptions,
  type Envelope,
  emptyConfiguration,
  joinerState,
  type Options,
} from '../../../raft/index.ts'
import { type Prng, prng } from '../prng.ts'
import { RaftChecker } from './checker.ts'
import { RaftNode } from './node.ts'

export type WorldOptions = {
  readonly voters: readonly string[]
  readonly learners: readonly string[]
  readonly joiners: readonly string[]
  readonly changesMembership: boolean
  /** Several ticks between two heartbeats, as in a real node. */
  readonly isUnhurried?: boolean
}

/** Small limits, so that each is reached, and short timeouts, so that elections are frequent. */
const OPTIONS: Options = {
  ...defaultOptions(50),
  electionTicksMin: 4,
  electionTicksMax: 8,
  stallTicksMax: 6,
  heartbeatTicks: 1,
  idleHeartbeatTicks: 3,
  appendBytesMax: 60,
  inflightMessagesMax: 3,
  inflightBytesMax: 200,
  uncommittedBytesMax: 2000,
  applyBytesMax: 100,
  snapshotChunkBytes: 32,
  heldBytesMax: 400,
  readsPendingMax: 8,
}

const UNHURRIED: Partial<Options> = {
  heartbeatTicks: 3,
  idleHeartbeatTicks: 6,
  electionTicksMin: 8,
  electionTicksMax: 14,
}

/** Limits the messages in flight. Beyond it, the oldest are lost. */
const NETWORK_MAX = 400

export class RaftWorld {
  readonly nodes: RaftNode[]
  readonly checker = new RaftChecker()
  private readonly rng: Prng
  private readonly options: WorldOptions
  private network: Envelope[] = []
  private cuts = new Set<string>()
  private count = 0
  /** Fault rates, drawn once per world. Some worlds hardly lose a message, others hardly keep a leader. */
  private readonly mix: { incidents: number; crashes: number; losses: number; delays: number }

  constructor(seed: number, options: WorldOptions) {
    this.rng = prng(seed, 'raft world')
    this.options = options
    this.mix = {
      incidents: this.rng.pick([0.1, 0.3, 0.6]),
      crashes: this.rng.pick([0, 0.05, 0.2]),
      losses: this.rng.pick([0, 0.01, 0.1]),
      delays: this.rng.pick([0, 0.05, 0.3]),
    }
    const voters = [...options.voters].sort()
    const configuration = { ...emptyConfiguration, voters, learners: [...options.learners].sort() }
    const relays = this.rng.fork('relays')
    const core = {
      ...OPTIONS,
      ...(options.isUnhurried === true ? UNHURRIED : {}),
      directLearnersMax: relays.between(0, 2),
      relayFanOut: relays.between(1, 2),
    }
    const founded = {
      hardState: { term: 1, vote: null, commit: 1 },
      snapshot: null,
      entries: [{ type: 'configuration', index: 1, term: 1, configuration } as const],
    }
    const world = {
      random: this.rng.fork('elections').random,
      onReady: (node, input, ready) => {
        this.checker.onReady(node, input, ready)
        this.send(node, ready.sendNow)
      },
    } satisfies ConstructorParameters<typeof RaftNode>[3]
    this.nodes = [
      ...[...options.voters, ...options.learners].map(id => new RaftNode(id, founded, core, world)),
      ...options.joiners.map(id => new RaftNode(id, joinerState(), core, world)),
    ]
  }

  get leader(): RaftNode | undefined {
    const leaders = this.living.filter(node => node.raft!.status().role === 'leader')
    return leaders.sort((a, b) => b.raft!.status().term - a.raft!.status().term)[0]
  }

  /** Applies one random event to a random node. */
  disturb(): void {
    const { rng } = this
    const node = rng.pick(this.nodes)
    const chance = rng.random()
    if (chance < 0.55) this.deliverOne()
    else if (chance < 0.67) this.tick(node)
    else if (chance < 0.87) this.flush(node)
    else if (chance < 0.91) this.propose(rng.chance(0.8) ? (this.leader ?? node) : node)
    else if (chance < 0.95) this.read(this.someLeader(node))
    else if (rng.chance(this.mix.incidents)) this.incident(node)
    else if (!node.raft) node.start()
    else if (rng.chance(this.mix.crashes)) this.crash(node)
  }

  /** Heals all faults, restarts crashed nodes, and ticks all nodes evenly. */
  calm(rounds: number): void {
    this.cuts.clear()
    for (const node of this.nodes) if (!node.raft) node.start()
    for (let round = 0; round < rounds; round++) {
      for (const node of this.nodes) this.tick(node)
      for (let i = 0; i < 4; i++) this.settleOnce()
    }
  }

  propose(node: RaftNode): string {
    const text = `x${this.count++}`
    node.step({ type: 'propose', proposals: [{ key: text, data: new TextEncoder().encode(text) }] })
    return text
  }

  private tick(node: RaftNode): void {
    node.step({ type: 'tick' })
  }

  private read(node: RaftNode): void {
    node.step({ type: 'read', key: `r${this.count++}` })
  }

  private get living(): RaftNode[] {
    return this.nodes.filter(node => node.raft)
  }

  /** Usually returns a node that considers itself leader, otherwise the given node. */
  private someLeader(node: RaftNode): RaftNode {
    const leaders = this.living.filter(candidate => candidate.raft!.status().role === 'leader')
    return leaders.length > 0 && this.rng.chance(0.6) ? this.rng.pick(leaders) : node
  }

  private incident(node: RaftNode): void {
    const { rng, leader } = this
    const other = rng.pick(this.nodes)
    const chance = rng.random()
    if (chance < 0.25) this.cutSomething(this.someLeader(node))
    else if (chance < 0.55) this.cuts.clear()
    else if (chance < 0.62 && node !== other) node.step({ type: 'peerDisconnected', peer: other.id })
    else if (chance < 0.66 && node !== other) node.step({ type: 'unreachable', peer: other.id })
    else if (chance < 0.7) leader?.step({ type: 'transferLeadership', to: rng.chance(0.5) ? other.id : null })
    else if (chance < 0.82) this.compact(node)
    else if (chance < 0.85) node.step({ type: 'stalls', stallTicks: rng.pick([0, 0, 3, 100]) })
    else if (chance < 0.89) node.step({ type: 'reluctance', isReluctant: rng.chance(0.5) })
    else if (this.options.changesMembership) this.change(leader ?? node)
  }

  private compact(node: RaftNode): void {
    if (!node.raft) return
    const { appliedIndex, snapshot } = node.raft.status()
    if (appliedIndex > (snapshot?.index ?? 0)) node.compact(this.rng.pick([0, 0, 2, 5]))
  }

  private change(node: RaftNode): void {
    const { rng } = this
    const changes = rng
      .shuffle(this.nodes)
      .slice(0, rng.between(1, 3))
      .map(({ id }) => ({ node: id, role: rng.pick(['voter', 'voter', 'learner', 'removed'] as const) }))
    node.step({ type: 'proposeConfiguration', key: `c${this.count++}`, changes, autoLeave: true })
  }

  private crash(node: RaftNode): void {
    // Some of the waiting writes may be durable, in order, but unacknowledged.
    for (let i = this.rng.between(0, node.writes.length); i > 0; i--) node.flushOne()
    node.crash()
  }

  private cutSomething(node: RaftNode): void {
    const kind = this.rng.random()
    for (const other of this.nodes) {
      if (kind < 0.7 || this.rng.chance(0.5)) this.cuts.add(`${node.id}->${other.id}`)
      if (kind < 0.7 || this.rng.chance(0.5)) this.cuts.add(`${other.id}->${node.id}`)
    }
  }

  private send(node: RaftNode, envelopes: readonly Envelope[]): void {
    for (const envelope of envelopes) {
      this.checker.onSend(node, envelope)
      if (!this.cuts.has(`${envelope.from}->${envelope.to}`)) this.network.push(envelope)
    }
    if (this.network.length > NETWORK_MAX) this.network = this.network.slice(-NETWORK_MAX)
  }

  private flush(node: RaftNode): void {
    if (!node.raft) return
    const count = this.rng.between(1, 3)
    let sequence: number | undefined
    for (let i = 0; i < count; i++) {
      sequence = node.writes[0]?.persist?.sequence ?? sequence
      this.send(node, node.flushOne())
    }
    if (sequence !== undefined) node.acknowledge(sequence)
  }

  private deliverOne(): void {
    if (this.network.length === 0) return
    const { rng } = this
    // Messages mostly arrive in order. Some are late, duplicated or lost.
    const position = rng.chance(this.mix.delays) ? rng.between(0, this.network.length - 1) : 0
    const envelope = this.network[position]!
    if (!rng.chance(this.mix.losses)) this.network.splice(position, 1)
    if (!rng.chance(this.mix.losses)) this.receive(envelope)
  }

  private settleOnce(): void {
    for (const node of this.nodes) this.flush(node)
    const arriving = this.network
    this.network = []
    for (const envelope of arriving) this.receive(envelope)
  }

  private receive(envelope: Envelope): void {
    const node = this.nodes.find(candidate => candidate.id === envelope.to)
    node?.step({ type: 'receive', envelope })
  }
}
