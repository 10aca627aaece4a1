/**
 * One node's agent with a virtual clock, a fake host and a single-node log, for tests of how the agent manages its
 * pods.
 */
import type { ActorRef } from '../../node/actor/actor.ts'
import { type ActorSystem, createActorSystem } from '../../node/actor/system.ts'
import { type AgentMessage, agentActor } from '../../node/agent/agent.actor.ts'
import type { ConfigReader } from '../../node/agent/assignments/resolve.ts'
import type { Prober } from '../../node/agent/prober/prober.ts'
import type { Consensus, StateUpdate } from '../../node/consensus/consensus.ts'
import { Failure } from '../../node/diagnostics/errors.ts'
import { silentLog } from '../../node/diagnostics/log.ts'
import { createDialectHooks } from '../../node/dialects/hooks.ts'
import { createFakeRuntime } from '../../node/runtime/fake/fake.ts'
import { type BehaviorOf, FakeHost, steadyBehavior } from '../../node/runtime/fake/host.ts'
import type { Runtime } from '../../node/runtime/runtime.ts'
import { KEY_BYTES, keyOf, NONCE_BYTES, openValue, sealValue } from '../../node/secrets/sealed-value.ts'
import {
  apply,
  type Command,
  type ContainerSpec,
  emptyState,
  type NodeId,
  type NodeRegistration,
  type ObjectSpec,
  OfferBook,
  type Pod,
  type PodId,
  PROTOCOL,
  type WorkloadSpec,
} from '../../scheduler/index.ts'
import { prng } from './prng.ts'
import { virtualClock } from './virtual-clock.ts'

const NODE = 'node-1' as NodeId
const STEP_MS = 10
const CLUSTER = 'cluster-1'

/** A prober for which every type of check reports the container's health on the fake host. */
export const fakeProber = (host: FakeHost): Prober => ({
  async probe(check, { key }) {
    const ok = host.isHealthy(key)
    return { ok, text: `${check.type}: ${ok ? 'fine' : 'no answer'}` }
  },
  runHook: (hook, { key }) => host.runHook(hook, key),
})

const SECRET_KEY = keyOf(new Uint8Array(KEY_BYTES))

/** Builds a config or secret from plaintext values. */
export const configSpec = (
  name: string,
  data: Readonly<Record<string, string>>,
  secret?: true,
): ObjectSpec => {
  const textOf = (key: string, value: string): string =>
    secret
      ? sealValue(Buffer.from(value), { name, key }, SECRET_KEY, new Uint8Array(NONCE_BYTES))
      : Buffer.from(value).toString('base64')
  const values = Object.entries(data).map(([key, value]) => [key, textOf(key, value)] as const)
  return { type: 'config', name, data: Object.fromEntries(values), ...(secret ? { secret } : {}) }
}

const configs: ConfigReader = {
  open: async ({ name, data, secret }) =>
    new Map(
      Object.entries(data).map(([key, text]) => [
        key,
        secret ? openValue(text, { name, key }, SECRET_KEY)! : Buffer.from(text, 'base64'),
      ]),
    ),
}

export const containerSpec = (over: Partial<ContainerSpec> = {}): ContainerSpec => ({
  name: 'main',
  image: null,
  command: ['serve'],
  env: {},
  ports: [],
  resources: { cpuMillis: 0, memoryBytes: 0 },
  health: null,
  ...over,
})

export const workloadSpec = (over: Partial<WorkloadSpec> = {}): WorkloadSpec => ({
  name: 'web',
  kind: 'service',
  count: 4,
  pod: { labels: {}, containers: [containerSpec()] },
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null },
  restart: { policy: 'always', backoffMs: 1_000, backoffMsMax: 8_000, attemptsMax: null },
  update: { parallelism: 1, order: 'stop-first' },
  ...over,
})

const nodeFacts: NodeRegistration = {
  id: NODE,
  name: 'ash',
  address: '127.0.0.1',
  peerAddress: '127.0.0.1:7701',
  apiAddress: null,
  labels: {},
  capacity: { cpuMillis: 4_000, memoryBytes: 8_000_000_000 },
  runtime: 'fake',
  portRange: [20_000, 20_999],
  version: '0.1.0',
  protocol: PROTOCOL,
}

/** A log with a single writer. Commands are applied immediately, unless the test makes the log unreachable. */
class SingleNodeLog implements Pick<Consensus, 'state' | 'subscribe' | 'submit' | 'barrier'> {
  readonly #state = emptyState()
  readonly #listeners = new Set<(change: StateUpdate) => void>()
  isReachable = true
  /** Acknowledges commands without writing them, as can appear to happen when the leader changes. */
  isForgetful = false
  submitted: Command[] = []

  state() {
    return this.#state
  }

