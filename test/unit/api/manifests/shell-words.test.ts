import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { findShellSyntax, splitWords } from '../../../../node/api/manifests/shell-words.ts'

const wordsOf = (text: string): readonly string[] | string => {
  const split = splitWords(text)
  return split.ok ? split.words : split.message
}

test('a command line is split as by a shell', () => {
  const cases: readonly (readonly [string, readonly string[]])[] = [
    ['', []],
    ['  ', []],
    ['a b  c', ['a', 'b', 'c']],
    [`a 'b c' "d e"`, ['a', 'b c', 'd e']],
    [`''`, ['']],
    [`a""b`, ['ab']],
    ['a\\ b', ['a b']],
    [`"a\\"b"`, ['a"b']],
    [`"a\\nb"`, ['a\\nb']],
    [`'a\\b'`, ['a\\b']],
    ['a\tb\nc', ['a', 'b', 'c']],
    ['a \\\n  --b 1 \\\n  --c', ['a', '--b', '1', '--c']],
    ['"a\\\nb" \'a\\\nb\'', ['ab', 'a\\\nb']],
    ['$HOME `x`', ['$HOME', '`x`']],
  ]
  for (const [text, words] of cases) assert.equal(wordsOf(text), words, text)
})

test('unclosed quotes and a trailing backslash are rejected', () => {
  assert.is(wordsOf(`a 'b`), "has an unclosed '")
  assert.is(wordsOf('a "b'), 'has an unclosed "')
  assert.is(wordsOf('a\\'), 'ends with a lone backslash')
})

test('shell syntax is detected outside of quotes', () => {
  const cases: readonly (readonly [string, string | null])[] = [
    ['a && b', '&&'],
    ['a || exit 1', '||'],
    ['a | b', '|'],
    ['cd /app; ./server', '/app;'],
    ['server > /log', '>'],
    ['server 2>&1', '2>&1'],
    ['server >/dev/null', '>/dev/null'],
    ['server &', '&'],
    ['server --port $PORT', '$PORT'],
    [`server --port=\${PORT_ADMIN}`, `\${PORT_ADMIN}`],
    ['server $(date)', '$('],
    [`sh -c "a && b $PORT"`, null],
    [`sh -c 'a; b' && c`, '&&'],
    ['a \\&\\& b', null],
    ['curl http://x/?a=1&b=2', null],
    ['pip install a>=1 >=2', null],
    ['find . -exec rm {} ;', null],
    ['find . -exec rm {} ; -print', null],
    ['find . -exec rm {} ; && b', '&&'],
    ['a ; b', ';'],
    [`java -jar shop.jar --server.port=\${PORT}`, null],
    [`--server.port=\${PORT}`, null],
    [`/opt/java/bin/java -Dport=\${PORT} -jar shop.jar > log`, '>'],
    ['java -jar shop.jar --server.port=$PORT', '$PORT'],
    ['grep ^a$ -- $file', null],
  ]
  for (const [text, word] of cases) assert.is(findShellSyntax(text), word, text)
})

test('any quoted arguments round-trip', () => {
  fc.assert(
    fc.property(fc.array(fc.string()), words => {
      const line = words.map(word => `'${word.replaceAll("'", `'\\''`)}'`).join(' ')
      assert.equal(wordsOf(line), words)
    }),
  )
})

test.run()
