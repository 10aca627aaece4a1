/** The browser versions of Node.js functions return the same as the originals, so that both read a file alike. */
import { isUtf8 } from 'node:buffer'
import { posix } from 'node:path'
import { domainToASCII } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { decodeBase64, encodeBase64 } from '../../../../cli/compose/base64.ts'
import * as browser from '../../../../cli/dashboard/apply/node-modules.ts'

const PATHS = ['/', '/a', '/a/b/', '/a/b/c.yaml', '/a/../b', '/ab//c', '/../a']

test('paths are resolved as on POSIX', () => {
  for (const from of PATHS) {
    for (const to of [...PATHS, '.', './x', '../x', 'x/../../y', '']) {
      assert.is(browser.resolve(from, to), posix.resolve(from, to), `resolve ${from} ${to}`)
      assert.is(
        browser.relative(from, to),
        posix.relative(from, posix.resolve('/', to)),
        `relative ${from} ${to}`,
      )
    }
    const path = posix.resolve(from)
    assert.equal([browser.dirname(path), browser.basename(path)], [posix.dirname(path), posix.basename(path)])
  }
})

test('hostnames, UTF-8 and base64 are handled as in Node.js', () => {
  for (const host of ['Example.COM', 'bücher.example', 'a@b.example', 'a%b', 'xn--a', '192.0.2.1'])
    assert.is(browser.domainToASCII(host), domainToASCII(host), host)
  for (const bytes of [Buffer.from('grüß'), Buffer.from('grüß', 'latin1')])
    assert.is(browser.isUtf8(bytes), isUtf8(bytes))
  const text = 'grüß 🎻\n'
  assert.is(encodeBase64(text), Buffer.from(text).toString('base64'))
  assert.is(decodeBase64(encodeBase64(text)), text)
})

test.run()
