/** An in-memory cluster for scheduler tests. It applies commands and plans, and simulates the reports of nodes. */
import * as assert from 'uvu/assert'
import {
  type Actor,
  apply,
  ChangeLog,
  type ClusterEvent,
  type Command,
  type Constraint,
  type ContainerSpec,
  emptyState,
  eventsOf,
  isEnded,
  isReady,
  type NextTime,
  type Node,
  type NodeId,
  type NodeRegistration,
  nextDueMs,
  type Outcome,
  type Plan,
  type PlanChange,
  PlanMemory,
  type Pod,
  type PodId,
  type PodReport,
  type PodState,
  PROTOCOL,
  plan,
  type Request,
  type RowChange,
  type State,
  snapshotOf,
  takeChanges,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'

/** A command without its timestamp, which the world fills in from its clock. */
export type Act = Command extends infer C ? (C extends Command ? Omit<C, 'atMs'> : never) : never

export const nodeFacts = (name: string, facts: Partial<NodeRegistration> = {}): NodeRegistration => ({
  id: `id-${name}` as NodeId,
  name,
  address: `10.0.0.${[...name].reduce((sum, letter) => sum + letter.charCodeAt(0), 0) % 250}`,
  peerAddress: '10.0.0.1:7701',
  apiAddress: null,
  labels: {},
  capacity: { cpuMillis: 4_000, memoryBytes: 4 * 2 ** 30 },
  runtime: 'fake',
  portRange: [20_000, 20_099],
  version: '0.1.0',
  protocol: PROTOCOL,
  ...facts,
})

export const container = (facts: Partial<ContainerSpec> = {}): ContainerSpec => ({
  name: 'main',
  image: 'nginx',
  command: [],
  env: {},
  ports: [],
  resources: { cpuMillis: 0, memoryBytes: 0 },
  health: null,
  ...facts,
})

export const spec = (facts: Partial<WorkloadSpec> = {}, one: Partial<ContainerSpec> = {}): WorkloadSpec => ({
  name: 'web',
  kind: 'service',
  count: 3,
  pod: { labels: {}, containers: [container(one)] },
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null },
  restart: { policy: 'always', backoffMs: 1_000, backoffMsMax: 30_000, attemptsMax: null },
  update: { parallelism: 1, order: 'stop-first' },
  ...facts,
})

export const constraint = (
  attribute: string,
  operator: Constraint['operator'],
  ...values: string[]
): Constraint => ({ attribute, operator, values, hard: true, weight: 1 })

export const SECRET = 'hash-of-secret'

export class World {
  readonly state: State
  readonly events: ClusterEvent[] = []
  /** The row changes of the last command. */
  changes: readonly RowChange[] = []
  readonly log: { request: Request; index: number }[] = []
  nowMs = 1_000_000
  seed = 7
  /** Default registration fields for all nodes. `join` can override them for one node. */
  facts: Partial<NodeRegistration> = {}
  /** Computes the next time of a schedule. If absent, schedules are never due. */
  nextTime?: NextTime
  /** When the current leader was elected. If absent, the leader has never changed. */
  leadsSinceMs?: number
  #podNumber = 0
  readonly #changeLog: ChangeLog
  readonly #memory: PlanMemory

  constructor(state: State = emptyState()) {
    this.state = state
    this.#changeLog = new ChangeLog(state.index + 1)
    this.#memory = new PlanMemory(state)
  }

  /** Applies a command and returns its outcome; `requestId` is fresh unless given. */
  do(act: Act, requestId = `r${this.state.index + 1}`, afterIndex = this.state.index, by?: Actor): Outcome {
    const command = { ...act, atMs: this.nowMs } as Command
    const request = { requestId, command, afterIndex, ...(by === undefined ? {} : { by }) }
    const index = this.state.index + 1
    this.log.push({ request, index })
    const outcome = apply(this.state, request, { index, term: 1 })
    this.changes = takeChanges(this.state)
    const entry = { index, command, changes: this.changes }
    this.#changeLog.add(entry, 1)
    this.events.push(...eventsOf(entry, this.state))
    return outcome
  }

  ok(act: Act): this {
    const outcome = this.do(act)
    if (!outcome.ok) throw new Error(`${act.type} was rejected: ${outcome.refusal.message}`)
    return this
  }

  refused(act: Act, code: string): void {
    const before = serialiseTables(this.state)
    const outcome = this.do(act)
    assert.is(outcome.ok ? 'ok' : outcome.refusal.code, code)
    assert.is(serialiseTables(this.state), before, 'a rejected command changes nothing')
  }

  init(...names: string[]): this {
    const [first = 'ash', ...others] = names
    const cluster = { id: 'c1', name: 'demo', publicKey: 'p', privateKey: 'k', createdAtMs: this.nowMs }
    this.ok({ type: 'cluster/Init', cluster, node: nodeFacts(first, this.facts) })
    const token = { id: 't1', kind: 'join', secretHash: SECRET, role: 'viewer', labels: {} } as const
    this.ok({ type: 'token/Create', token: { ...token, uses: 1_000, expiresAtMs: this.nowMs + 1e9 } })
    for (const name of others) this.join(name)
    return this
  }

