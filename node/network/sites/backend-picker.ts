/**
 * Picks the backend for an HTTP request: honours sticky sessions, skips backends that have failed, and waits while none
 * is available.
 */
import { hashText } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import type { Balancer, Target } from '../proxy/balancer.ts'
import { AGAIN_MS, type Usage } from '../proxy/usage.ts'

const COOKIE = 'tutti_pod'
const RETRY_MS = 100
/** How long to retry pods that are ready but refuse connections. */
const REFUSED_MS = 5_000

export type PickerParts = { readonly clock: Clock; readonly usage: Usage }

export type PickOptions = {
  readonly client: { readonly remoteAddress?: string | undefined }
  /** The value of the client's sticky session cookie, or null if any pod will do. */
  readonly mark: string | null
  /** Whether the client is still connected. */
  readonly isWaiting: () => boolean
}

/** The value of the sticky session cookie for a backend. It is the same on all nodes. */
export const markOf = ({ name }: Pick<Target, 'name'>): string => hashText(name, 0).toString(36)

export const markIn = (cookies: string | undefined): string | null =>
  /(?:^|;\s*)tutti_pod=([0-9a-z]{1,16})(?:;|$)/.exec(cookies ?? '')?.[1] ?? null

export const cookieOf = (target: Target, path: string, scheme: 'http' | 'https'): string =>
  `${COOKIE}=${markOf(target)}; Path=${path}; HttpOnly; SameSite=Lax${scheme === 'https' ? '; Secure' : ''}`

/** Yields the backends to try for one request, each at most once per round. */
export class BackendPicker {
  readonly #route: Balancer
  readonly #parts: PickerParts
  readonly #request: PickOptions
  readonly #beganMs: number
  #tried: Set<Target> | null = null

  constructor(route: Balancer, request: PickOptions, parts: PickerParts) {
    this.#route = route
    this.#request = request
    this.#parts = parts
    this.#beganMs = parts.clock.monotonicMs()
  }

  /** The synchronous fast path: returns a backend if one is available now, which is nearly always the case. */
  now(): Target | null {
    const nowMs = this.#parts.clock.monotonicMs()
    const { mark, client } = this.#request
    const sticky =
      mark === null
        ? undefined
        : this.#route.targets.find(
            target => markOf(target) === mark && target.avoidedUntilMs <= nowMs && !this.#tried?.has(target),
          )
    if (sticky !== undefined && this.#route.admits(client, sticky)) return sticky
    return this.#route.pick(client, nowMs, this.#tried)
  }

  /** Records that the connection to a backend has failed. */
  failed(target: Target): void {
    this.#route.avoid(target, this.#parts.clock.monotonicMs())
    this.#tried ??= new Set()
    this.#tried.add(target)
  }

  /**
   * Waits for a backend. Returns null on timeout, if the client has disconnected, or if network policies deny the
   * request.
   */
  async next(): Promise<Target | null> {
    const { clock, usage } = this.#parts
    for (;;) {
      const target = this.now()
      if (target !== null) return target
      this.#tried = null
      const { queueTimeoutMs, sleeper } = this.#route.policy
      const isEmpty = this.#route.targets.length === 0
      const leftMs =
        this.#beganMs +
        (isEmpty ? queueTimeoutMs : Math.min(queueTimeoutMs, REFUSED_MS)) -
        clock.monotonicMs()
      if (leftMs <= 0 || !this.#request.isWaiting() || this.#route.denies(this.#request.client)) return null
      if (isEmpty) usage.wake(sleeper)
      await this.#wait(Math.min(leftMs, isEmpty ? AGAIN_MS : RETRY_MS))
    }
  }

  #wait(ms: number): Promise<void> {
    return new Promise(resolve => {
      const resume = (): void => {
        cancel()
        this.#route.waiting.delete(resume)
        resolve()
      }
      const cancel = this.#parts.clock.after(ms, resume)
      this.#route.waiting.add(resume)
    })
  }
}
