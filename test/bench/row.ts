/** The options and the output that all benchmarks share. */

/** One line of a result. */
export type Row = {
  /** The metric with its unit, such as `commits/s` or `p99 ms`. */
  readonly name: string
  readonly clients: number
  readonly ours: number
  /** The baseline value. A note says what the baseline is. */
  readonly peer: number
  readonly ratio: number
}

/** A benchmark's output. Each call prints immediately. */
export type Report = {
  /** Describes the measurement and its baseline. */
  note(...lines: readonly string[]): void
  /** Prints results. Call it as soon as they are measured. */
  rows(...rows: readonly Row[]): void
  /** Says what runs now. The text is repeated while nothing else is printed. */
  progress(text: string): void
}

export type BenchOptions = {
  /** Set by `--quick`: the benchmark must finish within two minutes on two idle cores. */
  readonly isQuick: boolean
  /** The duration of one round at one client count. */
  readonly seconds: number
  readonly clients: readonly number[]
  /** The number of failovers, failures of each kind, command runs or seeds. Null selects the benchmark's default. */
  readonly trials: number | null
  /** Cluster sizes. Null selects the sizes that have a performance target. */
  readonly nodes: readonly number[] | null
  /** The number of pods that one command starts. */
  readonly pods: number
  /** Sizes of simulated clusters. */
  readonly members: readonly number[]
  /** Simulated days, summed over all members. */
  readonly days: number
  /** How long nodes are starved. */
  readonly minutes: number
  /** Runs only the cases whose name contains this string. */
  readonly match: string
  /** A directory with workload traces of other clusters, or null. */
  readonly traces: string | null
}

export const rowOf = (name: string, clients: number, ours: number, peer: number): Row => ({
  name,
  clients,
  ours,
  peer,
  ratio: ours / peer,
})
