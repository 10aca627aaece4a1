/** Runs the scheduler on an in-memory state, without a Raft log, a network or real nodes. */
import { createPlacingTimer } from '../../../node/control/planner.actor.ts'
import {
  apply,
  type Capacity,
  ChangeLog,
  type Command,
  emptyState,
  isEnded,
  type Labels,
  type NodeId,
  PlanMemory,
  type Pod,
  type PodId,
  PROTOCOL,
  plan,
  type State,
  takeChanges,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'

export type Machine = { readonly capacity: Capacity; readonly labels?: Labels }

/** The timing of one scheduling run. */
export type Placing = {
  readonly tookMs: number
  /** The longest event loop stall: the maximum time to compute one plan, or to apply one and update the planner's cache. */
  readonly longestMs: number
  readonly podCount: number
}

/** The join token of all nodes. */
export const TOKEN = {
  id: 'bench',
  secretHash: 'bench',
  kind: 'join',
  role: 'viewer',
  labels: {},
  uses: null,
  expiresAtMs: Number.MAX_SAFE_INTEGER,
} as const

export class Core {
  readonly state: State = emptyState()
  nowMs = 1_000_000
  readonly #changes = new ChangeLog(1)
  readonly #memory: PlanMemory
  #podNumber = 0
  #seed = 1

  constructor(machines: readonly Machine[]) {
    const nodes = machines.map(registrationOf)
    const cluster = { id: 'bench', name: 'bench', publicKey: '', privateKey: '', createdAtMs: this.nowMs }
    this.do({ type: 'cluster/Init', atMs: this.nowMs, cluster, node: nodes[0]! })
    this.do({ type: 'token/Create', atMs: this.nowMs, token: TOKEN })
    for (const node of nodes.slice(1))
      this.do({ type: 'node/Join', atMs: this.nowMs, node, tokenId: TOKEN.id, secretHash: TOKEN.secretHash })
    this.#memory = new PlanMemory(this.state)
  }

  do(command: Command): void {
    const index = this.state.index + 1
    const request = { requestId: `r${index}`, command, afterIndex: this.state.index }
    const outcome = apply(this.state, request, { index, term: 1 })
    this.#changes.add({ index, command, changes: takeChanges(this.state) }, 1)
    if (!outcome.ok) throw new Error(`${command.type} was rejected: ${outcome.refusal.message}`)
  }

  run(spec: WorkloadSpec): void {
    this.do({ type: 'workload/Apply', atMs: this.nowMs, spec, checkIndex: null })
  }

  /** Plans until nothing is left to do. `between` runs after each plan and is not measured. */
  place(between: () => void = () => undefined): Placing {
    // Like the planner actor, this updates the cache when the state has changed, not as part of the next plan.
    const calledMs = performance.now()
    this.#memory.follow(this.state, this.#changes)
    let tookMs = performance.now() - calledMs
    let longestMs = tookMs
    const before = this.#podNumber
    for (;;) {
      const startedMs = performance.now()
      this.#memory.follow(this.state, this.#changes)
      const podId = (): PodId => `p${++this.#podNumber}` as PodId
      const isOverdue = createPlacingTimer(() => performance.now())
      const options = { nowMs: this.nowMs, seed: this.#seed++, podId, memory: this.#memory, isOverdue }
      const next = plan(this.state, options)
      const plannedMs = performance.now()
      if (next !== null) this.do({ type: 'plan/Apply', atMs: this.nowMs, plan: next })
      this.#memory.follow(this.state, this.#changes)
      const endedMs = performance.now()
      tookMs += endedMs - startedMs
      longestMs = Math.max(longestMs, plannedMs - startedMs, endedMs - plannedMs)
      if (next === null) return { tookMs, longestMs, podCount: this.#podNumber - before }
      between()
    }
  }

  /** Simulates the nodes: every pod immediately reports its desired state, running or stopped. */
  syncPods(): void {
    const waiting = [...this.state.pods.values()].filter(
      pod => !isEnded(pod.state) && (pod.desired === 'stopped' || pod.state !== 'running'),
    )
    for (const [node, pods] of Map.groupBy(waiting, pod => pod.node))
      this.do({ type: 'pod/Report', atMs: this.nowMs, node, reports: pods.map(reportOf) })
  }

  live(): readonly Pod[] {
    return [...this.state.pods.values()].filter(({ state }) => !isEnded(state))
  }
}

export const nodeId = (number: number): NodeId => `node-${number}` as NodeId

export const registrationOf = ({ capacity, labels = {} }: Machine, number: number) => {
  const address = `10.${number >> 16}.${(number >> 8) & 255}.${number & 255}`
  return {
    id: nodeId(number),
    name: nodeId(number),
    address,
    peerAddress: `${address}:7701`,
    apiAddress: null,
    labels,
    capacity,
    runtime: 'fake' as const,
    portRange: [20_000, 29_999] as const,
    version: '0.1.0',
    protocol: PROTOCOL,
  }
}

/** Builds the report of a pod that has reached its desired state. */
export const reportOf = (pod: Pod) => {
  const state = pod.desired === 'stopped' ? ('stopped' as const) : ('running' as const)
  return { id: pod.id, state, health: 'none' as const, restarts: 0, reason: null, containers: [] }
}
