// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are variables of compose files
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readDotEnv } from '../../../../cli/compose/reader/dot-env.ts'
import { readEnvFile } from '../../../../cli/compose/reader/env-file.ts'
import { interpolate } from '../../../../cli/compose/reader/interpolate.ts'

const VARIABLES = { SET: 'yes', EMPTY: '', OTHER: 'more' }

const filled = (text: string): string => {
  const result = interpolate(text, VARIABLES, () => {})
  return result.ok ? result.value : `refused: ${result.message}`
}

test('variables are interpolated as the Compose Specification defines', () => {
  const cases: readonly (readonly [string, string])[] = [
    ['plain', 'plain'],
    ['$SET and ${SET}', 'yes and yes'],
    ['${EMPTY:-x} ${EMPTY-x} ${NONE-x} ${NONE:-x}', 'x  x x'],
    ['${SET:+x} ${EMPTY:+x} ${EMPTY+x} ${NONE+x}.', 'x  x .'],
    ['${NONE:-${ALSO:-a}b}c', 'abc'],
    ['${NONE:-$OTHER}', 'more'],
    ['${SET:?never}', 'yes'],
    ['${NONE:?give one}', 'refused: needs the variable NONE: give one'],
    ['${EMPTY:?}', 'refused: needs the variable EMPTY'],
    ['$$SET costs 5$$', '$SET costs 5$'],
    ['${NONE:-{"a": {}}} ${SET}', '{"a": {}} yes'],
    ['${NONE:-a{b}', 'a{b'],
    ['${SET:-x}} {$SET}', 'yes} {yes}'],
    ['${NONE:-$$x $5}', '$x $5'],
  ]
  for (const [text, expected] of cases) assert.is(filled(text), expected, text)
})

test('a $ that begins no variable stays as it is', () => {
  for (const text of [
    '$(date)',
    'costs $5',
    'a$',
    '$',
    '^x$|$.',
    "awk '{print $1}'",
    '$@ $? $!',
    '$ SET',
    '$}',
  ])
    assert.is(filled(text), text)
  assert.is(filled('$(date) ${NONE:-$(id)} $$(x)'), '$(date) $(id) $(x)')
})

test('an invalid variable in braces is rejected with a hint on escaping', () => {
  const cases: readonly (readonly [string, string])[] = [
    ['${SET', 'refused: has ${SET without a closing brace'],
    ['${SET!x}', 'refused: has ${SET!x}, which is not a valid variable: write $$ for a literal $'],
  ]
  for (const inner of ['', ' ', ' SET', 'SET ', '1', '!SET', '#SET', 'SET%%x', 'SET/a/b', 'SET[0]', 'SET:x'])
    assert.match(filled(`\${${inner}}`), 'which is not a valid variable')
  for (const [text, expected] of cases) assert.is(filled(text), expected, text)
})

test('a variable without a value or default is reported', () => {
  const missing: string[] = []
  interpolate('$A ${B} ${C:-c} $SET', VARIABLES, name => missing.push(name))
  assert.equal(missing, ['A', 'B'])
})

test('.env files are parsed as Compose parses them', () => {
  const cases: readonly (readonly [string, Readonly<Record<string, string>>])[] = [
    ['# a comment\n\n  # more\nA=1', { A: '1' }],
    // A comment begins with a space, and never at the start of a value.
    ['A=#secret\nB= # x\nC=a#b\nD=a #b\nE=a  # b # c', { A: '#secret', B: '# x', C: 'a#b', D: 'a', E: 'a' }],
    ['A="x # y" # z\nB=\'x # y\'# z', { A: 'x # y', B: 'x # y' }],
    ['A = x \n  B=\t y  z\nC=', { A: 'x', B: 'y  z', C: '' }],
    ['export A=1\nexport\tB=2\nexportC=3\nexport SET', { A: '1', B: '2', exportC: '3', SET: 'yes' }],
    ['A: x=y\nB=x:y\nC:\nD==x', { A: 'x=y', B: 'x:y', C: '', D: '=x' }],
    ['A="one\n two"\nB=\'one\ntwo\'\nC=3', { A: 'one\n two', B: 'one\ntwo', C: '3' }],
    ['A="a\\tb\\"c\\\\d\\$SET\\x\\0101"\nB=a\\tb\\', { A: 'a\tb"c\\d$SET\\xA', B: 'a\\tb\\' }],
    ["A='it\\'s'\nB='C:\\new'\nC=it's\nD=a \"b\"", { A: "it's", B: 'C:\\new', C: "it's", D: 'a "b"' }],
    ['A=$SET\nB="${SET}"\nC=\'$SET\'\nD=$$SET', { A: 'yes', B: 'yes', C: '$SET', D: '$SET' }],
    ['A=p$1w $(date)\nB=${NONE:-x}\nC=$NONE', { A: 'p$1w $(date)', B: 'x', C: '' }],
    // The environment takes precedence over earlier lines.
    ['A=1\nB=${A}2\nSET=no\nC=$SET', { A: '1', B: '12', SET: 'no', C: 'yes' }],
    ['SET\nNONE\nEMPTY\nOTHER', { SET: 'yes', EMPTY: '', OTHER: 'more' }],
    [
      '1A=x\nA-B=x\nA.B=x\nA=1\nA=2\n__proto__=x',
      { '1A': 'x', 'A-B': 'x', 'A.B': 'x', A: '2', ['__proto__']: 'x' },
    ],
  ]
  for (const [text, expected] of cases) assert.equal(readDotEnv(text, VARIABLES), expected, text)
  assert.equal(readDotEnv('B=$A', {}, { A: '1' }), { A: '1', B: '1' })
})

test('an invalid .env file is rejected with the line and the reason', () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['A=1\n\nnot a pair', /^line 3 is not NAME=VALUE: "not a pair" may contain only letters/],
    ['A+B=1', /^line 1 is not NAME=VALUE: "A\+B"/],
    ['A=1\n=x', /^line 2 has no name before the value/],
    ['A="one\ntwo"\nB="1', /^line 3 has an unclosed "/],
    ["A='x\\'", /^line 1 has an unclosed '/],
    ['\nA=${SET', /^line 2 has \$\{SET without a closing brace/],
    ['A=${NONE:?give one}', /^line 1 needs the variable NONE: give one/],
  ]
  for (const [text, message] of cases)
    assert.throws(
      () => readDotEnv(text, VARIABLES),
      (thrown: Error) => message.test(thrown.message),
      text,
    )
})

test('values in an --env-file are literal, as in docker run', () => {
  const text = '# c\n #d\n\nA="$x" # y \n  B= x\nSET\nNONE\nC=\nD:E=1\nexport F=1'
  assert.equal(readEnvFile(text, VARIABLES), {
    A: '"$x" # y ',
    B: ' x',
    SET: 'yes',
    C: '',
    'D:E': '1',
    F: '1',
  })
  assert.throws(() => readEnvFile('A=1\nA B=1', {}), /line 2 is not NAME=VALUE: "A B" has a space/)
  assert.throws(() => readEnvFile('=1', {}), /line 1 is not NAME=VALUE: it has no name/)
})

test.run()
