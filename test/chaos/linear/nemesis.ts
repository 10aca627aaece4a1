/**
 * A Jepsen-style nemesis: injects seeded random faults while clients run. One loop crashes or pauses daemons and
 * machines, and another partitions the network. Each loop alternates between a fault and a calm period, so both kinds
 * of faults overlap at times.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { Client } from '../../../cli/client/client.ts'
import { socketPath } from '../../../node/files/paths.ts'
import type { Prng } from '../../harness/prng.ts'
import type { Host } from '../host.ts'
import { dropTraffic, healLinks } from './links.ts'

const NODE_FAULTS = ['kill', 'kill', 'pause', 'pause', 'stop', 'power', 'silent power'] as const
const LINK_FAULTS = ['minority', 'minority', 'leader alone', 'leader deaf', 'leader mute', 'thirds'] as const

export type FaultKind = (typeof NODE_FAULTS)[number] | (typeof LINK_FAULTS)[number]

/** Faults last from a fraction of an election timeout to many timeouts. */
const FAULT_MS_MIN = 150
const FAULT_MS_MAX = 12_000
const CALM_MS_MAX = 4_000
const LEADER_RATE = 0.4
const QUERY_TIMEOUT_MS = 500

export class Nemesis {
  readonly counts = new Map<FaultKind, number>()
  readonly #hosts: readonly Host[]
  readonly #rng: Prng
  readonly #log: (line: string) => void
  readonly #over = new AbortController()

  constructor(hosts: readonly Host[], rng: Prng, log: (line: string) => void) {
    this.#hosts = hosts
    this.#rng = rng
    this.#log = log
  }

  /** Injects and heals faults until `end` is called. Leaves all faults healed. */
  async run(): Promise<void> {
    await Promise.all([
      this.#repeat(this.#rng.fork('programs'), rng => this.#breakNodes(rng)),
      this.#repeat(this.#rng.fork('links'), rng => this.#breakLinks(rng)),
    ])
  }

  end(): void {
    this.#over.abort()
  }

  async #repeat(rng: Prng, breakSome: (rng: Prng) => Promise<() => Promise<void>>): Promise<void> {
    while (!this.#over.signal.aborted) {
      await this.#wait(rng.between(0, CALM_MS_MAX))
      if (this.#over.signal.aborted) return
      const heal = await breakSome(rng)
      // Durations are log-uniform, because short outages expose different bugs than long ones.
      await this.#wait(FAULT_MS_MIN * (FAULT_MS_MAX / FAULT_MS_MIN) ** rng.random())
      await heal()
    }
  }

  async #wait(ms: number): Promise<void> {
    await pause(ms, undefined, { signal: this.#over.signal }).catch(() => undefined)
  }

  async #breakNodes(rng: Prng): Promise<() => Promise<void>> {
    const kind = rng.pick(NODE_FAULTS)
    const count = rng.pick([1, 1, 1, 1, 1, 2, 2, 2, 3, 5])
    const victims = await this.#victims(rng, count)
    this.#note(kind, victims)
    for (const host of victims) inject(host, kind)
    return async () => {
      for (const host of victims) await recover(host, kind)
    }
  }

  async #breakLinks(rng: Prng): Promise<() => Promise<void>> {
    const kind = rng.pick(LINK_FAULTS)
    const all = rng.shuffle(this.#hosts)
    const leader = (await this.#leader()) ?? (all[0] as Host)
    const others = all.filter(host => host !== leader)
    switch (kind) {
      case 'minority':
        partition([all.slice(0, 2), all.slice(2)])
        break
      case 'leader alone':
        partition([[leader], others])
        break
      case 'leader deaf':
        for (const host of others) dropTraffic(leader, host)
        break
      case 'leader mute':
        for (const host of others) dropTraffic(host, leader)
        break
      case 'thirds':
        partition([all.slice(0, 2), all.slice(2, 4), all.slice(4)])
    }
    this.#note(kind, kind === 'minority' ? all.slice(0, 2) : kind === 'thirds' ? all : [leader])
    return async () => healLinks(this.#hosts)
  }

  #note(kind: FaultKind, hosts: readonly Host[]): void {
    this.counts.set(kind, (this.counts.get(kind) ?? 0) + 1)
    this.#log(`${kind}: ${hosts.map(host => host.name).join(' ')}`)
  }

  async #victims(rng: Prng, count: number): Promise<readonly Host[]> {
    const all = rng.shuffle(this.#hosts)
    const isLeaderFirst = rng.chance(LEADER_RATE)
    const leader = isLeaderFirst ? await this.#leader() : null
    return leader === null
      ? all.slice(0, count)
      : [leader, ...all.filter(host => host !== leader)].slice(0, count)
  }

  /** Returns the node that reports itself as leader. If several do, returns the one with the highest term. */
  async #leader(): Promise<Host | null> {
    const signal = AbortSignal.timeout(QUERY_TIMEOUT_MS)
    const views = await Promise.all(
      this.#hosts.map(async host => {
        const target = { addresses: [`unix:${socketPath(host.dataDirectory)}`], token: null }
        const rows = await new Client({ target, node: null, signal }).raft().catch(() => [])
        return rows.filter(({ role }) => role === 'leader').map(({ term }) => ({ host, term }))
      }),
    )
    return views.flat().sort((a, b) => b.term - a.term)[0]?.host ?? null
  }
}

const inject = (host: Host, kind: (typeof NODE_FAULTS)[number]): void => {
  switch (kind) {
    case 'kill':
      return host.signalNode('SIGKILL')
    case 'pause':
      return host.signalNode('SIGSTOP')
    case 'stop':
      return host.signalNode('SIGTERM')
    case 'power':
      return host.kill({ silent: false })
    case 'silent power':
      return host.kill({ silent: true })
  }
}

const recover = async (host: Host, kind: (typeof NODE_FAULTS)[number]): Promise<void> => {
  if (kind === 'pause') return host.signalNode('SIGCONT')
  if (kind === 'power' || kind === 'silent power') await host.revive()
  else await host.nodeIsGone()
  host.startNode([])
}

/** Drops all traffic between hosts of different groups. */
const partition = (groups: readonly (readonly Host[])[]): void => {
  for (const group of groups)
    for (const other of groups)
      if (group !== other) for (const to of group) for (const from of other) dropTraffic(to, from)
}
