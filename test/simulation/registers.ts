/**
 * Register clients for the linearizability checker. Each runs one operation at a time through a random node's gateway:
 * a read, a write or a compare-and-set. A write that gets no response is retried with the same request ID. A register
 * is a zero-replica workload that stores the value in its environment.
 */
import { createGateway, type Gateway } from '../../node/api/gateway/gateway.ts'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { State, WorkloadSpec } from '../../scheduler/index.ts'
import type { Act, Value } from '../harness/operation.ts'
import type { Prng } from '../harness/prng.ts'
import type { SimulationContext } from './context.ts'
import type { Program } from './world/machine.ts'
import { EXPECTED } from './write-client.ts'

const CLIENT_COUNT = 3
const KEYS = ['register-1', 'register-2'] as const
/** The range of the mean interval between a client's operations. The interval is drawn once per seed. */
const PACE_MS_MIN = 100
const PACE_MS_MAX = 600
const ATTEMPTS_MAX = 3
const TIMEOUT_MS = 1_500
/** A killed daemon does not respond, so the client has its own timeout. */
const CLIENT_TIMEOUT_MS = 2_000
/** The maximum staleness of a bounded read. */
const BOUND_MS = 500
/** Added to the time of each operation, so that operations within one millisecond keep their order. */
const STEP_MS = 1e-6

type Version = { readonly value: Value; readonly index: number }

/** Null if the outcome is unknown: no node was running, the request timed out, or the error is indeterminate. */
type Reply<Result> = { readonly result: Result } | null

export class Registers {
  readonly #world: SimulationContext
  readonly #rng: Prng
  readonly #gateways = new WeakMap<Program, Gateway>()
  #isOpen = true
  #stepCount = 0
  /** The number of operations in flight. */
  waitingCount = 0

  constructor(world: SimulationContext, rng: Prng) {
    this.#world = world
    this.#rng = rng
  }

  /** Starts the clients. They run until `close`. */
  open(paceMs = this.#rng.between(PACE_MS_MIN, PACE_MS_MAX)): void {
    for (let client = 0; client < CLIENT_COUNT; client++) void this.#work(client, paceMs)
  }

  close(): void {
    this.#isOpen = false
  }

  async #work(client: number, paceMs: number): Promise<void> {
    for (let number = 1; ; number++) {
      await this.#pause(this.#rng.between(1, 2 * paceMs))
      if (!this.#isOpen) return
      this.waitingCount++
      await this.#act(client, this.#rng.pick(KEYS), `${client}-${number}`)
      this.waitingCount--
    }
  }

  async #act(client: number, key: string, value: string): Promise<void> {
    const roll = this.#rng.random()
    if (roll < 0.3) return void (await this.#read(client, key, 0))
    if (roll < 0.4) return void (await this.#read(client, key, BOUND_MS))
    if (roll < 0.7) return this.#write(client, key, value, null)
    const seen = await this.#read(client, key, 0)
    if (seen !== null) await this.#write(client, key, value, seen.result)
  }

  /** A bounded read may return an older value, as if it had been called that much earlier. */
  async #read(client: number, key: string, boundMs: number): Promise<Reply<Version>> {
    const calledAt = this.#now() - boundMs
    const consistency = boundMs === 0 ? 'linear' : { ageMsMax: boundMs }
    const reply = await this.#call(async gateway =>
      versionIn(await gateway.read(consistency, TIMEOUT_MS), key),
    )
    if (reply !== null)
      this.#record({ client, key, calledAt }, { type: 'read', value: reply.result.value }, true)
    return reply
  }

  async #write(client: number, key: string, value: string, seen: Version | null): Promise<void> {
    const calledAt = this.#now()
    const intent = {
      type: 'workload/Apply',
      spec: specOf(key, value),
      checkIndex: seen?.index ?? null,
    } as const
    const by = { who: 'token/register', from: `client-${client}` }
    const write = { requestId: `register ${value}`, timeoutMs: TIMEOUT_MS, by }
    let reply: Reply<boolean> = null
    for (let attempt = 0; reply === null && attempt < ATTEMPTS_MAX; attempt++)
      reply = await this.#call(gateway => gateway.submit(intent, write).then(() => true, conflictIsFalse))
    const isDone = reply === null || reply.result
    const act: Act =
      seen === null ? { type: 'write', value } : { type: 'cas', expected: seen.value, value, isDone }
    this.#record({ client, key, calledAt }, act, reply !== null)
  }

  #record(
    call: { readonly client: number; readonly key: string; readonly calledAt: number },
    act: Act,
    isAnswered: boolean,
  ): void {
    const operation = { ...call, answeredAt: isAnswered ? this.#now() : null, act }
    this.#world.trace.mark(`register ${JSON.stringify(operation)}`)
    this.#world.notify(checker => checker.operated?.(operation))
  }

  #call<Result>(act: (gateway: Gateway) => Promise<Result>): Promise<Reply<Result>> {
    const running = this.#world.machines.filter(machine => machine.node !== null)
    const machine = running.length === 0 ? null : this.#rng.pick(running)
    const program = machine?.program ?? null
    if (machine === null || program?.node == null) return Promise.resolve(null)
    const { consensus } = program.node
    const gateway = this.#gateways.get(program) ?? createGateway({ consensus, clock: machine.clock })
    this.#gateways.set(program, gateway)
    return new Promise(resolve => {
      const cancel = this.#world.timeline.plan(CLIENT_TIMEOUT_MS, () => resolve(null))
      const settle = (reply: Reply<Result>): void => {
        // A killed daemon cannot respond.
        if (machine.program !== program) return
        cancel()
        resolve(reply)
      }
      act(gateway).then(
        result => settle({ result }),
        thrown => {
          if (!(thrown instanceof Failure) || !EXPECTED.has(thrown.code))
            this.#world.fail('registers', `${machine.id} returned ${String(thrown)}`)
          settle(null)
        },
      )
    })
  }

  #now(): number {
    return this.#world.timeline.nowMs() + ++this.#stepCount * STEP_MS
  }

  #pause(ms: number): Promise<void> {
    return new Promise(resolve => void this.#world.timeline.plan(ms, resolve))
  }
}

const conflictIsFalse = (thrown: unknown): false => {
  if (thrown instanceof Failure && thrown.code === 'E_CONFLICT') return false
  throw thrown
}

const versionIn = (state: State, key: string): Version => {
  const workload = state.workloads.get(key)
  if (workload === undefined) return { value: null, index: 0 }
  return {
    value: workload.spec.pod.containers[0]?.env.VALUE ?? null,
    index: workload.modifiedIndex,
  }
}

const specOf = (name: string, value: string): WorkloadSpec => ({
  name,
  kind: 'service',
  count: 0,
  pod: {
    labels: {},
    containers: [
      {
        name: 'main',
        image: 'registry/register:1',
        command: [],
        env: { VALUE: value },
        ports: [],
        resources: { cpuMillis: 0, memoryBytes: 0 },
        health: null,
      },
    ],
  },
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null },
  restart: { policy: 'always', backoffMs: 200, backoffMsMax: 5_000, attemptsMax: null },
  update: { parallelism: 1, order: 'stop-first' },
})