  join(name: string, facts: Partial<NodeRegistration> = {}): this {
    return this.ok({
      type: 'node/Join',
      node: nodeFacts(name, { ...this.facts, ...facts }),
      tokenId: 't1',
      secretHash: SECRET,
    })
  }

  apply(facts: Partial<WorkloadSpec> = {}, one: Partial<ContainerSpec> = {}): this {
    return this.ok({ type: 'workload/Apply', spec: spec(facts, one), checkIndex: null })
  }

  verdict(name: string, state: 'alive' | 'dead'): this {
    return this.ok({ type: 'node/Verdict', id: id(name), state, reason: 'no answer' })
  }

  /** Plans with and without the leader's `PlanMemory` cache, and asserts that both plans are equal. */
  nextPlan(): Plan | null {
    const { state, nowMs, seed, nextTime, leadsSinceMs = 0 } = this
    const number = this.#podNumber
    const podId = (): PodId => `p${++this.#podNumber}` as PodId
    const options = { nowMs, seed, podId, leadsSinceMs, ...(nextTime ? { nextTime } : {}) }
    this.#memory.follow(state, this.#changeLog)
    const cached = plan(state, { ...options, memory: this.#memory })
    this.#podNumber = number
    const uncached = plan(state, options)
    assert.equal(cached, uncached)
    return uncached
  }

  /**
   * Applies all plans about whole workloads, then one plan about pods. Returns the last plan, or null if there was
   * none.
   */
  step(): Plan | null {
    let last: Plan | null = null
    for (let next = this.nextPlan(); next !== null; next = this.nextPlan()) {
      this.ok({ type: 'plan/Apply', plan: next })
      last = next
      if (!next.changes.every(isAboutWorkload)) return next
    }
    return last
  }

  report(pod: Pod, facts: Partial<PodReport> = {}): this {
    const { state, health, restarts, reason, containers } = pod
    const report = { id: pod.id, state, health, restarts, reason, containers, ...facts }
    return this.ok({ type: 'pod/Report', node: pod.node, reports: [report] })
  }

  wait(ms: number): void {
    this.nowMs += ms
  }

  /**
   * Simulates the agents of all live nodes: new pods run, unhealthy pods recover, and pods to be stopped stop.
   * `failing` may return a terminal state for a pod. Returns whether anything was reported.
   */
  obey(failing: (pod: Pod) => PodState | null = () => null): boolean {
    const before = this.state.index
    for (const pod of this.live()) {
      if (this.state.nodes.get(pod.node)?.state !== 'alive') continue
      const end = pod.desired === 'stopped' || pod.state === 'stopping' ? 'stopped' : failing(pod)
      if (end) this.report(pod, { state: end, reason: end === 'failed' ? 'exit code 1' : null })
      else if (!isReady(pod)) this.report(pod, { state: 'running', health: 'none' })
    }
    return this.state.index !== before
  }

  /** Plans, reports and advances the clock until the cluster converges. Throws if it never does. */
  settle(failing?: (pod: Pod) => PodState | null): this {
    for (let round = 0; round < 500; round++) {
      const isPlanned = this.step() !== null
      const isObeyed = this.obey(failing)
      if (isPlanned || isObeyed) continue
      const due = nextDueMs(this.state, this.nowMs)
      if (due === null) return this
      this.nowMs = Math.max(due, this.nowMs + 1)
    }
    throw new Error('the cluster does not converge')
  }

  pods(workload?: string): Pod[] {
    return [...this.state.pods.values()].filter(pod => workload === undefined || pod.workload === workload)
  }

  live(workload?: string): Pod[] {
    return this.pods(workload).filter(pod => !isEnded(pod.state))
  }

  running(workload = 'web'): Pod[] {
    return this.live(workload).filter(pod => pod.state === 'running' && pod.desired === 'running')
  }

  slot(key: string): Pod {
    const pod = this.live().findLast(one => `${one.workload}.${one.slot}` === key)
    if (!pod) throw new Error(`${key} has no live pod`)
    return pod
  }

  node(name: string): Node {
    return this.state.nodes.get(id(name))!
  }

  /** Counts running pods by node name, such as `{ ash: 2, birch: 1 }`. */
  spread(workload = 'web'): Record<string, number> {
    const counts: Record<string, number> = {}
    for (const { name } of this.state.nodes.values()) counts[name] = 0
    for (const pod of this.running(workload)) counts[this.state.nodes.get(pod.node)!.name]! += 1
    return counts
  }

  /** Returns the verbs of all events about a subject, in order. */
  eventVerbs(subject: string): string[] {
    return this.events.filter(event => event.subject === subject).map(({ verb }) => verb)
  }
}

export const id = (name: string): NodeId => `id-${name}` as NodeId

const WORKLOAD_STEPS: ReadonlySet<PlanChange['type']> = new Set(['rollout', 'batch', 'run', 'move'])
const isAboutWorkload = ({ type }: PlanChange): boolean => WORKLOAD_STEPS.has(type)

/** Serialises the state without the log position, the request table and the audit trail. */
export const serialiseTables = (state: State): string => {
  const {
    index: _index,
    term: _term,
    requests: _requests,
    forgottenIndex: _forgotten,
    audit: _audit,
    ...tables
  } = snapshotOf(state)
  return JSON.stringify(tables)
}
