import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  endOf,
  formatUnavailable,
  parseOutcomes,
  skipIfUnavailable,
  startOf,
} from '../../harness/runner/outcomes.ts'
import { formatSummary } from '../../harness/runner/report.ts'

const counts = (total: number, passed: number): string => `\n  Total:     ${total}\n  Passed:    ${passed}\n`
const countsOf = (output: string) =>
  parseOutcomes(['/a', '/b'], output, { hasEndedWell: false, seconds: 9 }).map(
    ({ passed, failed, seconds, cpuSeconds }) => [passed, failed, seconds, cpuSeconds],
  )

test('each file of a shared process gets its own test counts and times', () => {
  const output =
    startOf('/a') + counts(3, 3) + endOf('/a', 1, 0.5) + startOf('/b') + counts(2, 1) + endOf('/b', 2, 4)
  assert.equal(countsOf(output), [
    [3, 0, 1, 0.5],
    [1, 1, 2, 4],
  ])
})

test('a file without test counts fails, and so do the files that never started', () => {
  assert.equal(countsOf(`${startOf('/a')}SyntaxError`), [
    [0, 1, 9, 0],
    [0, 1, 9, 0],
  ])
})

test('a non-zero exit after passing tests fails the last file', () => {
  const output =
    startOf('/a') + counts(3, 3) + endOf('/a', 1, 0.5) + startOf('/b') + counts(2, 2) + endOf('/b', 2, 4)
  assert.equal(countsOf(output), [
    [3, 0, 1, 0.5],
    [2, 1, 2, 4],
  ])
})

test('a missing prerequisite skips the tests of its own file that did not pass, and hides no other failure', () => {
  const missing = `${formatUnavailable('it needs root')}\n`
  const output = [startOf('/a'), missing, counts(3, 1), endOf('/a', 1, 1), startOf('/b'), counts(2, 1)].join(
    '',
  )
  assert.equal(
    parseOutcomes(['/a', '/b'], output, { hasEndedWell: false, seconds: 9 })
      .map(skipIfUnavailable)
      .map(({ passed, failed, skipped, unavailable }) => [passed, failed, skipped, unavailable]),
    [
      [1, 0, 2, 'it needs root'],
      [1, 1, 0, null],
    ],
  )
})

test('a test that catches the error of a missing prerequisite does not pass silently', () => {
  const output = `${startOf('/a')}${formatUnavailable('it needs root')}\n${counts(1, 1)}${endOf('/a', 1, 1)}`
  assert.is(parseOutcomes(['/a'], output, { hasEndedWell: true, seconds: 1 })[0]?.failed, 1)
})

test('the summary repeats failed tests with their messages, and the last output of a file that did not end', () => {
  const failure =
    '   FAIL  sums  "one plus one"\n    Expected 2\n\n    Actual 3\n    at assert (file:///a:1:1)\n'
  const output = [startOf('/a'), failure, counts(2, 1), endOf('/a', 1, 1), startOf('/b'), 'no end\n'].join('')
  const summary = formatSummary(parseOutcomes(['/a', '/b'], output, { hasEndedWell: false, seconds: 9 }))
  assert.match(
    summary,
    'failed files:\n  /a\n    sums  "one plus one"\n      Expected 2\n      Actual 3\n  /b\n    no end\n',
  )
})

test.run()
