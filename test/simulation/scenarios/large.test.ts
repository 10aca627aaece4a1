/**
 * Schedules 20,000 pods at once on 1,000 nodes. Halfway through, the leader and 100 nodes die. The five voters are
 * real; the other nodes are models that follow the log.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { plannerActor } from '../../../node/control/planner.actor.ts'
import {
  type Command,
  isEnded,
  type NodeId,
  type Pod,
  type State,
  slotKey,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import { registrationOf, reportOf, TOKEN } from '../../bench/schedule/core.ts'
import { affinity, machines, workload } from '../../bench/schedule/specs.ts'
import { createCluster, type World } from '../../unit/consensus/world.ts'

const NODES = 1_000
const ZONES = 10
const DEAD = 100
const WORKLOADS = 200
const PODS_EACH = 100
const STEP_MS = 25
/** The time that gossip would take to declare a node dead. */
const VERDICT_MS = 2_000
const WITHIN_MS = 60_000

const SMALL = { cpuMillis: 100, memoryBytes: 2 ** 20 }
/** Mixes four placements: unconstrained, limited to two zones, one pod per node, and spread over zones. */
const specOf = (number: number): WorkloadSpec => {
  const zones = [`zone-${number % ZONES}`, `zone-${(number + 1) % ZONES}`]
  const inZones = { attribute: 'zone', operator: 'in', values: zones, hard: true, weight: 1 } as const
  const placements = [{}, { constraints: [inZones] }, affinity({ atMost: 0 }).place, { spread: ['zone'] }]
  return workload(`w${number}`, PODS_EACH, { place: placements[number % placements.length]! }, SMALL)
}

class ModelCluster {
  readonly world: World
  readonly dead = new Set<NodeId>()
  /** The ground truth: for each slot, the nodes that really run a pod of it. */
  readonly #running = new Map<string, Set<NodeId>>()
  readonly #reported = new Map<string, Pod>()

  constructor(world: World) {
    this.world = world
    for (const { consensus, system, random } of world.nodes.values()) {
      let planner: { stop(): void } | null = null
      const seed = () => Math.floor(random() * 2 ** 32)
      consensus.onLeadership(isLeading => {
        planner?.stop()
        const actor = isLeading ? system.spawn('planner', () => plannerActor({ consensus, seed })) : null
        planner = actor && { stop: () => system.stop(actor) }
      })
    }
  }

  get state(): State {
    return this.world.leader().consensus.state()
  }

  async write(commands: readonly Command[]): Promise<void> {
    const { consensus } = this.world.leader()
    const outcomes = Promise.all(commands.map(command => consensus.submit(command, { timeoutMs: 10_000 })))
    for (const outcome of await this.world.settle(outcomes)) assert.ok(outcome.ok, JSON.stringify(outcome))
  }

  /** Makes all live nodes bring their pods to the desired state and report that. */
  syncPods(): void {
    const { consensus } = this.world.leader()
    const changed = [...this.state.pods.values()].filter(pod => {
      if (isEnded(pod.state) || this.dead.has(pod.node) || this.#reported.get(pod.id) === pod) return false
      this.#reported.set(pod.id, pod)
      return pod.desired === 'stopped' || pod.state !== 'running'
    })
    for (const [node, pods] of Map.groupBy(changed, pod => pod.node)) {
      for (const pod of pods) this.#run(pod)
      const command = { type: 'pod/Report', atMs: 1_000, node, reports: pods.map(reportOf) } as const
      // A report that is lost with a leader is sent again.
      consensus.submit(command, { timeoutMs: 1_000 }).catch(() => {
        for (const { id } of pods) this.#reported.delete(id)
      })
    }
  }

  #run({ workload: name, slot, node, desired }: Pod): void {
    const key = slotKey(name, slot)
    const nodes = this.#running.get(key) ?? new Set()
    this.#running.set(key, nodes)
    if (desired === 'stopped') nodes.delete(node)
    else nodes.add(node)
    assert.is(nodes.size, 1, `${key} runs on ${[...nodes].join(' and ')}`)
  }

  kill(nodes: readonly NodeId[]): void {
    for (const id of nodes) {
      this.dead.add(id)
      for (const running of this.#running.values()) running.delete(id)
    }
  }

  async pass(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += STEP_MS) {
      await this.world.pass(STEP_MS)
      if (this.hasLeader()) this.syncPods()
    }
  }

  async until(what: string, condition: () => boolean): Promise<void> {
    for (let passedMs = 0; !condition(); passedMs += STEP_MS) {
      assert.ok(passedMs < WITHIN_MS, `timed out waiting for ${what}`)
      await this.pass(STEP_MS)
    }
  }

  hasLeader(): boolean {
    return [...this.world.nodes.values()].some(({ consensus }) => consensus.status().role === 'leader')
  }

  running(): readonly Pod[] {
    return [...this.state.pods.values()].filter(
      ({ state, desired, node }) => state === 'running' && desired === 'running' && !this.dead.has(node),
    )
  }
}

test('no pod is lost, duplicated or misplaced when the leader and a hundred nodes die during a large scale-up', async () => {
  const world = await createCluster(['a', 'b', 'c', 'd', 'e'])
  const model = new ModelCluster(world)
  const atMs = 1_000
  const nodes = machines(NODES, ZONES).map(registrationOf)
  const cluster = { id: 'large', name: 'large', publicKey: '', privateKey: '', createdAtMs: atMs }
  await model.write([{ type: 'cluster/Init', atMs, cluster, node: nodes[0]! }])
  await model.write([{ type: 'token/Create', atMs, token: TOKEN }])
  const { id: tokenId, secretHash } = TOKEN
  await model.write(nodes.slice(1).map(node => ({ type: 'node/Join', atMs, node, tokenId, secretHash })))
  const specs = Array.from({ length: WORKLOADS }, (_, number) => specOf(number))
  await model.write(specs.map(spec => ({ type: 'workload/Apply', atMs, spec, checkIndex: null })))

  await model.until('half of the pods', () => model.running().length > (WORKLOADS * PODS_EACH) / 2)
  const victims = nodes.filter((_, number) => number % (NODES / DEAD) === 0).map(({ id }) => id)
  model.kill(victims)
  world.kill(world.leader().id)
  await model.pass(VERDICT_MS)
  await model.until('a new leader', () => model.hasLeader())
  await model.write(
    victims.map(id => ({ type: 'node/Verdict', atMs, id, state: 'dead', reason: 'it is silent' })),
  )
  await model.until('all pods', () => model.running().length === WORKLOADS * PODS_EACH)

  const { state } = model
  const slots = new Set(model.running().map(({ workload: name, slot }) => slotKey(name, slot)))
  assert.is(slots.size, WORKLOADS * PODS_EACH, 'each slot has a pod')
  for (const [id, pods] of Map.groupBy(model.running(), ({ node }) => node)) {
    const { capacity, labels } = state.nodes.get(id)!
    assert.ok(pods.length * SMALL.cpuMillis <= capacity.cpuMillis, `${id} has too many pods`)
    for (const [name, own] of Map.groupBy(pods, pod => pod.workload)) {
      const { constraints, podAffinity } = state.workloads.get(name)!.spec.place
      for (const { values } of constraints) assert.ok(values.includes(labels.zone!), `${name} runs on ${id}`)
      if (podAffinity !== undefined) assert.is(own.length, 1, `${id} has several pods of ${name}`)
    }
  }
})

test.run()
