import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TLSSocket } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { issue } from '../../../node/ca/cluster-ca.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { type DetectOptions, detectRuntime } from '../../../node/runtime/detect.ts'
import { failureFrom } from '../runtime-suite.ts'

const story = suite<{ directory: string; server: Server | null }>('runtime detection')

story.before.each(context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-detect-'))
  context.server = null
})
story.after.each(async ({ directory, server }) => {
  server?.closeAllConnections()
  if (server !== null) await new Promise(resolve => server.close(resolve))
  rmSync(directory, { recursive: true, force: true })
})

const options = (directory: string, over: Partial<DetectOptions>): DetectOptions => ({
  wanted: 'auto',
  wantsCommands: true,
  dockerSocket: null,
  environment: { HOME: directory },
  directory,
  clock: systemClock(),
  log: silentLog,
  ...over,
})

const serveEngine = (socket: string, ping: number): Promise<Server> =>
  new Promise(resolve => {
    const server = createServer((request, response) => {
      response.statusCode = request.url === '/_ping' ? ping : 200
      response.end(
        request.url === '/_ping'
          ? 'OK'
          : JSON.stringify({ NCPU: 3, MemTotal: 12_345, DockerRootDir: '/images' }),
      )
    })
    server.listen(socket, () => resolve(server))
  })

story('a responding engine is selected, and its capacity is used', async context => {
  const socket = join(context.directory, 'engine.sock')
  context.server = await serveEngine(socket, 200)
  const detected = await detectRuntime(options(context.directory, { dockerSocket: socket }))
  assert.is(detected.kind, 'docker')
  assert.equal(detected.capacity, { cpuMillis: 3_000, memoryBytes: 12_345 })
  assert.match(detected.description, /engine\.sock/)
  assert.is(detected.imageDirectory, '/images')
})

story('DOCKER_HOST selects the socket', async context => {
  const socket = join(context.directory, 'engine.sock')
  context.server = await serveEngine(socket, 200)
  const environment = { DOCKER_HOST: `unix://${socket}` }
  const detected = await detectRuntime(options(context.directory, { environment }))
  assert.is(detected.description, `docker at ${socket}`)
})

story('requiring docker without an engine fails with the socket path and a hint', async ({ directory }) => {
  const dockerSocket = join(directory, 'no.sock')
  const failure = await failureFrom(detectRuntime(options(directory, { wanted: 'docker', dockerSocket })))
  assert.is(failure.code, 'E_RUNTIME_UNAVAILABLE')
  assert.match(failure.message, /no\.sock/)
  assert.match(failure.why ?? '', /ENOENT/)
  assert.match(failure.hint ?? '', /--runtime process/)
})

story('a failing explicit socket does not fall back to the process runtime', async context => {
  const socket = join(context.directory, 'engine.sock')
  context.server = await serveEngine(socket, 500)
  const failure = await failureFrom(detectRuntime(options(context.directory, { dockerSocket: socket })))
  assert.match(failure.why ?? '', /status 500/)
})

story('the process runtime can be requested, and opens without an engine', async ({ directory }) => {
  const detected = await detectRuntime(options(directory, { wanted: 'process' }))
  assert.is(detected.kind, 'process')
  assert.ok(detected.capacity.cpuMillis >= 1_000)
  const runtime = await detected.open({ cluster: 'c', node: 'n' })
  assert.equal(await runtime.list(), [])
  await runtime.close()
})

story('a restarted node requires its previous engine, even if another one is available', async context => {
  const { directory } = context
  const [former, other] = [join(directory, 'former.sock'), join(directory, 'other.sock')]
  const environment = { DOCKER_HOST: `unix://${former}` }
  const first = await serveEngine(former, 200)
  await detectRuntime(options(directory, { environment }))
  first.closeAllConnections()
  await new Promise(resolve => first.close(resolve))
  context.server = await serveEngine(other, 200)
  const XDG_RUNTIME_DIR = directory
  renameSync(other, join(directory, 'docker.sock'))
  const again = options(directory, { wanted: 'docker', environment: { XDG_RUNTIME_DIR } })
  assert.match((await failureFrom(detectRuntime(again))).message, /former\.sock/)
})

story('an explicit socket overrides the DOCKER_* environment variables', async context => {
  const socket = join(context.directory, 'engine.sock')
  context.server = await serveEngine(socket, 200)
  const { DOCKER_HOST, DOCKER_CERT_PATH, DOCKER_TLS_VERIFY } = process.env
  Object.assign(process.env, { DOCKER_CERT_PATH: '/no/such/folder', DOCKER_TLS_VERIFY: '1' })
  try {
    for (const host of ['tcp://127.0.0.1:1', 'ssh://nobody@127.0.0.1', 'no address at all']) {
      process.env.DOCKER_HOST = host
      const detected = await detectRuntime(
        options(context.directory, { dockerSocket: socket, environment: process.env }),
      )
      assert.is(detected.capacity.cpuMillis, 3_000, host)
    }
  } finally {
    const former = { DOCKER_HOST, DOCKER_CERT_PATH, DOCKER_TLS_VERIFY }
    for (const [name, value] of Object.entries(former)) {
      if (value === undefined) delete process.env[name]
      else process.env[name] = value
    }
  }
})

story('a TCP engine is called with the client certificate in DOCKER_CERT_PATH', async context => {
  const hosts = ['127.0.0.1']
  const cluster = generateCluster(Date.now())
  const { key, cert } = issue(cluster, { name: 'engine', hosts, nowMs: Date.now() })
  const ca = cert.slice(cert.lastIndexOf('-----BEGIN'))
  for (const [file, text] of Object.entries({ 'ca.pem': ca, 'cert.pem': cert, 'key.pem': key }))
    writeFileSync(join(context.directory, file), text)
  const clientNames = new Set<string>()
  const server = createSecureServer({
    key,
    cert,
    ca,
    requestCert: true,
    rejectUnauthorized: false,
  })
  server.on('request', (request, response) => {
    clientNames.add(String((request.socket as TLSSocket).getPeerCertificate().subject?.CN))
    response.end(JSON.stringify({ NCPU: 5, MemTotal: 1 }))
  })
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  context.server = server
  const { port } = server.address() as AddressInfo
  const environment = { DOCKER_TLS_VERIFY: '1', DOCKER_CERT_PATH: context.directory }
  const dockerSocket = `tcp://127.0.0.1:${port}`
  const detected = await detectRuntime(options(context.directory, { dockerSocket, environment }))
  assert.is(detected.capacity.cpuMillis, 5_000)
  assert.equal([...clientNames], ['engine'])
})

story.run()
