/** The extraction of commands from pages, and the comparison of their output. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { matchesOutput, parseCommands } from '../../harness/docs/page-commands.ts'

const FENCE = '```'
const block = (language: string, ...lines: string[]): string => [FENCE + language, ...lines, FENCE].join('\n')

test('a command has its host, heading, line and output', () => {
  const page = ['## Join', block('yaml', '# a: b'), block('console', 'ash$   ls # all', 'a', '', '$ pwd')]
  assert.equal(parseCommands(page.join('\n')), [
    { host: 'ash', command: 'ls # all', output: ['a'], heading: 'Join', line: 6 },
    { host: null, command: 'pwd', output: [], heading: 'Join', line: 9 },
  ])
})

test('continuation lines and here-documents belong to their command', () => {
  const page = block('console', '$ ls \\', '  -l', "$ cat <<'END'", '$ text', 'END', 'out')
  assert.equal(
    parseCommands(page).map(({ command, output }) => [command, output]),
    [
      ['ls \\\n  -l', []],
      ["cat <<'END'\n$ text\nEND", ['out']],
    ],
  )
})

test('a block that could hide a command is rejected', () => {
  assert.throws(() => parseCommands(block('sh', 'ls')), /line 1: use a "console" block/)
  assert.throws(() => parseCommands(block('console', 'ls')), /line 2: .* must begin with a prompt/)
  assert.throws(() => parseCommands(block('console', '$ ls \\')), /line 2: the command is incomplete/)
})

test('output must match completely, except for spaces, ellipses and volatile values', () => {
  assert.ok(matchesOutput(['a  (b)'], '\na (b)\n'), 'spaces')
  assert.ok(matchesOutput(['…', 'id …', '…'], 'x\ny\nid 7\n'), 'ellipses')
  assert.ok(matchesOutput(['up 3s'], 'up 41s', [/\d+s/g]), 'a volatile value')
  assert.not.ok(matchesOutput(['a'], 'a\nwarning\n'), 'an additional line')
  assert.not.ok(matchesOutput(['a…'], 'a\nb\n'), 'an ellipsis within a line')
  assert.not.ok(matchesOutput(['b', 'a'], 'a\nb\n'), 'another order')
})

test.run()
