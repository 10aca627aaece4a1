/** A simulated cluster for tests. Nothing fails in it except what the test itself breaks, and all checkers are active. */
import type { Command, NodeId, NodeRegistration, Outcome, WorkloadSpec } from '../../scheduler/index.ts'
import { prng } from '../harness/prng.ts'
import type { Check } from './checkers/checker.ts'
import { unsettled } from './checkers/converges.ts'
import { allChecks } from './run-seed.ts'
import type { Machine } from './world/machine.ts'
import { World } from './world/world.ts'

const SETTLE_MS_MAX = 30_000
const SUBMIT_MS = 3_000

export type ScenarioOptions = {
  readonly seed?: number
  /** Extra checkers. */
  readonly checks?: readonly Check[]
  /** The machines find each other by multicast. */
  readonly hasDiscovery?: boolean
  /** Only failures of this checker count. */
  readonly only?: string
  /** Overrides for the registration of every node. */
  readonly facts?: Partial<NodeRegistration>
  readonly labelsOf?: (machine: Machine) => Readonly<Record<string, string>>
  /** The extra one-way latency between machines with different `region` labels. */
  readonly regionDelayMs?: number
}

export class Scenario {
  readonly world: World

  constructor(
    machineCount: number,
    {
      seed = 7,
      checks = [],
      hasDiscovery = false,
      only,
      facts = {},
      labelsOf,
      regionDelayMs = 0,
    }: ScenarioOptions = {},
  ) {
    this.world = new World({
      rng: prng(seed, 'stage'),
      machineCount,
      diskFactor: 1,
      snapshotEntries: 40,
      tickMs: 25,
      appendBytesMax: 4 * 1024,
      directLearnersMax: 8,
      relayFanOut: 16,
      votersMax: 5,
      checks: allChecks(checks),
      only: only ?? null,
      print: null,
      isVerbose: false,
      hasDiscovery,
    })
    for (const machine of this.world.machines) {
      const labels = labelsOf?.(machine) ?? machine.facts.labels
      machine.facts = { ...machine.facts, labels, ...facts }
    }
    const regions = new Map<string, string | undefined>(
      this.world.machines.map(({ id, facts }) => [id, facts.labels.region]),
    )
    this.world.network.delayMsOf = (from, to) => (regions.get(from) === regions.get(to) ? 0 : regionDelayMs)
  }

  /** Starts a cluster. The machines at the positions `absent` join later, by `world.join`. */
  static async start(
    machineCount: number,
    absent: readonly number[] = [],
    options: ScenarioOptions = {},
  ): Promise<Scenario> {
    const scenario = new Scenario(machineCount, options)
    const isAbsent = (machine: Machine) => absent.includes(machine.position)
    scenario.world.createCluster(
      scenario.world.machines.map(machine => (isAbsent(machine) ? Number.POSITIVE_INFINITY : 300)),
    )
    const joining = scenario.world.machines.filter(machine => !isAbsent(machine))
    await scenario.until('all have joined', () => joining.every(machine => machine.node?.isReady() === true))
    // Check every node, because during a membership change the death of an outgoing voter could still block all writes.
    await scenario.until('voters are chosen', () =>
      joining.every(machine => {
        const status = machine.node?.consensus.status()
        const expected = joining.length >= 5 ? 5 : joining.length >= 3 ? 3 : 1
        return status?.voters.length === expected && !status.isJoint
      }),
    )
    return scenario
  }

  leader(): Machine | null {
    return this.world.leader()
  }

  machine(id: NodeId | string): Machine {
    const found = this.world.machines.find(machine => machine.id === id)
    if (found === undefined) throw new Error(`there is no machine ${id}`)
    return found
  }

  async pass(ms: number): Promise<void> {
    await this.world.run(this.world.timeline.nowMs() + ms)
    this.check()
  }

  async until(what: string, condition: () => boolean, withinMs = SETTLE_MS_MAX): Promise<void> {
    const isDone = await this.world.run(this.world.timeline.nowMs() + withinMs, condition)
    this.check()
    if (!isDone) throw new Error(`timed out after ${withinMs} ms: ${what}`)
  }

  /** Waits until the cluster has converged, and runs the final checks. */
  async settled(): Promise<void> {
    const untilMs = this.world.timeline.nowMs() + SETTLE_MS_MAX
    while (unsettled(this.world) !== null && this.world.timeline.nowMs() < untilMs) await this.pass(100)
    this.world.notify(checker => checker.atEnd?.(this.world))
    this.check()
  }

  /** Restarts a machine that was killed or lost power. */
  revive(machine: Machine): void {
    machine.hasPower = true
    this.world.network.setPower(machine.id, true)
    this.world.start(machine)
  }

  /** Advances virtual time until a promise settles, and returns its result. */
  async answer<T>(promise: Promise<T>): Promise<T> {
    let isOver = false
    const finish = () => {
      isOver = true
    }
    promise.then(finish, finish)
    await this.until('the promise has settled', () => isOver)
    return promise
  }

  submit(machine: Machine | null, command: Command, requestId?: string): Promise<Outcome> {
    if (machine?.node == null) throw new Error('a command requires a running node')
    return machine.node.consensus.submit(command, {
      timeoutMs: SUBMIT_MS,
      ...(requestId === undefined ? {} : { requestId }),
    })
  }

  /** Applies a service named web with `count` pods. */
  apply(machine: Machine | null, count: number, image?: string): Promise<Outcome> {
    const atMs = machine?.clock.wallMs() ?? 0
    return this.submit(machine, { type: 'workload/Apply', atMs, spec: web(count, image), checkIndex: null })
  }

  /** Returns the pod names of a machine's running containers. */
  running(machine: Machine): readonly string[] {
    return machine.host
      .containers()
      .filter(({ state }) => state.state === 'running')
      .map(({ state }) => state.key.podName)
      .sort()
  }

  /** Throws the first failure of a checker. */
  check(): void {
    const { failed } = this.world
    if (failed !== null) throw new Error(`${failed.checker}: ${failed.what}`)
  }
}

export const web = (count: number, image = 'registry/web:1'): WorkloadSpec => ({
  name: 'web',
  kind: 'service',
  count,
  pod: {
    labels: {},
    containers: [
      {
        name: 'main',
        image,
        command: [],
        env: {},
        ports: [],
        resources: { cpuMillis: 100, memoryBytes: 0 },
        health: null,
      },
    ],
  },
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null },
  restart: { policy: 'always', backoffMs: 200, backoffMsMax: 5_000, attemptsMax: null },
  update: { parallelism: 1, order: 'stop-first' },
})
