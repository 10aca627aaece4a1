/** Where the connections to one port of a service go: the places that answer now, and whose turn it is. */
import type { LookupFunction } from 'node:net'
import { hashText, type NodeId } from '../../../scheduler/index.ts'
import type { Traffic } from './traffic.ts'
import type { Sleeper } from './usage.ts'

export type Destination = {
  /** The pod's id; outside the cluster, the address and port. */
  readonly name: string
  readonly node: NodeId | null
  readonly address: string
  readonly port: number
}

export type Target = Destination & {
  /** It did not answer, so others are preferred until then. */
  avoidedUntilMs: number
}

export type Policy = {
  /** For messages: `web:http`. */
  readonly name: string
  readonly isLeastBusyFirst: boolean
  readonly affinityMs: number
  readonly sendsProxyHeader: boolean
  /** How long a connection waits while there is no place for it, or none answers. */
  readonly patienceMs: number
  /** The workload that connections keep awake. */
  readonly sleeper: Sleeper | null
  readonly gate?: Gate
  /** Only for an alias: resolves its name to those addresses that the namespace may reach. */
  readonly resolver?: Resolver
}

/** What network policies let a client do. Null: everything. */
export type Gate = (
  client: Client,
) => { admits(destination: Destination): boolean; mayWake(): boolean } | null

export type Resolver = { readonly namespace: string; readonly lookup: LookupFunction }

/** Sockets have these. Reading one costs a system call, so only affinity and network policies do. */
export type Client = {
  readonly remoteAddress?: string | undefined
  readonly localAddress?: string | undefined
}

/** Longer than a short restart, and short enough that the place gets its share soon. */
const AVOID_MS = 1_000
/** The oldest are forgotten first. */
const CLIENTS_MAX = 10_000
/** That many connections go to a new place at once. Some programs let only five wait, and the system drops the others for seconds. */
const FIRST_MAX = 4

export class Route {
  policy: Policy
  /** Connections without a place to go. Called when there may be one. */
  readonly waiting = new Set<() => void>()
  readonly #traffic: Traffic
  #find: () => readonly Destination[]
  /** Null: not needed yet since the last change. Most changes of the state concern no route, and most routes are idle. */
  #targets: readonly Target[] | null = null
  #former: readonly Target[] = []
  #turn = 0
  /** The target's name for each client. */
  readonly #clients = new Map<string, { readonly name: string; readonly untilMs: number }>()

  constructor(traffic: Traffic, policy: Policy, find: () => readonly Destination[]) {
    this.#traffic = traffic
    this.policy = policy
    this.#find = find
  }

  /** Connections that are served stay as they are. */
  update(policy: Policy, find: () => readonly Destination[]): void {
    this.policy = policy
    this.#find = find
    this.#former = this.#targets ?? this.#former
    this.#targets = null
    if (this.waiting.size > 0) this.release(FIRST_MAX * this.targets.length)
  }

  /** The service is gone. Connections that wait learn that nobody will come. */
  close(): void {
    this.update({ ...this.policy, patienceMs: 0 }, () => [])
    this.release(this.waiting.size)
  }

  get targets(): readonly Target[] {
    this.#targets ??= this.#find().map(place => {
      const former = this.#former.find(({ name, address, port }) => {
        return name === place.name && address === place.address && port === place.port
      })
      return former ?? { ...place, avoidedUntilMs: 0 }
    })
    return this.#targets
  }

  /** Whether network policies leave the client no target. Without targets: whether they forbid it to wake the workload. */
  denies(client: Client): boolean {
    const verdict = this.policy.gate?.(client) ?? null
    if (verdict === null) return false
    return this.targets.length === 0 ? !verdict.mayWake() : !this.targets.some(verdict.admits)
  }

  admits(client: Client, target: Target): boolean {
    return this.policy.gate?.(client)?.admits(target) !== false
  }

  /** Null: there is none that the client may reach, or all were tried. */
  pick(client: Client, nowMs: number, failed: ReadonlySet<Target> | null = null): Target | null {
    const verdict = this.policy.gate?.(client) ?? null
    const tried =
      verdict === null
        ? failed
        : new Set(this.targets.filter(one => failed?.has(one) || !verdict.admits(one)))
    if (this.policy.affinityMs > 0) return this.#pickFor(client.remoteAddress ?? '', nowMs, tried)
    const { targets } = this
    let best: Target | null = null
    let bestOpen = Number.POSITIVE_INFINITY
    let avoided: Target | null = null
    this.#turn = (this.#turn + 1) % (targets.length || 1)
    for (let step = 0; step < targets.length; step++) {
      const target = targets[(this.#turn + step) % targets.length]!
      if (tried?.has(target)) continue
      if (target.avoidedUntilMs > nowMs) {
        avoided ??= target
        continue
      }
      if (!this.policy.isLeastBusyFirst) return target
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

  /** Lets the first of those that wait go on. Each of them lets another one go when it has been served. */
  release(count: number): void {
    let left = count
    for (const go of this.waiting) {
      if (left-- <= 0) return
      this.waiting.delete(go)
      go()
    }
  }

  /** All nodes choose the same place for a new client, because the choice is made from the names alone. */
  #pickFor(client: string, nowMs: number, tried: ReadonlySet<Target> | null): Target | null {
    const known = this.#clients.get(client)
    const isFree = (target: Target): boolean => tried?.has(target) !== true
    const able = this.targets.filter(isFree)
    const ready = able.filter(({ avoidedUntilMs }) => avoidedUntilMs <= nowMs)
    const choice = ready.length > 0 ? ready : able
    const former = known && known.untilMs > nowMs ? choice.find(({ name }) => name === known.name) : undefined
    const rank = ({ name }: Target): number => hashText(`${client} ${name}`, 0)
    const target =
      former ??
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
