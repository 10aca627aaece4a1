import { createServer, type RequestListener, type Server } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createProber, type ProbeTarget } from '../../node/agent/prober/prober.ts'
import { issue } from '../../node/ca/cluster-ca.ts'
import { Failure } from '../../node/diagnostics/errors.ts'
import { generateCluster } from '../../node/membership/generate-cluster.ts'
import type { VolumeStore } from '../../node/runtime/pod-sandbox.ts'
import type { HealthCheck } from '../../scheduler/index.ts'

const test = suite<{ servers: Server[] }>('health checks over sockets')

test.before.each(context => {
  context.servers = []
})
test.after.each(async ({ servers }) => {
  for (const server of servers) {
    server.closeAllConnections()
    await new Promise(resolve => server.close(resolve))
  }
})

const serve = async (servers: Server[], listener: RequestListener): Promise<number> => {
  const server = createServer(listener)
  servers.push(server)
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  return (server.address() as AddressInfo).port
}

const target = (port: number, address = '127.0.0.1'): ProbeTarget => ({
  key: { cluster: 'c', node: 'n', pod: 'p', podName: 'web.1', container: 'main' },
  address,
  ports: { http: port },
})

const timing = { intervalMs: 1_000, timeoutMs: 30_000, startPeriodMs: 0, threshold: 3 }
const http = (path: string, port = 'http'): HealthCheck => ({ type: 'http', path, port, ...timing })
const tcp: HealthCheck = { type: 'tcp', port: 'http', ...timing }

const prober = createProber({
  async exec(_, command) {
    if (command[0] === 'hang') throw new Failure('E_TIMEOUT', 'The command did not end within 500 ms.')
    if (command[0] === 'away') throw new Failure('E_RUNTIME_UNAVAILABLE', 'The engine does not answer.')
    return { exitCode: command[0] === 'true' ? 0 : 2, output: 'all is lost\n' }
  },
})

test('only 2xx and 3xx pass an HTTP check', async ({ servers }) => {
  const port = await serve(servers, (request, response) => {
    response.statusCode = Number(request.url?.slice(1))
    response.end('body')
  })
  for (const [status, ok] of [
    [200, true],
    [204, true],
    [302, true],
    [399, true],
    [404, false],
    [500, false],
  ] as const)
    assert.is((await prober.probe(http(`/${status}`), target(port))).ok, ok, `status ${status}`)
  assert.match((await prober.probe(http('/500'), target(port))).text, /GET \/500 on port \d+: status 500/)
})

test('a redirect passes, and is never followed', async ({ servers }) => {
  let requestCount = 0
  const elsewhere = await serve(servers, (_, response) => {
    requestCount++
    response.end()
  })
  const port = await serve(servers, (_, response) => {
    response.writeHead(302, { location: `http://127.0.0.1:${elsewhere}/secret` })
    response.end()
  })
  assert.is((await prober.probe(http('/'), target(port))).ok, true)
  assert.is(requestCount, 0)
})

test('a path cannot direct the check to another host', async ({ servers }) => {
  let requestCount = 0
  const elsewhere = await serve(servers, (_, response) => {
    requestCount++
    response.end()
  })
  const seen: string[] = []
  const port = await serve(servers, (request, response) => {
    seen.push(request.url ?? '')
    response.end()
  })
  const paths = [
    `http://127.0.0.1:${elsewhere}/`,
    `//127.0.0.1:${elsewhere}/`,
    `@127.0.0.1:${elsewhere}/`,
    '/../../x',
  ]
  for (const path of paths) await prober.probe(http(path), target(port))
  assert.is(requestCount, 0)
  assert.is(seen.length, paths.length)
  assert.ok(seen.every(path => path.startsWith('/')))
})

test('a path with control characters is rejected before anything is sent', async ({ servers }) => {
  let requestCount = 0
  const port = await serve(servers, (_, response) => {
    requestCount++
    response.end()
  })
  assert.is((await prober.probe(http('/ HTTP/1.1\r\nHost: evil\r\n\r\nGET /'), target(port))).ok, false)
  assert.is(requestCount, 0)
})

test('a hostname as the target address is never resolved', async () => {
  const result = await prober.probe(tcp, target(80, 'localhost'))
  assert.equal(result, { ok: false, text: 'the container has no address yet' })
})

test('an endless body does not delay the check', async ({ servers }) => {
  const port = await serve(servers, (_, response) => {
    response.writeHead(200)
    const more = () => {
      if (!response.destroyed && response.write('x'.repeat(65_536))) setImmediate(more)
    }
    response.on('drain', more)
    more()
  })
  const beganMs = performance.now()
  const check = { ...http('/'), timeoutMs: 60_000 }
  assert.is((await prober.probe(check, target(port))).ok, true)
  assert.ok(performance.now() - beganMs < check.timeoutMs / 2, 'the check does not read until its timeout')
})

