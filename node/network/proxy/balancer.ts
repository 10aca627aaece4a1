/**
 * The load balancer for one service port: tracks its backends, picks one by round-robin, least connections or session
 * affinity, and queues connections while there is no backend.
 */
import type { LookupFunction } from 'node:net'
import { hashText, type NodeId } from '../../../scheduler/index.ts'
import type { InFlight } from '../../async/in-flight.ts'
import type { Sleeper } from './usage.ts'

export type Destination = {
  /** The pod's ID, or `address:port` for an external backend. */
  readonly name: string
  readonly node: NodeId | null
  readonly address: string
  readonly port: number
}

export type Target = Destination & {
  /** Passive health checking: after a failed connection, other backends are preferred until this time. */
  avoidedUntilMs: number
}

export type Policy = {
  /** The service and port, such as `web:http`, for messages. */
  readonly name: string
  readonly isLeastConnections: boolean
  readonly affinityMs: number
  readonly sendsProxyHeader: boolean
  /** How long a connection waits while there is no backend, or none accepts it. */
  readonly queueTimeoutMs: number
  /** The scale-to-zero workload that these connections wake and keep running, if any. */
  readonly sleeper: Sleeper | null
  readonly gate?: Gate
  /** Set only for an ExternalName service. Resolves its hostname to the addresses that the namespace may access. */
  readonly resolver?: Resolver
}

/** Evaluates the network policies for a client. Returns null if the client is unrestricted. */
export type Gate = (
  client: Client,
) => { admits(destination: Destination): boolean; mayWake(): boolean } | null

export type Resolver = { readonly namespace: string; readonly lookup: LookupFunction }

/**
 * A subset of `Socket`. Reading these properties costs a system call, so only session affinity and network policies
 * read them.
 */
export type Client = {
  readonly remoteAddress?: string | undefined
  readonly localAddress?: string | undefined
}

/**
 * How long a failed backend is avoided: longer than a quick restart, but short enough that the backend soon gets
 * traffic again.
 */
const AVOID_MS = 1_000
/** The size limit of the session affinity table, which evicts the least recently used client. */
const CLIENTS_MAX = 10_000
/**
 * Slow start: the number of queued connections that are released per backend at once. Some servers have a listen
 * backlog of five, and the kernel drops further SYNs, which delays those clients by seconds.
 */
const SLOW_START_MAX = 4

export class Balancer {
  policy: Policy
  /** The queue of connections without a backend. Each callback is called when a backend may be available. */
  readonly waiting = new Set<() => void>()
  readonly #traffic: InFlight
  #find: () => readonly Destination[]
  /**
   * Computed lazily, and null until first use after an update. Most state changes affect no balancer, and most
   * balancers are idle.
   */
  #targets: readonly Target[] | null = null
  #previous: readonly Target[] = []
  #cursor = 0
  /** The session affinity table: the backend's name by client address. */
  readonly #clients = new Map<string, { readonly name: string; readonly untilMs: number }>()

  constructor(traffic: InFlight, policy: Policy, find: () => readonly Destination[]) {
    this.#traffic = traffic
    this.policy = policy
    this.#find = find
  }

  /** Replaces the policy and the backends. Established connections are not affected. */
  update(policy: Policy, find: () => readonly Destination[]): void {
    this.policy = policy
    this.#find = find
    this.#previous = this.#targets ?? this.#previous
    this.#targets = null
    if (this.waiting.size > 0) this.release(SLOW_START_MAX * this.targets.length)
  }

  /** Called when the service is deleted. Fails all queued connections. */
  close(): void {
    this.update({ ...this.policy, queueTimeoutMs: 0 }, () => [])
    this.release(this.waiting.size)
  }

  get targets(): readonly Target[] {
    this.#targets ??= this.#find().map(found => {
      const existing = this.#previous.find(({ name, address, port }) => {
        return name === found.name && address === found.address && port === found.port
      })
      return existing ?? { ...found, avoidedUntilMs: 0 }
    })
    return this.#targets
  }

  /**
   * Whether network policies deny the client every backend or, if there are no backends, forbid it to wake the
   * workload.
   */
  denies(client: Client): boolean {
    const verdict = this.policy.gate?.(client) ?? null
    if (verdict === null) return false
    return this.targets.length === 0 ? !verdict.mayWake() : !this.targets.some(verdict.admits)
  }

  admits(client: Client, target: Target): boolean {
    return this.policy.gate?.(client)?.admits(target) !== false
  }

  /** Returns null if every backend has already failed or is denied to the client. */
  pick(client: Client, nowMs: number, failed: ReadonlySet<Target> | null = null): Target | null {
    const verdict = this.policy.gate?.(client) ?? null
    const tried =
      verdict === null
        ? failed
        : new Set(this.targets.filter(one => failed?.has(one) || !verdict.admits(one)))
    if (this.policy.affinityMs > 0) return this.#pickByAffinity(client.remoteAddress ?? '', nowMs, tried)
    const { targets } = this
    let best: Target | null = null
    let bestOpen = Number.POSITIVE_INFINITY
    let avoided: Target | null = null
    this.#cursor = (this.#cursor + 1) % (targets.length || 1)
    for (let step = 0; step < targets.length; step++) {
      const target = targets[(this.#cursor + step) % targets.length]!
      if (tried?.has(target)) continue
      if (target.avoidedUntilMs > nowMs) {
        avoided ??= target
        continue
      }
      if (!this.policy.isLeastConnections) return target
      const open = this.#traffic.of(target.name)
      if (open >= bestOpen) continue
      best = target
      bestOpen = open
    }
    return best ?? avoided
  }

  avoid(target: Target, nowMs: number): void {
    target.avoidedUntilMs = nowMs + AVOID_MS
  }

  /** Releases the first `count` queued connections. Each of them releases another one once it has been served. */
  release(count: number): void {
    let left = count
    for (const resume of this.waiting) {
      if (left-- <= 0) return
      this.waiting.delete(resume)
      resume()
    }
  }

  /**
   * Session affinity. A new client is assigned by rendezvous hashing, so that all nodes pick the same backend for it.
   */
  #pickByAffinity(client: string, nowMs: number, tried: ReadonlySet<Target> | null): Target | null {
    const known = this.#clients.get(client)
    const isFree = (target: Target): boolean => tried?.has(target) !== true
    const untried = this.targets.filter(isFree)
    const ready = untried.filter(({ avoidedUntilMs }) => avoidedUntilMs <= nowMs)
    const choice = ready.length > 0 ? ready : untried
    const existing =
      known && known.untilMs > nowMs ? choice.find(({ name }) => name === known.name) : undefined
    const rank = ({ name }: Target): number => hashText(`${client} ${name}`, 0)
    const target =
      existing ??
      choice.reduce<Target | null>(
        (best, one) => (best === null || rank(one) > rank(best) ? one : best),
        null,
      )
    this.#clients.delete(client)
    if (target === null) return null
    this.#clients.set(client, { name: target.name, untilMs: nowMs + this.policy.affinityMs })
    if (this.#clients.size > CLIENTS_MAX) this.#clients.delete(this.#clients.keys().next().value!)
    return target
  }
}
