/** Which pod answers a request, and how long the request waits for one. */
import { hashText } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import type { Route, Target } from '../proxy/route.ts'
import { AGAIN_MS, type Usage } from '../proxy/usage.ts'

const COOKIE = 'tutti_pod'
const RETRY_MS = 100
/** For pods that say they are ready and refuse all the same. */
const REFUSED_MS = 5_000

export type ChoiceParts = { readonly clock: Clock; readonly usage: Usage }

export type Asked = {
  readonly client: { readonly remoteAddress?: string | undefined }
  /** Of the pod that it had before. Null: it may go to any. */
  readonly mark: string | null
  /** Whether the client is still there. */
  readonly isWaiting: () => boolean
}

/** Stays the same on all nodes. */
export const markOf = ({ name }: Pick<Target, 'name'>): string => hashText(name, 0).toString(36)

export const markIn = (cookies: string | undefined): string | null =>
  /(?:^|;\s*)tutti_pod=([0-9a-z]{1,16})(?:;|$)/.exec(cookies ?? '')?.[1] ?? null

export const cookieOf = (target: Target, path: string, scheme: 'http' | 'https'): string =>
  `${COOKIE}=${markOf(target)}; Path=${path}; HttpOnly; SameSite=Lax${scheme === 'https' ? '; Secure' : ''}`

/** Finds one place after the other for a request, and none twice in a round. */
export class Choice {
  readonly #route: Route
  readonly #parts: ChoiceParts
  readonly #asked: Asked
  readonly #beganMs: number
  #tried: Set<Target> | null = null

  constructor(route: Route, asked: Asked, parts: ChoiceParts) {
    this.#route = route
    this.#asked = asked
    this.#parts = parts
    this.#beganMs = parts.clock.monotonicMs()
  }

  /** Nearly always there is one at once. */
  now(): Target | null {
    const nowMs = this.#parts.clock.monotonicMs()
    const { mark, client } = this.#asked
    const former =
      mark === null
        ? undefined
        : this.#route.targets.find(
            target => markOf(target) === mark && target.avoidedUntilMs <= nowMs && !this.#tried?.has(target),
          )
    if (former !== undefined && this.#route.admits(client, former)) return former
    return this.#route.pick(client, nowMs, this.#tried)
  }

  /** The pod has not answered. */
  failed(target: Target): void {
    this.#route.avoid(target, this.#parts.clock.monotonicMs())
    this.#tried ??= new Set()
    this.#tried.add(target)
  }

  /** Null: nobody will answer, or the client has gone. */
  async next(): Promise<Target | null> {
    const { clock, usage } = this.#parts
    for (;;) {
      const target = this.now()
      if (target !== null) return target
      this.#tried = null
      const { patienceMs, sleeper } = this.#route.policy
      const isEmpty = this.#route.targets.length === 0
      const leftMs =
        this.#beganMs + (isEmpty ? patienceMs : Math.min(patienceMs, REFUSED_MS)) - clock.monotonicMs()
      if (leftMs <= 0 || !this.#asked.isWaiting() || this.#route.denies(this.#asked.client)) return null
      if (isEmpty) usage.wake(sleeper)
      await this.#wait(Math.min(leftMs, isEmpty ? AGAIN_MS : RETRY_MS))
    }
  }

  #wait(ms: number): Promise<void> {
    return new Promise(resolve => {
      const go = (): void => {
        cancel()
        this.#route.waiting.delete(go)
        resolve()
      }
      const cancel = this.#parts.clock.after(ms, go)
      this.#route.waiting.add(go)
    })
  }
}
