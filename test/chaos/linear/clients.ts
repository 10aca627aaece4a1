/**
 * Register clients for the linearizability test. Each runs one operation at a time through a random node. Only a few
 * keys are hot at once, so that clients contend, and each key is revisited much later. All calls and responses are
 * recorded on one monotonic clock.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { socketPath } from '../../../node/files/paths.ts'
import type { Act, Operation, Value } from '../../harness/operation.ts'
import type { Prng } from '../../harness/prng.ts'
import type { Host } from '../host.ts'
import { Register, type RegisterResult, type Version } from './register.ts'

/**
 * The size of the sliding window of hot keys. The window advances by one key every `OPERATIONS_PER_MOVE` operations.
 */
const KEYS_HOT = 8
const KEYS_ALL = 200
const OPERATIONS_PER_MOVE = 100
const THINK_MS_MAX = 20
/** The maximum staleness of a bounded read. */
const BOUND_MS = 500
/** A client's back-off after an unsuccessful operation. */
const BACKOFF_MS = 50

export type Recorded = Operation & {
  readonly node: string
  /** The log index in the response, or null if there was none. */
  readonly index: number | null
}

export class RegisterClients {
  readonly history: Recorded[] = []
  /** The number of operations by outcome. */
  readonly counts = { done: 0, conflict: 0, refused: 0, unknown: 0 }
  /** The longest time in which no write was acknowledged, and when it ended. */
  longestGap = { ms: 0, endedAtMs: 0 }
  /** The first error that a client got and that no node should ever return. */
  fault: unknown = null
  readonly #hosts: readonly Host[]
  readonly #rng: Prng
  #isOpen = true
  #acknowledgedAtMs = performance.now()

  constructor(hosts: readonly Host[], rng: Prng) {
    this.#hosts = hosts
    this.#rng = rng
  }

  /** Runs the clients until `close` is called. */
  async open(clientCount: number): Promise<void> {
    this.#acknowledgedAtMs = performance.now()
    await Promise.all(
      Array.from({ length: clientCount }, (_, client) =>
        this.#work(client).catch(thrown => {
          this.fault ??= thrown
        }),
      ),
    )
  }

  close(): void {
    this.#isOpen = false
  }

  get keys(): readonly string[] {
    return [...new Set(this.history.map(({ key }) => key))]
  }

  /** Returns the time since the last acknowledged write. */
  sinceLastWriteMs(): number {
    return performance.now() - this.#acknowledgedAtMs
  }

  /** Reads every key through every node, with one client per node. Throws unless all reads succeed. */
  async readAll(): Promise<ReadonlyMap<string, Version>> {
    const versions = new Map<string, Version>()
    await Promise.all(
      this.#hosts.map(async host => {
        const register = registerOf(host)
        for (const key of this.keys) {
          const result = await this.#read({ client: 1_000 + host.number, host, register, key }, 0)
          if (result.type !== 'done') throw new Error(`the final read of ${key} through ${host.name} failed`)
          versions.set(key, result.version)
        }
        register.close()
      }),
    )
    return versions
  }

  async #work(client: number): Promise<void> {
    const rng = this.#rng.fork(`client ${client}`)
    const registers = this.#hosts.map(host => ({ host, register: registerOf(host) }))
    for (let number = 1; this.#isOpen; number++) {
      const target = { client, key: this.#pickKey(rng), ...rng.pick(registers) }
      const result = await this.#act(target, rng, `${client}-${number}`)
      await pause(result.type === 'done' ? rng.between(0, THINK_MS_MAX) : BACKOFF_MS)
    }
    for (const { register } of registers) register.close()
  }

  #pickKey(rng: Prng): string {
    const first = Math.floor(this.history.length / OPERATIONS_PER_MOVE)
    return `k-${(first + rng.between(0, KEYS_HOT - 1)) % KEYS_ALL}`
  }

  async #act(target: Target, rng: Prng, value: string): Promise<RegisterResult> {
    const roll = rng.random()
    if (roll < 0.3) return this.#read(target, 0)
    if (roll < 0.4) return this.#read(target, BOUND_MS)
    if (roll < 0.7) return this.#write(target, value, null)
    const seen = await this.#read(target, 0)
    return seen.type === 'done' ? this.#write(target, value, seen.version) : seen
  }

  /** A bounded read may be `boundMs` stale, so it is recorded as if it had been called that much earlier. */
  async #read(target: Target, boundMs: number): Promise<RegisterResult> {
    const calledAt = performance.now() - boundMs
    const consistency = boundMs === 0 ? 'linear' : `bounded:${boundMs}ms`
    const result = await target.register.read(target.key, consistency)
    if (result.type === 'done')
      this.#record(target, calledAt, { type: 'read', value: result.version.value }, result)
    this.counts[result.type]++
    return result
  }

  async #write(target: Target, value: string, seen: Version | null): Promise<RegisterResult> {
    const calledAt = performance.now()
    const result = await target.register.write(target.key, value, seen?.index ?? null)
    const isDone = result.type !== 'conflict'
    const act: Act =
      seen === null ? { type: 'write', value } : { type: 'cas', expected: seen.value, value, isDone }
    if (result.type !== 'refused') this.#record(target, calledAt, act, result)
    if (result.type === 'done') this.#acknowledged()
    this.counts[result.type]++
    return result
  }

  #record({ client, key, host }: Target, calledAt: number, act: Act, result: RegisterResult): void {
    const answeredAt = result.type === 'unknown' ? null : performance.now()
    const index = result.type === 'done' ? result.version.index : null
    this.history.push({ client, key, calledAt, answeredAt, act, node: host.name, index })
  }

  #acknowledged(): void {
    const nowMs = performance.now()
    const ms = nowMs - this.#acknowledgedAtMs
    if (ms > this.longestGap.ms) this.longestGap = { ms, endedAtMs: nowMs }
    this.#acknowledgedAtMs = nowMs
  }
}

type Target = {
  readonly client: number
  readonly key: string
  readonly host: Host
  readonly register: Register
}

const registerOf = (host: Host): Register => new Register(socketPath(host.dataDirectory))

/** Returns the acknowledged writes that were lost: the key's final version is neither that write nor a later one. */
export const lostWrites = (
  history: readonly Recorded[],
  versions: ReadonlyMap<string, { readonly value: Value; readonly index: number }>,
): readonly Recorded[] =>
  history.filter(({ key, act, index }) => {
    if (index === null || act.type === 'read') return false
    const last = versions.get(key)
    return last === undefined || last.index < index || (last.index === index && last.value !== act.value)
  })
