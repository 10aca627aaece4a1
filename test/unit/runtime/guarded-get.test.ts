/** Requests that a node makes for a tenant. Only this file's own server on loopback is ever dialled; other ranges go to the pure check. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { failureOf, messageOf } from '../../../node/diagnostics/errors.ts'
import { downloadAll } from '../../../node/runtime/downloads.ts'
import {
  type AddressGuard,
  denyLinkLocal,
  denyNodeLocal,
  guardBySpelling,
  guardedFetch,
  readText,
} from '../../../node/runtime/guarded-get.ts'

const folder = mkdtempSync(join(tmpdir(), 'tutti-guarded-'))
const seen: { readonly url: string; readonly authorization: string | undefined }[] = []
let server: Server
let port = 0

test.before(async () => {
  server = createServer(({ url = '', headers: { authorization } }, response) => {
    seen.push({ url, authorization })
    const location = new URL(url, 'http://host').searchParams.get('to')
    if (location === null) response.end('private')
    else response.writeHead(302, { location }).end()
  })
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  port = (server.address() as AddressInfo).port
})
test.before.each(() => void seen.splice(0))
test.after(() => {
  server.close()
  rmSync(folder, { recursive: true, force: true })
})

const OWN = [{ address: '127.0.0.1', family: 4 }]

const fetchText = (url: string, guard: AddressGuard, more = {}): Promise<string | null> =>
  guardedFetch(new URL(url), {
    guard,
    signal: AbortSignal.timeout(30_000),
    resolve: async () => OWN,
    ...more,
  })
    .then(response => readText(response, 100))
    .catch(messageOf)

test('the addresses of the node, of metadata services and of pods are denied, and others are not', () => {
  const guard = denyNodeLocal(['10.80.0.0/14'])
  const own = [
    '127.0.0.1',
    '127.9.9.9',
    '0.0.0.0',
    '::',
    '::1',
    '0:0:0:0:0:0:0:1',
    '::ffff:7f00:1',
    '::7f00:1',
  ]
  const local = ['169.254.169.254', '::ffff:169.254.0.1', 'fe80::1', 'FEBF::1']
  const metadata = ['fd00:ec2::254', '100.100.100.200', '168.63.129.16', '64:ff9b::a9fe:a9fe']
  for (const address of [...own, '::ffff:0.0.0.0', ...local, ...metadata, '10.81.0.7', '::ffff:10.81.0.7'])
    assert.ok(guard(address), `${address} is denied`)
  for (const address of ['192.0.2.7', '10.0.0.5', '::ffff:192.0.2.7', '2001:db8::1', 'fd12::1'])
    assert.is(guard(address), null, address)
  for (const address of local) assert.ok(denyLinkLocal(address), `${address} is denied to all`)
})

test("a tenant's download does not reach the node's loopback in any spelling", async () => {
  const hosts = [
    '127.0.0.1',
    'localhost',
    '127.1',
    '2130706433',
    '0x7f.0.0.1',
    '0177.0.0.1',
    '0',
    '[::ffff:127.0.0.1]',
  ]
  for (const host of hosts) {
    const downloads = [{ url: `http://${host}:${port}/file` }]
    const why = await downloadAll(folder, downloads, { clusterRanges: [] }).catch(
      thrown => failureOf(thrown).why,
    )
    assert.match(String(why), /loopback address, which needs the permission host-mounts/, host)
  }
  assert.equal(seen, [])
  await downloadAll(folder, [{ url: `http://127.0.0.1:${port}/?to=/file`, name: 'file' }])
  assert.is(readFileSync(join(folder, 'file'), 'utf8'), 'private', 'a download with the permission succeeds')
})

test('a name is resolved once, and the checked address is dialled', async () => {
  let lookups = 0
  const resolve = async () => {
    lookups += 1
    return OWN
  }
  assert.is(await fetchText(`http://files.invalid:${port}/`, denyLinkLocal, { resolve }), 'private')
  assert.is(lookups, 1)
  assert.match(String(await fetchText(`http://files.invalid:${port}/`, denyNodeLocal())), /loopback/)
})

test('each redirect is checked by the guard, and sends no credentials to another origin', async () => {
  const url = `http://a.invalid:${port}/?to=http://b.invalid:${port}/file`
  let checks = 0
  assert.is(await fetchText(url, () => (++checks === 1 ? null : 'denied')), 'denied')
  assert.is(seen.splice(0).length, 1)
  await fetchText(url, denyLinkLocal, { headers: { authorization: 'Basic x' } })
  assert.equal(
    seen.map(({ authorization }) => authorization),
    ['Basic x', undefined],
  )
  assert.is(await fetchText(`http://a.invalid:${port}/?to=file:///`, denyLinkLocal), 'it leads to file:')
})

test('a Prometheus server or registry is on loopback only if its URL says so', () => {
  const verdict = (url: string) => guardBySpelling(new URL(url))('127.0.0.1')
  assert.equal(['http://localhost:9090', 'http://127.1', 'http://[::1]'].map(verdict), [null, null, null])
  for (const url of ['http://registry.example', 'http://0.0.0.0', 'http://localhost.'])
    assert.ok(verdict(url), `${url} may not resolve to loopback`)
})

test.run()
