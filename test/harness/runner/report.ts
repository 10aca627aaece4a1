/** What the runner prints. */
import type { Outcome } from './outcomes.ts'

const SLOWEST_LISTED = 10

type Counts = Pick<Outcome, 'passed' | 'failed' | 'skipped'>

export const sumCounts = (outcomes: readonly Counts[]): Counts => {
  const sum = (key: keyof Counts): number => outcomes.reduce((total, outcome) => total + outcome[key], 0)
  return { passed: sum('passed'), failed: sum('failed'), skipped: sum('skipped') }
}

export const formatCounts = ({ passed, failed, skipped }: Counts): string =>
  `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`

export const formatOutcome = (outcome: Outcome): string => {
  const { file, failed, skipped, seconds, cpuSeconds, output, unavailable } = outcome
  if (skipped > 0) return `- ${file}  ${formatCounts(outcome)}: ${unavailable}`
  const times = `${seconds.toFixed(1)} s, CPU ${cpuSeconds.toFixed(1)} s`
  const line = `${file}  ${formatCounts(outcome)}  ${times}`
  return failed === 0 ? `✔ ${line}` : `✗ ${line}\n${output.replace(/^/gm, '    ')}`
}

/** Lists the slowest files, and repeats the failed files, because their output may be thousands of lines up. */
export const formatSummary = (outcomes: readonly Outcome[]): string => {
  const slowest = outcomes.toSorted((one, other) => other.seconds - one.seconds).slice(0, SLOWEST_LISTED)
  const failed = outcomes.filter(outcome => outcome.failed > 0)
  return [
    '\nslowest files:',
    ...slowest.map(({ seconds, file }) => `${seconds.toFixed(0).padStart(6)} s  ${file}`),
    ...(failed.length > 0 ? ['failed files:', ...failed.map(({ file }) => `          ${file}`)] : []),
  ].join('\n')
}
