/** Retry delays have one formula: `backoffMs`. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { backoffMs } from '../../scheduler/index.ts'
import { FILES, textOf } from './sources.ts'

const BACKOFF_FILE = 'scheduler/primitives/backoff.ts'

/** A duration times a variable power of two, or a duration doubled up to a limit. */
const FORMULAS = [
  /(?:Ms|_MS)\w* \* (?:2 \*\* [a-zA-Z(]|Math\.pow\(|\(1 << )/,
  /2 \*\* [a-zA-Z]\w* \* [\w.]+(?:Ms|_MS)/,
  /Math\.min\((?:[\w.]+, )?(?:2 \* [\w.#]+Ms|[\w.#]+Ms \* 2)[,)]/,
  /Ms (?:\*= 2|<<= 1)\b/,
]
const hasFormula = (text: string): boolean => FORMULAS.some(formula => formula.test(text))

test('the delay doubles up to its maximum, and stays a number after any number of failures', () => {
  assert.equal(
    [0, 1, 2, 3, 5_000].map(doublings => backoffMs(100, 500, doublings)),
    [100, 200, 400, 500, 500],
  )
  assert.is(backoffMs(0, 500, 5_000), 0)
})

test('the check distinguishes backoff formulas from other arithmetic', () => {
  const formulas = [
    'RETRY_MS * 2 ** failures',
    'Math.min(2 * delayMs, MAX)',
    'Math.min(MAX, last.pauseMs * 2)',
    'waitMs *= 2',
  ]
  assert.equal(formulas.filter(hasFormula), formulas)
  assert.equal(
    ['2 ** (32 - bits)', 'Math.min(BATCH_MAX, 2 * batchMax)', 'attemptMs: 2 * electionMs'].filter(hasFormula),
    [],
  )
})

test('no source file has a backoff formula of its own', () => {
  const files = FILES.filter(file => /^(?:scheduler|node|cli)\//.test(file))
  assert.equal(
    files.filter(file => hasFormula(textOf(file))),
    [BACKOFF_FILE],
    'call backoffMs',
  )
})

test.run()