test('a stalled server times out, before or during the response', async ({ servers }) => {
  const port = await serve(servers, (request, response) => {
    if (request.url === '/half') response.writeHead(200).write('half')
  })
  for (const path of ['/none', '/half']) {
    const result = await prober.probe({ ...http(path), timeoutMs: 500 }, target(port))
    assert.is(result.ok, false)
    assert.match(result.text, /no response within 500 ms/)
  }
})

test('a closed port and an unknown port name are reported', async ({ servers }) => {
  const port = await serve(servers, (_, response) => void response.end())
  assert.is((await prober.probe(tcp, target(port))).ok, true)
  const server = servers.pop() as Server
  await new Promise(resolve => server.close(resolve))
  assert.match((await prober.probe(tcp, target(port))).text, /ECONNREFUSED/)
  assert.match((await prober.probe(http('/', 'admin'), target(port))).text, /no port named admin/)
})

test('an exec check passes on exit code 0, and a failure quotes the output', async () => {
  const exec = (command: string[]): HealthCheck => ({ type: 'exec', command, ...timing })
  assert.is((await prober.probe(exec(['true']), target(1))).ok, true)
  assert.equal(await prober.probe(exec(['false', 'x']), target(1)), {
    ok: false,
    text: 'false x: exit code 2 (all is lost)',
  })
  const late = await prober.probe(exec(['hang']), target(1))
  assert.match(late.text, /did not end within 500 ms/)
  assert.is(late.isSkipped, undefined)
  assert.is((await prober.probe(exec(['away']), target(1))).isSkipped, true)
})

test('behind a proxy, a TCP check passes only if the connection is not closed immediately', async ({
  servers,
}) => {
  const open = async (isListening: boolean): Promise<number> => {
    const proxy = createServer()
    servers.push(proxy)
    proxy.on('connection', socket => void (isListening || socket.end()))
    await new Promise<void>(resolve => proxy.listen(0, '127.0.0.1', resolve))
    return (proxy.address() as AddressInfo).port
  }
  const probe = async (isListening: boolean) =>
    prober.probe(tcp, { ...target(await open(isListening)), isProxied: true })
  assert.is((await probe(true)).ok, true)
  assert.match((await probe(false)).text, /is not listening/)
})

test('configured headers are sent, including Host', async ({ servers }) => {
  const port = await serve(servers, (request, response) => {
    response.statusCode =
      request.headers.host === 'shop.test' && request.headers['x-check'] === '1' ? 200 : 400
    response.end()
  })
  const check = { ...http('/'), headers: { Host: 'shop.test', 'X-Check': '1' } } as HealthCheck
  assert.is((await prober.probe(check, target(port))).ok, true)
  assert.is((await prober.probe(http('/'), target(port))).ok, false)
})

test('a TLS check accepts any certificate, because it connects to an IP address', async ({ servers }) => {
  const cluster = generateCluster(Date.now())
  const { key, cert } = issue(cluster, { name: 'elsewhere', hosts: ['shop.test'], nowMs: Date.now() })
  const server = createTlsServer({ key, cert }, (_, response) => void response.end())
  servers.push(server)
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const { port } = server.address() as AddressInfo
  assert.is((await prober.probe({ ...http('/'), tls: true } as HealthCheck, target(port))).ok, true)
  assert.is((await prober.probe(http('/'), target(port))).ok, false)
})

test('an HTTP hook succeeds on any response, and a command hook on exit code 0', async ({ servers }) => {
  const urls: (string | undefined)[] = []
  const port = await serve(servers, (request, response) => {
    urls.push(request.url)
    response.statusCode = 404
    response.end()
  })
  const options = { timeoutMs: timing.timeoutMs }
  assert.is((await prober.runHook({ port: 'http', path: '/drain' }, target(port), options)).ok, true)
  assert.equal(urls, ['/drain'])
  assert.is((await prober.runHook({ port: 'http', path: '/' }, target(port, 'nowhere'), options)).ok, false)
  assert.is((await prober.runHook({ command: ['true'] }, target(port), options)).ok, true)
  assert.is((await prober.runHook({ command: ['false'] }, target(port), options)).ok, false)
})

test('a failed probe is skipped only if a capture had paused its pod for most of the time', async () => {
  const probeWithPause = async (pauseMs: number) => {
    let totalMs = 5_000
    const exec = async () => {
      totalMs += pauseMs
      return { exitCode: 1, output: '' }
    }
    const volumes = { directories: { users: { pausedMs: () => totalMs } } } as unknown as VolumeStore
    return createProber({ exec, volumes }).probe({ type: 'exec', command: ['check'], ...timing }, target(1))
  }
  assert.is((await probeWithPause(3_600_000)).isSkipped, true)
  assert.is((await probeWithPause(0)).isSkipped, undefined)
})

test.run()
