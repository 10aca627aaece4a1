import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseAddress, reasonOf } from '../../../cli/client/http.ts'
import { type Environment, readSettings } from '../../../cli/settings.ts'
import { defaultDataDirectory } from '../../../node/files/paths.ts'

const addressesOf = (
  environment: Environment,
  connect: string | null = null,
  isRoot = false,
): readonly string[] => readSettings(environment, { connect, context: null, isDebug: false }, isRoot).connect

test('--connect takes precedence over TUTTI_CONNECT, and that over the default', () => {
  const environment = { TUTTI_CONNECT: 'http://a:1', HOME: '/home/x' }
  assert.equal(addressesOf(environment, 'unix:/s'), ['unix:/s'])
  assert.equal(addressesOf(environment), ['http://a:1'])
  assert.equal(addressesOf({ TUTTI_CONNECT: 'unix:/a, http://b:2,' }), ['unix:/a', 'http://b:2'])
})

test('the default socket follows the data directory', () => {
  assert.equal(addressesOf({ HOME: '/home/x' }), [
    'unix:/home/x/.local/share/tutti/tutti.sock',
    'unix:/var/lib/tutti/tutti.sock',
  ])
  assert.equal(addressesOf({ HOME: '/home/x' }, null, true), ['unix:/var/lib/tutti/tutti.sock'])
  assert.equal(addressesOf({ HOME: '/home/x', TUTTI_DATA: '/d' }), ['unix:/d/tutti.sock'])
  assert.is(defaultDataDirectory({ HOME: '/home/x', XDG_DATA_HOME: '/xdg' }, false), '/xdg/tutti')
})

test('addresses are sockets or HOST:PORT over http or https', () => {
  assert.equal(parseAddress('unix:/a/b.sock'), { type: 'unix', path: '/a/b.sock' })
  assert.equal(parseAddress('unix:///a/b.sock'), { type: 'unix', path: '/a/b.sock' })
  assert.equal(parseAddress('/a/b.sock'), { type: 'unix', path: '/a/b.sock' })
  assert.equal(parseAddress('http://10.0.0.1:7700'), { type: 'http', host: '10.0.0.1', port: 7700 })
  assert.equal(parseAddress('https://node.example'), { type: 'https', host: 'node.example', port: 7700 })
  assert.equal(parseAddress('127.0.0.1:1234'), { type: 'http', host: '127.0.0.1', port: 1234 })
  assert.equal(parseAddress('http://[::1]:7700'), { type: 'http', host: '::1', port: 7700 })
  for (const wrong of ['', 'http://', 'ftp://x', 'a b', 'http://x/path'])
    assert.throws(() => parseAddress(wrong), undefined, wrong)
})

test('a connection reset hints at TLS only if the address uses plain HTTP', () => {
  const cut = Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' })
  assert.match(reasonOf(cut, 'http://127.0.0.1:7700'), /write https/)
  assert.match(reasonOf(cut, '127.0.0.1:7700'), /write https/)
  for (const address of ['unix:/run/tutti.sock', '/run/tutti.sock', 'https://ash:7700'])
    assert.is(reasonOf(cut, address), 'connection reset', address)
})

test.run()
