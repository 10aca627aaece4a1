/**
 * Calls by address on the in-memory network, as a joining node uses them. A second call reuses the connection, so it
 * reaches the same peer.
 */
import type { Clock } from '../../async/clock.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { placeCall } from '../calls/calls.ts'
import type { CallOptions } from '../transport.ts'
import type { DialResult } from './switchboard.ts'
import type { MemoryConnection } from './wire.ts'

/** A connection closes this long after its last call. */
const IDLE_MS_MAX = 2_000

type JoinCallsDeps = {
  readonly clock: Clock
  readonly dial: (address: string, answer: (answer: DialResult) => void) => void
  readonly isStopped: () => boolean
}

export class JoinCalls {
  readonly #deps: JoinCallsDeps
  readonly #byAddress = new Map<string, MemoryConnection>()

  constructor(deps: JoinCallsDeps) {
    this.#deps = deps
  }

  connections(): Iterable<MemoryConnection> {
    return this.#byAddress.values()
  }

  closed(end: MemoryConnection): void {
    for (const [address, known] of this.#byAddress) if (known === end) this.#byAddress.delete(address)
  }

  /** Yields the peer id first. The request is sent only when the caller reads the next value. */
  async *call(
    address: string,
    protocol: 'join',
    request: unknown,
    options: CallOptions,
  ): AsyncGenerator<unknown, void> {
    const { clock } = this.#deps
    const startedAtMs = clock.monotonicMs()
    const end = await this.#connect(address, options)
    yield end.peer
    const timeoutMs = Math.max(1, options.timeoutMs - (clock.monotonicMs() - startedAtMs))
    try {
      yield* placeCall({
        clock,
        options: { ...options, timeoutMs },
        request,
        callee: address,
        open: async () => end.openPipe(protocol),
      })
    } finally {
      clock.after(IDLE_MS_MAX, () => {
        if (end.callCount === 0) end.close()
      })
    }
  }

  #connect(address: string, { timeoutMs, signal }: CallOptions): Promise<MemoryConnection> {
    const known = this.#byAddress.get(address)
    if (known?.isOpen === true) return Promise.resolve(known)
    return new Promise((resolve, reject) => {
      const fail = (why: string, isRefused = false): void => {
        const message = `no Tutti node responds at ${address}`
        reject(new Failure('E_UNREACHABLE', { message, why }, { facts: { address, isRefused } }))
      }
      const cancel = this.#deps.clock.after(timeoutMs, () => fail('timed out'))
      signal?.addEventListener('abort', () => fail('the call was cancelled'), { once: true })
      this.#deps.dial(address, result => {
        cancel()
        if (result.type === 'refused') return fail('connection refused', true)
        if (result.type === 'failed') return fail('no response')
        if (this.#deps.isStopped()) result.end.close()
        else this.#byAddress.set(address, result.end)
        resolve(result.end)
      })
    })
  }
}
