/** Compose interpolation and `.env` files on generated texts: no crash, bounded CPU time, and bounded output. */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are Compose's syntax
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createComposeFiles } from '../../../../cli/compose/compose-files.ts'
import { readDotEnv } from '../../../../cli/compose/reader/dot-env.ts'
import { INSERTED_LENGTH_MAX, interpolate } from '../../../../cli/compose/reader/interpolate.ts'

const CPU_MS_MAX = 1_000
const PUMPED_LENGTH = 100_000
const VARIABLES = { A: 'a', EMPTY: '', LONG: 'x'.repeat(10_000) }

const piece = fc.constantFrom(
  ...'$ $$ ${ { } A LONG EMPTY UNSET $A $LONG ${UNSET:- ${A:+ :? - = A= # " \' \\ é'.split(' '),
  ' ',
  '\n',
)
const text = (maxLength: number): fc.Arbitrary<string> =>
  fc.array(piece, { maxLength }).map(pieces => pieces.join(''))

/** Repeats a short part many times, which exposes super-linear work. */
const pumped = fc
  .tuple(text(3), text(4), text(3))
  .map(([start, part, end]) => `${start}${part.repeat(PUMPED_LENGTH / Math.max(1, part.length))}${end}`)

/** Each reader returns the length of its output, or 0 if it rejects the input. */
const READERS: Readonly<Record<string, (input: string) => number>> = {
  interpolation(input) {
    const result = interpolate(input, VARIABLES, () => {})
    return result.ok ? result.value.length : 0
  },
  'an .env file'(input) {
    try {
      return Object.values(readDotEnv(input, VARIABLES)).reduce((sum, { length }) => sum + length, 0)
    } catch (thrown) {
      assert.match((thrown as Error).message, /^line \d+ /, 'an error names its line')
      return 0
    }
  },
}

for (const [name, read] of Object.entries(READERS)) {
  const check = (input: string): void => {
    const before = process.cpuUsage()
    const length = read(input)
    const { user, system } = process.cpuUsage(before)
    assert.ok(user + system < CPU_MS_MAX * 1_000, `it took ${Math.round((user + system) / 1_000)} ms`)
    assert.ok(
      length <= input.length + INSERTED_LENGTH_MAX + VARIABLES.LONG.length,
      `the output has ${length} characters`,
    )
  }
  test(`${name} accepts or rejects any input without crashing`, () =>
    fc.assert(fc.property(text(30), check), { numRuns: 1_000 }))

  test(`${name} has bounded time and output for long input`, () => {
    const examples = ['${A:-{}\n', '$LONG', '${UNSET:-', 'A=$LONG\n'].map((part): [string] => [
      part.repeat(20_000),
    ])
    fc.assert(fc.property(pumped, check), { numRuns: 60, examples, endOnFailure: true })
  })
}

test('doubling every $ escapes any string', () => {
  fc.assert(
    fc.property(text(30), input => {
      assert.equal(
        interpolate(input.split('$').join('$$'), VARIABLES, () => {}),
        { ok: true, value: input },
      )
    }),
  )
})

test('exponential expansion in an .env file is rejected', () => {
  assert.throws(
    () => readDotEnv(`B=x\n${'B=$B$B\n'.repeat(28)}`, {}),
    /line 2\d has \$B, with which variables expand/,
  )
})

test('the strings of a Compose file share one limit on expansion', () => {
  const file = `services:\n  web:\n    command:\n${`      - ${'$LONG'.repeat(100)}\n`.repeat(20)}`
  const files = createComposeFiles(new Map([['compose.yaml', file]]), name => name)
  files.tree('compose.yaml', VARIABLES)
  assert.match(files.errors[0] ?? '', /variables expand to more than/)
})

test.run()
