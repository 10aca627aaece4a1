/** Parses the output of a test process into an outcome for each file that it ran. */

export const startOf = (file: string): string => `\nrunning ${file}\n`
export const endOf = (file: string, seconds: number, cpuSeconds: number): string =>
  `\nran ${file} in ${seconds.toFixed(1)} s with ${cpuSeconds.toFixed(1)} s of CPU time\n`
/** Matches the output of one file. A file that never finished gets the rest of the output. */
const PARTS = /^running (.+)\n([\s\S]*?)(?:^ran \1 in ([\d.]+) s with ([\d.]+) s of CPU time$|(?![\s\S]))/gm

/** A test prints this line when a prerequisite is missing. */
export const formatUnavailable = (reason: string): string => `\ncannot run here: ${reason}`
const UNAVAILABLE = /^cannot run here: (.+)$/m

export type Outcome = {
  readonly file: string
  readonly passed: number
  readonly failed: number
  readonly skipped: number
  /** Why a test of the file cannot run on this machine, or null. */
  readonly unavailable: string | null
  readonly seconds: number
  /** 0 for a file that never finished. */
  readonly cpuSeconds: number
  readonly output: string
}

const countIn = (output: string, word: 'Total' | 'Passed'): number =>
  [...output.matchAll(new RegExp(`^\\s*${word}:\\s+(\\d+)`, 'gm'))].reduce(
    (sum, match) => sum + Number(match[1]),
    0,
  )

/** A file that prints no count, or exits with an error outside its tests, counts as one failure. */
export const parseOutcomes = (
  files: readonly string[],
  output: string,
  { hasEndedWell, seconds }: { readonly hasEndedWell: boolean; readonly seconds: number },
): readonly Outcome[] => {
  const parts = new Map([...output.matchAll(PARTS)].map(part => [part[1], part]))
  const outcomes = files.map((file): Outcome => {
    // Long output is truncated at the beginning, so the file's start line may be missing.
    const [, , own = files.length === 1 ? output : '', took = seconds, used = 0] = parts.get(file) ?? []
    const [total, passed] = [countIn(own, 'Total'), countIn(own, 'Passed')]
    const unavailable = UNAVAILABLE.exec(own)?.[1] ?? null
    const base = { file, passed, skipped: 0, unavailable, seconds: Number(took), cpuSeconds: Number(used) }
    // A test that catches the error of a missing prerequisite has not tested what it should.
    if (total > 0)
      return { ...base, failed: Math.max(total - passed, unavailable === null ? 0 : 1), output: own }
    return { ...base, failed: 1, output: `${own}\nthe file ran no test (does it end with test.run()?)\n` }
  })
  const last = outcomes.at(-1)
  if (hasEndedWell || last === undefined || outcomes.some(({ failed }) => failed > 0)) return outcomes
  return outcomes.with(-1, { ...last, failed: 1, output })
}

/** Tests of one file build on each other, so after a missing prerequisite none of its failures means anything. */
export const skipIfUnavailable = (outcome: Outcome): Outcome =>
  outcome.unavailable === null ? outcome : { ...outcome, failed: 0, skipped: outcome.failed }
