/** What the runner prints. */
import type { Outcome } from './outcomes.ts'

const SLOWEST_LISTED = 10
const FAILURES_LISTED = 5
const MESSAGE_LINES_MAX = 8
const LINE_LENGTH_MAX = 300
/** uvu prints a failure as a title, a message and a stack trace. */
const FAILURE = /^ *FAIL {2}(.*)\n([\s\S]*?)(?=^ +at |^ *FAIL {2}|^ *Total:|(?![\s\S]))/gm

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

const linesOf = (text: string): readonly string[] =>
  text
    .split('\n')
    .map(line => line.trim().slice(0, LINE_LENGTH_MAX))
    .filter(line => line !== '')

/** Names the failed tests, each with the start of its message. A file that crashed or timed out gets the end of its output. */
const formatFailures = ({ file, output }: Outcome): readonly string[] => {
  const failures = [...output.matchAll(FAILURE)].slice(0, FAILURES_LISTED)
  const lines = failures.flatMap(([, title = '', message = '']) => [
    title.trim(),
    ...linesOf(message)
      .slice(0, MESSAGE_LINES_MAX)
      .map(line => `  ${line}`),
  ])
  const details = lines.length > 0 ? lines : linesOf(output).slice(-MESSAGE_LINES_MAX)
  return [`  ${file}`, ...details.map(line => `    ${line}`)]
}

/** Lists the slowest files, and repeats the failures, because their output may be thousands of lines up. */
export const formatSummary = (outcomes: readonly Outcome[]): string => {
  const slowest = outcomes.toSorted((one, other) => other.seconds - one.seconds).slice(0, SLOWEST_LISTED)
  const failed = outcomes.filter(outcome => outcome.failed > 0)
  return [
    '\nslowest files:',
    ...slowest.map(({ seconds, file }) => `${seconds.toFixed(0).padStart(6)} s  ${file}`),
    ...(failed.length > 0 ? ['failed files:', ...failed.flatMap(formatFailures)] : []),
  ].join('\n')
}