  subscribe(listener: (change: StateUpdate) => void) {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  async submit(command: Command) {
    if (!this.isReachable) throw new Failure('E_NO_LEADER', 'nobody leads')
    this.submitted.push(command)
    if (this.isForgetful) return { ok: true as const, index: this.#state.index }
    return this.write(command)
  }

  async barrier() {
    if (!this.isReachable) throw new Failure('E_NO_LEADER', 'nobody leads')
    return this.#state.index
  }

  write(command: Command) {
    const index = this.#state.index + 1
    const outcome = apply(this.#state, { requestId: `r${index}`, command }, { index, term: 1 })
    for (const listener of this.#listeners) listener({ state: this.#state })
    return outcome
  }
}

export class AgentWorld {
  readonly clock = virtualClock(1_000_000)
  readonly log = new SingleNodeLog()
  readonly host: FakeHost
  agent: ActorRef<AgentMessage> | null = null
  system: ActorSystem | null = null
  isReady = true
  endTraffic: (pod: Pod) => Promise<void> = async () => undefined
  #podCount = 0

  constructor(behaviorOf: BehaviorOf = () => steadyBehavior) {
    this.host = new FakeHost({ clock: this.clock, behaviorOf, capacity: nodeFacts.capacity })
    this.must({
      type: 'cluster/Init',
      cluster: { id: CLUSTER, name: 'test', publicKey: '', privateKey: '', createdAtMs: 0 },
      node: nodeFacts,
    })
  }

  /** Starts the daemon. Containers that already run on the host are preserved. */
  boot(wrapRuntime: (runtime: Runtime) => Runtime = runtime => runtime, prober?: Prober): void {
    const { clock, host } = this
    const system = createActorSystem({ clock, random: prng(1).random, log: silentLog })
    this.system = system
    this.agent = system.spawn('agent', () =>
      agentActor({
        self: NODE,
        consensus: this.log,
        runtime: wrapRuntime(createFakeRuntime(host, { cluster: CLUSTER, node: NODE })),
        prober: prober ?? fakeProber(host),
        configs,
        podHooks: createDialectHooks({
          consensus: this.log as never,
          offers: new OfferBook(),
          issueCredentials: () => ({ token: 'token', authority: 'authority' }),
        }),
        endTraffic: pod => this.endTraffic(pod),
        isReady: () => this.isReady,
        guard: { nowMs: this.clock.monotonicMs, hold: async () => undefined },
        stopGraceMs: 1_000,
      }),
    )
  }

  /** Simulates `kill -9` of the daemon. Containers keep running. */
  kill(): void {
    this.system?.stop()
    this.system = null
  }

  must(command: CommandWithoutTime): void {
    const outcome = this.log.write({ ...command, atMs: this.clock.wallMs() } as Command)
    if (!outcome.ok) throw new Error(outcome.refusal.message)
  }

  /** Acts as the leader: assigns one pod of an existing workload to this node. */
  assign(workload: string, slot = 1): PodId {
    const row = this.log.state().workloads.get(workload)
    if (row === undefined) throw new Error(`no workload ${workload}`)
    const id = `pod-${++this.#podCount}` as PodId
    const containers = row.spec.pod.containers
    const ports = containers.flatMap(container =>
      container.ports.map((port, n) => ({
        name: port.name,
        owner: container.name,
        container: port.container,
        host: 20_000 + 100 * this.#podCount + n,
        protocol: port.protocol,
      })),
    )
    const nowMs = this.clock.wallMs()
    const index = this.log.state().index
    this.must({
      type: 'plan/Apply',
      plan: {
        basedOnIndex: index,
        changes: [
          {
            type: 'start',
            pod: {
              id,
              workload,
              slot,
              generation: row.generation,
              node: NODE,
              desired: 'running',
              state: 'assigned',
              health: 'unknown',
              restarts: 0,
              reason: null,
              ports,
              containers: [],
              decision: {
                strategy: 'spread',
                index,
                atMs: nowMs,
                cause: 'scale',
                candidates: [],
                consideredCount: 1,
              },
              createdAtMs: nowMs,
              stateChangedAtMs: nowMs,
            },
          },
        ],
      },
    })
    return id
  }

  /** `graceMs` is the grace period that a client requests for this stop. */
  stopPod(id: PodId, graceMs?: number): void {
    if (graceMs !== undefined) return this.must({ type: 'pod/Remove', id, stopGraceMs: graceMs })
    const basedOnIndex = this.log.state().index
    this.must({
      type: 'plan/Apply',
      plan: { basedOnIndex, changes: [{ type: 'stop', pod: id, reason: 'scale' }] },
    })
  }

  pod(id: PodId): Pod {
    const pod = this.log.state().pods.get(id)
    if (pod === undefined) throw new Error(`no pod ${id}`)
    return pod
  }

  /** The containers on the host, such as `web.1/main running`. */
  containers(): string[] {
    return this.host
      .containers()
      .map(({ state }) => `${state.key.podName}/${state.key.container} ${state.state}`)
      .sort()
  }

  async run(ms: number): Promise<void> {
    for (let elapsedMs = 0; elapsedMs < ms; elapsedMs += STEP_MS) {
      await flush()
      this.clock.advance(STEP_MS)
    }
    await flush()
  }
}

type CommandWithoutTime = Command extends infer Each
  ? Each extends Command
    ? Omit<Each, 'atMs'>
    : never
  : never

/** Drains promises and mailboxes without advancing the clock. */
const flush = async (): Promise<void> => {
  for (let turn = 0; turn < 3; turn++) await new Promise(resolve => setImmediate(resolve))
}
