/**
 * Verifies passwords against htpasswd hashes, one at a time in a worker thread. Successes are cached, because browsers
 * send the password with every request. Each namespace has a bounded queue, and the queues are served round-robin, so a
 * flood of wrong passwords delays another namespace by at most one hash.
 */
import { createHmac, hash as digest, randomBytes, timingSafeEqual } from 'node:crypto'
import { Worker } from 'node:worker_threads'
import type { Clock } from '../../../async/clock.ts'
import { type PasswordCheck, schemeOf } from './htpasswd.ts'

/** `busy` means that the queue is full or that the worker has failed. */
export type PasswordVerdict = 'right' | 'wrong' | 'busy'

type Requester = { readonly namespace: string; readonly client: string }
type Job = Requester & { readonly check: PasswordCheck; resolve(verdict: PasswordVerdict): void }

/** The same limit as in htpasswd. The cost of apr1 grows with the password's length. */
const PASSWORD_BYTES_MAX = 256
const CACHED_MAX = 10_000
const WAITING_PER_NAMESPACE_MAX = 64
const WAITING_PER_CLIENT_MAX = 16
/** An idle worker is terminated after this time, because it uses several megabytes. */
const IDLE_MS = 60_000

export class Passwords {
  readonly #clock: Clock
  /** The cache stores only HMACs under this key, never passwords. */
  readonly #key = randomBytes(32)
  readonly #verified = new Set<string>()
  /** Single-flight, because a page loads many resources with the same password. */
  readonly #pending = new Map<string, Promise<PasswordVerdict>>()
  /** The non-empty queues by namespace, in round-robin order. */
  readonly #queues = new Map<string, Job[]>()
  #running: Job | null = null
  #worker: Worker | null = null
  #cancelIdle = (): void => undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  async verify(hash: string, password: Buffer, requester: Requester): Promise<PasswordVerdict> {
    const scheme = schemeOf(hash)
    if (scheme === null || password.length > PASSWORD_BYTES_MAX) return 'wrong'
    if (scheme === 'sha1') {
      const stored = Buffer.from(hash.slice('{SHA}'.length), 'base64')
      return timingSafeEqual(digest('sha1', password, 'buffer'), stored) ? 'right' : 'wrong'
    }
    const key = createHmac('sha256', this.#key).update(`${hash}\n`).update(password).digest('base64')
    if (this.#verified.has(key)) return 'right'
    const pending = this.#pending.get(key)
    if (pending !== undefined) return pending
    // Copies the password, because posting a Buffer would clone its whole allocation pool to the worker.
    const queued = this.#enqueue({ scheme, hash, password: new Uint8Array(password) }, requester)
    if (queued === null) return 'busy'
    this.#pending.set(key, queued)
    const verdict = await queued
    this.#pending.delete(key)
    if (verdict === 'right') this.#verified.add(key)
    if (this.#verified.size > CACHED_MAX) this.#verified.delete(this.#verified.values().next().value!)
    return verdict
  }

  stop(): void {
    for (const job of [...this.#queues.values()].flat()) job.resolve('busy')
    this.#queues.clear()
    this.#running?.resolve('busy')
    this.#running = null
    this.#cancelIdle()
    this.#stopWorker()
  }

  /** Returns null if the queue is full. */
  #enqueue(check: PasswordCheck, requester: Requester): Promise<PasswordVerdict> | null {
    const queue = this.#queues.get(requester.namespace) ?? []
    const ownCount = queue.filter(({ client }) => client === requester.client).length
    if (queue.length >= WAITING_PER_NAMESPACE_MAX || ownCount >= WAITING_PER_CLIENT_MAX) return null
    const { promise, resolve } = Promise.withResolvers<PasswordVerdict>()
    this.#queues.set(requester.namespace, [...queue, { ...requester, check, resolve }])
    if (this.#running === null) this.#runNext()
    return promise
  }

  #runNext(): void {
    this.#cancelIdle()
    const [queue = []] = this.#queues.values()
    const job = queue.shift() ?? null
    this.#running = job
    if (job === null) {
      this.#cancelIdle = this.#clock.after(IDLE_MS, () => this.#stopWorker())
      return
    }
    this.#queues.delete(job.namespace)
    if (queue.length > 0) this.#queues.set(job.namespace, queue)
    this.#worker ??= this.#startWorker()
    this.#worker.postMessage(job.check)
  }

  #startWorker(): Worker {
    const worker = new Worker(new URL('./password-worker.ts', import.meta.url), { name: 'passwords' })
    const finish = (verdict: PasswordVerdict): void => {
      if (this.#worker !== worker) return
      if (verdict === 'busy') this.#stopWorker()
      this.#running?.resolve(verdict)
      this.#runNext()
    }
    worker.on('message', isRight => finish(isRight === true ? 'right' : 'wrong'))
    worker.on('error', () => finish('busy'))
    return worker
  }

  #stopWorker(): void {
    void this.#worker?.terminate()
    this.#worker = null
  }
}
