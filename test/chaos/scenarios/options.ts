/** The options and the timing helper that the scenarios of `npm run chaos` share. */

/** The command-line options. Each scenario uses only those that apply to it. */
export type ChaosOptions = {
  readonly rounds: number
  readonly seed: number
  readonly minutes: number
  readonly clients: number
  /** The number of malformed messages to send. */
  readonly count: number
  /** The file to write the history to, or null. */
  readonly out: string | null
}

/** Runs one step of a scenario and prints how long it took. */
export const timed = async (name: string, action: () => Promise<void>): Promise<void> => {
  const startedMs = performance.now()
  await action()
  console.log(`✔ ${name}  ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`)
}
