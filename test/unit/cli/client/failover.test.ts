/** The client's choice among the addresses of a context, and its advice when none responds. */
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer, type RequestListener, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { adviseUnreachable, send } from '../../../../cli/client/http.ts'
import { generateCluster } from '../../../../node/membership/generate-cluster.ts'
import { createToken } from '../../../../node/membership/token.ts'
import { tutti } from '../../../harness/fake-terminal.ts'

const directory = mkdtempSync(join(tmpdir(), 'tutti-failover-'))
const servers: Server[] = []
test.after(() => {
  for (const server of servers) server.close()
  rmSync(directory, { recursive: true, force: true })
})

const listen = async (listener: RequestListener): Promise<string> => {
  const server = createServer(listener).listen(0, '127.0.0.1')
  servers.push(server)
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

const whoami: RequestListener = (_request, response) =>
  response.end(JSON.stringify({ items: [{ cluster: 'prod', role: 'admin', namespace: null }] }))

test('a command waits for a dead node only once', async () => {
  let attempts = 0
  const dead = await listen(request => {
    attempts++
    request.socket.destroy()
  })
  const target = { addresses: [dead, await listen(whoami)], token: null }
  for (const path of ['/a', '/b'])
    (await send(target, { method: 'GET', path, signal: new AbortController().signal })).resume()
  assert.is(attempts, 1)
})

test('login stores several addresses, but only if all of them respond', async () => {
  const environment = {
    XDG_CONFIG_HOME: directory,
    TUTTI_TOKEN: createToken(generateCluster(0).publicKey).text,
  }
  const login = (addresses: readonly string[]) =>
    tutti(join(directory, 'no.sock'), ['login', ...addresses], { environment })
  const alive = [await listen(whoami), await listen(whoami)]
  const { code, err } = await login(alive)
  assert.is(code, 0, err)
  assert.is((await login([...alive, await listen(request => request.socket.destroy())])).code, 6)
  const { contexts } = JSON.parse(readFileSync(join(directory, 'tutti/contexts.json'), 'utf8'))
  assert.equal(contexts[0].addresses, alive)
})

test('without a node, the advice is sudo on a server, login on a laptop, and the firewall after a login', () => {
  const local = { addresses: ['unix:/var/lib/tutti/tutti.sock'], token: null }
  assert.match(adviseUnreachable(local, true), 'sudo')
  assert.match(adviseUnreachable(local, false), 'tutti login')
  assert.match(adviseUnreachable({ addresses: ['https://ash:7700'], token: null }, false), 'firewall')
})

test.run()
