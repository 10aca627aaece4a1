/**
 * A saturated cluster in virtual time, with frameworks that run short tasks of random sizes, and workloads with pending
 * pods.
 */
import {
  type Consumer,
  type NodeId,
  type Resources,
  type ShareInput,
  shareOut,
} from '../../../../scheduler/index.ts'

const GIB = 2 ** 30
const FILTER_MS = 5_000
const CYCLE_MS = 1_000
/** Nodes are large so that fragmentation is low. */
const NODE: Resources = { cpuMillis: 64_000, memoryBytes: 256 * GIB }

export type Random = () => number

export type Kind = {
  readonly id: string
  readonly weight: number
  readonly isFramework: boolean
  /** The size of an average task. */
  readonly task: Resources
  readonly durationMs: number
}
type Task = {
  readonly kind: Kind
  readonly node: number
  readonly size: Resources
  readonly endsAtMs: number
}
export type Amount = { cpuMillis: number; memoryBytes: number }

const plus = (to: Amount, size: Resources, sign: 1 | -1): void => {
  to.cpuMillis += sign * size.cpuMillis
  to.memoryBytes += sign * size.memoryBytes
}
export const fits = (size: Resources, free: Resources): boolean =>
  size.cpuMillis <= free.cpuMillis && size.memoryBytes <= free.memoryBytes
export const shareOf = (used: Resources, total: Resources): number =>
  Math.max(used.cpuMillis / total.cpuMillis, used.memoryBytes / total.memoryBytes)

export const randomFrom = (seed: number): Random => {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let t = Math.imul(state ^ (state >>> 15), 1 | state)
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296
  }
}

/** Progressive filling: all shares grow in proportion to their weights until the first resource is exhausted. */
export const fairShares = (kinds: readonly Kind[], total: Resources): readonly number[] => {
  const usedAt = (level: number): Amount => {
    const used = { cpuMillis: 0, memoryBytes: 0 }
    for (const { task, weight } of kinds) {
      const tasks = (level * weight) / shareOf(task, total)
      plus(used, { cpuMillis: tasks * task.cpuMillis, memoryBytes: tasks * task.memoryBytes }, 1)
    }
    return used
  }
  let [low, high] = [0, 1]
  for (let iteration = 0; iteration < 50; iteration++) {
    const middle = (low + high) / 2
    if (fits(usedAt(middle), total)) low = middle
    else high = middle
  }
  return kinds.map(({ weight }) => weight * low)
}

export class BusyCluster {
  readonly kinds: readonly Kind[]
  readonly total: Resources
  readonly #random: Random
  readonly #free: Amount[]
  readonly #used: ReadonlyMap<string, Amount>
  readonly #waiting = new Map<string, Resources[]>()
  /** The last task of each framework. */
  readonly #known = new Map<string, Resources>()
  readonly #filters = new Map<string, { readonly declined: Resources; readonly untilMs: number }>()
  #tasks: Task[] = []
  #nowMs = 0

  constructor(seed: number, tenants: number) {
    const random = randomFrom(seed)
    this.#random = random
    const nodes = 3 + Math.floor(random() * 6)
    this.#free = Array.from({ length: nodes }, () => ({ ...NODE }))
    this.total = {
      cpuMillis: nodes * NODE.cpuMillis,
      memoryBytes: nodes * NODE.memoryBytes,
    }
    this.kinds = Array.from({ length: tenants }, (_, index) => ({
      id: `t${index}`,
      weight: 1 + Math.floor(random() * 3),
      isFramework: random() < 0.6,
      task: {
        cpuMillis: Math.ceil(100 * 20 ** random()),
        memoryBytes: Math.ceil((GIB / 4) * 32 ** random()),
      },
      durationMs: Math.ceil(1_000 + random() * 20_000),
    }))
    this.#used = new Map(this.kinds.map(({ id }) => [id, { cpuMillis: 0, memoryBytes: 0 }]))
  }
  /** Returns the first waiting task, after refilling the queue. */
  #next(kind: Kind): Resources {
    const { id, task } = kind
    const queue = this.#waiting.get(id) ?? []
    this.#waiting.set(id, queue)
    while (queue.length * shareOf(task, this.total) < 1) {
      const factor = 0.5 + this.#random()
      queue.push({
        cpuMillis: Math.ceil(task.cpuMillis * factor),
        memoryBytes: Math.ceil(task.memoryBytes * factor),
      })
    }
    return queue[0]!
  }

  #start(kind: Kind, node: number): void {
    const size = this.#waiting.get(kind.id)!.shift()!
    this.#known.set(kind.id, size)
    plus(this.#free[node]!, size, -1)
    plus(this.#used.get(kind.id)!, size, 1)
    const endsAtMs = this.#nowMs + kind.durationMs * (0.5 + this.#random())
    this.#tasks.push({ kind, node, size, endsAtMs })
  }

  #consumerOf(kind: Kind): Consumer {
    this.#next(kind)
    const { id, isFramework } = kind
    const common = { id, tenant: id, used: this.#used.get(id)! }
    if (!isFramework) return { ...common, waiting: this.#waiting.get(id)! }
    const needs = this.#known.get(id)
    return {
      ...common,
      ...(needs ? { needs } : {}),
      refuses: (node, resources) => {
        const filter = this.#filters.get(`${id} ${node}`)
        return filter !== undefined && filter.untilMs > this.#nowMs && fits(resources, filter.declined)
      },
    }
  }

  input(seed: number): ShareInput {
    return {
      total: this.total,
      nodes: this.#free.map((free, index) => ({
        id: String(index) as NodeId,
        free: { ...free },
        freeLater: NODE,
      })),
      tenants: this.kinds.map(({ id, weight }) => ({ name: id, weight, used: { ...this.#used.get(id)! } })),
      consumers: this.kinds.map(kind => this.#consumerOf(kind)),
      seed,
    }
  }

  cycle(): void {
    this.#nowMs += CYCLE_MS
    const ended = this.#tasks.filter(({ endsAtMs }) => endsAtMs <= this.#nowMs)
    this.#tasks = this.#tasks.filter(({ endsAtMs }) => endsAtMs > this.#nowMs)
    for (const { kind, node, size } of ended) {
      plus(this.#free[node]!, size, 1)
      plus(this.#used.get(kind.id)!, size, -1)
    }
    for (const { consumer, node, resources, isAwaited } of shareOut(this.input(this.#nowMs / CYCLE_MS))) {
      if (isAwaited) continue
      const kind = this.kinds.find(({ id }) => id === consumer)!
      if (!kind.isFramework) {
        this.#start(kind, Number(node))
        continue
      }
      const rest = { ...resources }
      while (fits(this.#next(kind), rest)) {
        plus(rest, this.#next(kind), -1)
        this.#start(kind, Number(node))
      }
      // The framework declines the rest, which filters out offers that are no larger for `FILTER_MS`.
      this.#filters.set(`${consumer} ${node}`, { declined: rest, untilMs: this.#nowMs + FILTER_MS })
    }
  }

  get shares(): readonly number[] {
    return this.kinds.map(({ id }) => shareOf(this.#used.get(id)!, this.total))
  }
}
