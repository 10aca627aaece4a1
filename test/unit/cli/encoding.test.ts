import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { textOf } from '../../../cli/yaml/encoding.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'

const TEXT = 'name: web\nowner: Zoë – 東京\n'

const bigEndian = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16()

test('UTF-8 and UTF-16 are decoded, with or without a BOM, and with any line endings', () => {
  const windows = TEXT.replaceAll('\n', '\r\n')
  for (const [kind, bytes] of Object.entries({
    'UTF-8': Buffer.from(TEXT),
    'UTF-8 with a mark': Buffer.from(`\ufeff${windows}`),
    'UTF-16 LE with a mark': Buffer.from(`\ufeff${windows}`, 'utf16le'),
    'UTF-16 BE with a mark': bigEndian(`\ufeff${TEXT}`),
    'UTF-16 LE': Buffer.from(TEXT, 'utf16le'),
    'UTF-16 BE': bigEndian(TEXT),
    'old Mac line ends': Buffer.from(TEXT.replaceAll('\n', '\r')),
  }))
    assert.is(textOf(bytes, 'web.yaml'), TEXT, kind)
  assert.is(textOf(Buffer.alloc(0), 'web.yaml'), '')
})

test('another encoding is rejected with the first invalid line and a conversion command', () => {
  const bytes = Buffer.from('name: web\r\n# Grüße\r\n# Zoë\r\n', 'latin1')
  try {
    textOf(bytes, 'web.yaml')
    assert.unreachable('it was read')
  } catch (thrown) {
    assert.instance(thrown, Failure)
    const { message, hint } = thrown as Failure
    assert.match(message, /web\.yaml:2 {2}is not UTF-8: # Grüße/)
    assert.match(hint ?? '', /iconv -f WINDOWS-1252 -t UTF-8 web\.yaml/)
  }
})

test.run()
