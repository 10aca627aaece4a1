/**
 * A saturated cluster in virtual time, with frameworks that run short tasks of random sizes, and jobs with pending
 * pods. As in production, everything goes through the log, the leader's offers and its plans.
 */
import {
  apply,
  ChangeLog,
  type Command,
  emptyState,
  type NodeId,
  type Offer,
  OfferBook,
  PlanMemory,
  type Pod,
  type PodId,
  plan,
  type Resources,
  type State,
  takeChanges,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { type Act, nodeFacts, SECRET, spec } from '../fixtures.ts'
import { type Amount, fits, type Kind, type Random, randomFrom, shareOf } from '../share/busy-cluster.ts'

const GIB = 2 ** 30
const FILTER_MS = 5_000
const STEP_MS = 1_000
/**
 * As in busy-cluster.ts, nodes are large so that fragmentation is low. On a few small nodes, one task would be several
 * percent.
 */
const NODE: Resources = { cpuMillis: 64_000, memoryBytes: 256 * GIB }
/** The fraction of the cluster that one job requests. */
const JOB_SHARE = 0.05
const WAITING_SHARE = 0.2

const plus = (to: Amount, size: Resources, sign: 1 | -1): void => {
  to.cpuMillis += sign * size.cpuMillis
  to.memoryBytes += sign * size.memoryBytes
}

export class FullCluster {
  readonly kinds: readonly Kind[]
  readonly total: Resources
  readonly state: State = emptyState()
  readonly #random: Random
  readonly #log = new ChangeLog(1)
  readonly #memory = new PlanMemory(this.state)
  readonly #book = new OfferBook()
  /** Offers that await a response. */
  #offers: Offer[] = []
  /** The next task of each framework. */
  readonly #next = new Map<string, Resources>()
  readonly #endsAtMs = new Map<PodId, number>()
  #count = 0
  #nowMs = 1_000_000

  constructor(seed: number, tenants: number) {
    const random = randomFrom(seed)
    this.#random = random
    const nodes = 3 + Math.floor(random() * 3)
    this.total = { cpuMillis: nodes * NODE.cpuMillis, memoryBytes: nodes * NODE.memoryBytes }
    this.kinds = Array.from({ length: tenants }, (_, index) => ({
      id: `t${index}`,
      weight: 1 + Math.floor(random() * 3),
      isFramework: random() < 0.6,
      task: {
        cpuMillis: Math.ceil(200 * 10 ** random()),
        memoryBytes: Math.ceil(0.8 * GIB * 10 ** random()),
      },
      durationMs: Math.ceil(4_000 + random() * 16_000),
    }))
    const node = (number: number) => nodeFacts(`n${number}`, { capacity: NODE })
    const cluster = { id: 'c1', name: 'demo', publicKey: 'p', privateKey: 'k', createdAtMs: this.#nowMs }
    this.#do({ type: 'cluster/Init', cluster, node: node(0) })
    const token = { id: 't1', kind: 'join', secretHash: SECRET, role: 'viewer', labels: {} } as const
    this.#do({ type: 'token/Create', token: { ...token, uses: nodes, expiresAtMs: this.#nowMs + 1e9 } })
    for (let number = 1; number < nodes; number++)
      this.#do({ type: 'node/Join', node: node(number), tokenId: 't1', secretHash: SECRET })
    this.#book.open('lead', () => undefined)
    for (const kind of this.kinds) this.#join(kind)
  }

  #join({ id, weight, isFramework }: Kind): void {
    const stored = { type: 'stored', name: id } as const
    const put = { type: 'object/Put', checkIndex: null } as const
    this.#do({ ...put, spec: { ...stored, kind: 'share', share: { weight } } })
    if (!isFramework) return
    this.#do({ ...put, spec: { ...stored, kind: 'framework', name: `f-${id}/framework`, role: id } })
    this.#book.seek(`f-${id}`, {
      roles: [id],
      suppressed: [],
      listener: event => {
        if (event.type === 'offers') this.#offers.push(...event.offers)
      },
    })
  }

  #do(act: Act): void {
    const command = { ...act, atMs: this.#nowMs } as Command
    const index = this.state.index + 1
    const request = { requestId: `r${index}`, command, afterIndex: this.state.index }
    const outcome = apply(this.state, request, { index, term: 1 })
    if (!outcome.ok) throw new Error(`${act.type} was rejected: ${outcome.refusal.message}`)
    this.#log.add({ index, command, changes: takeChanges(this.state) }, 1)
  }

  #sizeOf({ task }: Kind): Resources {
    const factor = 0.5 + this.#random()
    return {
      cpuMillis: Math.ceil(task.cpuMillis * factor),
      memoryBytes: Math.ceil(task.memoryBytes * factor),
    }
  }

  #run(name: string, resources: Resources, facts: Partial<WorkloadSpec>): void {
    const restart = { policy: 'never', backoffMs: 1, backoffMsMax: 1, attemptsMax: 0 } as const
    const job = spec({ name, kind: 'batch', restart, ...facts }, { resources })
    this.#do({ type: 'workload/Apply', spec: job, checkIndex: null })
  }

  /**
   * The framework launches as many tasks as fit and declines the rest, which filters out offers that are no larger for
   * `FILTER_MS`.
   */
  #respond(offer: Offer): void {
    const { framework, node } = offer
    if (!this.#book.take(framework, [offer.id])) return
    const kind = this.kinds.find(({ id }) => framework === `f-${id}`)!
    const rest = { ...offer.resources }
    for (;;) {
      const size = this.#next.get(kind.id) ?? this.#sizeOf(kind)
      this.#next.set(kind.id, size)
      if (!fits(size, rest)) break
      plus(rest, size, -1)
      this.#next.delete(kind.id)
      const name = `${framework}/task-${++this.#count}`
      const onLaunched = this.#book.accept(offer, size)
      this.#run(name, size, { count: 1, place: onNode(node) })
      onLaunched([name])
    }
    this.#book.refuse([{ ...offer, resources: rest }], this.#nowMs + FILTER_MS)
  }

  /** Adds jobs so that the tenant always has pending pods. */
  #fillQueue(kind: Kind): void {
    let waiting = 0
    for (const { spec: job, pending } of this.state.workloads.values())
      if (job.name.startsWith(`${kind.id}/`))
        waiting += pending.length * shareOf(job.pod.containers[0]!.resources, this.total)
    for (; waiting < WAITING_SHARE; waiting += JOB_SHARE) {
      const size = this.#sizeOf(kind)
      this.#run(`${kind.id}/job-${++this.#count}`, size, {
        count: Math.ceil(JOB_SHARE / shareOf(size, this.total)),
      })
    }
  }

  #plan(): boolean {
    const { state } = this
    this.#memory.follow(state, this.#log)
    const now = { nowMs: this.#nowMs, seed: state.index }
    const offered = this.#book.renew({ ...now, state, nodes: this.#memory.nodes })
    const podId = () => `p${++this.#count}` as PodId
    const next = plan(state, { ...now, podId, leadsSinceMs: 0, memory: this.#memory, offered })
    if (next) this.#do({ type: 'plan/Apply', plan: next })
    return next !== null
  }

  #endPods(): void {
    const ended = Map.groupBy(
      [...this.state.pods.values()].filter(({ id }) => this.#endsAtMs.get(id)! <= this.#nowMs),
      ({ node }) => node,
    )
    for (const [node, pods] of ended) {
      const reports = pods.map(({ id, health, restarts, containers }) => {
        this.#endsAtMs.delete(id)
        return { id, state: 'succeeded', health, restarts, reason: null, containers } as const
      })
      this.#do({ type: 'pod/Report', node, reports })
    }
    for (const {
      spec: { name },
      batch,
    } of this.state.workloads.values())
      if (batch?.end) this.#do({ type: 'workload/Remove', name })
  }

  #startPods(): void {
    for (const pod of this.state.pods.values()) {
      if (pod.state !== 'assigned' || this.#endsAtMs.has(pod.id)) continue
      const { durationMs } = this.#kindOf(pod)
      this.#endsAtMs.set(pod.id, this.#nowMs + durationMs * (0.5 + this.#random()))
    }
  }

  #kindOf({ workload }: Pod): Kind {
    const namespace = workload.slice(0, workload.indexOf('/')).replace('f-', '')
    return this.kinds.find(({ id }) => id === namespace)!
  }

  step(): void {
    this.#nowMs += STEP_MS
    this.#endPods()
    for (const kind of this.kinds) if (!kind.isFramework) this.#fillQueue(kind)
    for (let isOver = false; !isOver; ) {
      isOver = !this.#plan() && this.#offers.length === 0
      for (const offer of this.#offers.splice(0)) this.#respond(offer)
    }
    this.#startPods()
  }

  get shares(): readonly number[] {
    const used = new Map(this.kinds.map(kind => [kind, { cpuMillis: 0, memoryBytes: 0 }]))
    for (const pod of this.state.pods.values())
      if (this.#endsAtMs.has(pod.id)) plus(used.get(this.#kindOf(pod))!, pod.resources, 1)
    return [...used.values()].map(sum => shareOf(sum, this.total))
  }
}

const onNode = (node: NodeId): WorkloadSpec['place'] => ({
  strategy: 'spread',
  constraints: [{ attribute: 'node.id', operator: '==', values: [node], hard: true, weight: 1 }],
  spread: [],
  maxPerNode: null,
})
