/** An open-loop load generator: sends requests at a given rate, each on a new connection. */
import { request } from 'node:http'

const TIMEOUT_MS = 5_000
const STEP_MS = 50

export type RequestResult = { readonly atMs: number; readonly problem: string | null }

export class LoadGenerator {
  /** Requests per second. */
  rate = 0
  readonly results: RequestResult[] = []
  readonly #url: URL
  readonly #timer: NodeJS.Timeout
  #due = 0
  #lastMs = performance.now()

  constructor(url: string) {
    this.#url = new URL(url)
    this.#timer = setInterval(() => this.#step(), STEP_MS)
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  #step(): void {
    const nowMs = performance.now()
    this.#due += (this.rate * (nowMs - this.#lastMs)) / 1_000
    this.#lastMs = nowMs
    for (; this.#due >= 1; this.#due--) this.#send(nowMs)
  }

  #send(atMs: number): void {
    const call = request(this.#url, { agent: false, signal: AbortSignal.timeout(TIMEOUT_MS) })
    let isDone = false
    const end = (problem: string | null): void => {
      if (!isDone) this.results.push({ atMs, problem })
      isDone = true
    }
    call.on('response', response => {
      response.resume()
      response.on('end', () => end(response.statusCode === 200 ? null : `status ${response.statusCode}`))
      response.on('error', ({ message }) => end(message))
    })
    call.on('error', ({ name, message }) => end(name === 'AbortError' ? 'timeout' : message))
    call.end()
  }
}
