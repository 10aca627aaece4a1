/** The part of the world that clients and checkers use. */
import type { Checker } from './checkers/checker.ts'
import type { View } from './checkers/view.ts'
import type { Timeline } from './timeline.ts'
import type { Trace } from './trace.ts'

export type SimulationContext = View & {
  readonly timeline: Timeline
  readonly trace: Trace
  /** Calls `visit` for each checker. */
  notify(visit: (checker: Checker) => void): void
  /** Ends the run with a failure. */
  fail(checker: string, what: string): void
}
