/** Request metrics: counts the requests that this node serves, and records a latency histogram. */
import type { Clock } from '../../async/clock.ts'

/** The upper bounds of the histogram buckets, in seconds. */
export const DURATION_BOUNDS = [0.005, 0.025, 0.1, 0.5, 2.5, 10] as const

export type Durations = {
  readonly count: number
  readonly sum: number
  /** The cumulative bucket counts: how many requests took at most each bound. */
  readonly within: readonly number[]
}

export type RequestCounts = {
  /** Request counts by method and status, such as `GET 200`. */
  readonly byResult: ReadonlyMap<string, number>
  readonly durations: Durations
}

type Counted = <Request extends { readonly method: string }, Answer extends { readonly status: number }>(
  answer: (request: Request) => Promise<Answer>,
) => (request: Request) => Promise<Answer>

export const createRequestCounter = (
  clock: Clock,
): { readonly counts: () => RequestCounts; readonly counted: Counted } => {
  const byResult = new Map<string, number>()
  const within = DURATION_BOUNDS.map(() => 0)
  let [count, sum] = [0, 0]
  return {
    counts: () => ({ byResult, durations: { count, sum, within } }),
    // For a stream, the duration is the time until the response begins.
    counted: handle => async request => {
      const startedMs = clock.monotonicMs()
      const response = await handle(request)
      const seconds = (clock.monotonicMs() - startedMs) / 1_000
      const result = `${request.method} ${response.status}`
      byResult.set(result, (byResult.get(result) ?? 0) + 1)
      for (const [at, bound] of DURATION_BOUNDS.entries()) if (seconds <= bound) within[at]!++
      count++
      sum += seconds
      return response
    },
  }
}
