import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { digestFromRegistry } from '../../../node/runtime/images/registry.ts'

test("a bearer token is fetched from the realm in the registry's challenge", async () => {
  const seen: string[] = []
  const server = createServer((request, response) => {
    const { method, url = '', headers } = request
    seen.push(`${method} ${url} ${headers.authorization ?? '-'}`)
    if (url.startsWith('/token')) return void response.end(JSON.stringify({ token: 'abc' }))
    const { port } = server.address() as AddressInfo
    if (headers.authorization === 'Bearer abc')
      return void response.setHeader('docker-content-digest', 'sha256:1').end()
    const challenge = `Bearer realm="http://127.0.0.1:${port}/token",service="here",scope="repository:a/b:pull"`
    response.writeHead(401, { 'www-authenticate': challenge }).end()
  })
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  try {
    const host = `127.0.0.1:${(server.address() as AddressInfo).port}`
    const auth = { serveraddress: host, username: 'ann', password: 'x' }
    assert.is(await digestFromRegistry(`${host}/a/b`, auth, new AbortController().signal), 'sha256:1')
    assert.equal(seen, [
      'HEAD /v2/a/b/manifests/latest -',
      'GET /token?service=here&scope=repository%3Aa%2Fb%3Apull Basic YW5uOng=',
      'HEAD /v2/a/b/manifests/latest Bearer abc',
    ])
  } finally {
    server.closeAllConnections()
    server.close()
  }
})

test.run()
