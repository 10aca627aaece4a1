/** Counts the requests that this node answers, and how long they take. */
import type { Clock } from '../../async/clock.ts'

/** Upper bounds, in seconds. */
export const DURATION_BOUNDS = [0.005, 0.025, 0.1, 0.5, 2.5, 10] as const

export type Durations = {
  readonly count: number
  readonly sum: number
  /** How many were as fast as each bound, or faster. */
  readonly within: readonly number[]
}

export type RequestCounts = {
  /** By method and status, such as `GET 200`. */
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
    // The time of a stream is that to its beginning.
    counted: answerTo => async request => {
      const startedMs = clock.monotonicMs()
      const answer = await answerTo(request)
      const seconds = (clock.monotonicMs() - startedMs) / 1_000
      const result = `${request.method} ${answer.status}`
      byResult.set(result, (byResult.get(result) ?? 0) + 1)
      for (const [at, bound] of DURATION_BOUNDS.entries()) if (seconds <= bound) within[at]!++
      count++
      sum += seconds
      return answer
    },
  }
}
