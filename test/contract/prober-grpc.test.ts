/** gRPC health checks, against the server of the official library. */
import { createServer, type Http2Server } from 'node:http2'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createProber } from '../../node/agent/prober/prober.ts'
import type { HealthCheck } from '../../scheduler/index.ts'

type Respond = (failure: { readonly code: number } | null, message?: Buffer) => void

type GrpcServer = {
  addService(
    methods: Readonly<Record<string, object>>,
    handlers: Readonly<Record<string, (call: { readonly request: Buffer }, respond: Respond) => void>>,
  ): void
  bindAsync(address: string, credentials: unknown, done: (failure: Error | null, port: number) => void): void
  forceShutdown(): void
}

type Grpc = {
  readonly Server: new () => GrpcServer
  readonly ServerCredentials: { createInsecure(): unknown }
}

/** The library is a dependency of dockerode, which uses it for BuildKit. */
const grpc = createRequire(import.meta.resolve('dockerode'))('@grpc/grpc-js') as Grpc

const NOT_FOUND = 5
const asIs = (bytes: Buffer): Buffer => bytes
const METHOD = {
  requestStream: false,
  responseStream: false,
  requestDeserialize: asIs,
  responseSerialize: asIs,
}

const test = suite<{ close: (() => void)[] }>('gRPC health checks')

test.before.each(context => {
  context.close = []
})
test.after.each(({ close }) => {
  for (const end of close) end()
})

/** Starts a health.proto server with a status for each service name, and returns its port. */
const serve = async (
  close: (() => void)[],
  statuses: Readonly<Record<string, number>>,
  path = '/grpc.health.v1.Health/Check',
): Promise<number> => {
  const server = new grpc.Server()
  close.push(() => server.forceShutdown())
  server.addService(
    { Check: { ...METHOD, path } },
    {
      Check({ request }, respond) {
        // The request is the tag of field 1, the length, then the name. The length takes two bytes for names of 128
        // bytes or more.
        const name = request.subarray(request.length > 130 ? 3 : 2).toString()
        const status = statuses[name]
        if (status === undefined) respond({ code: NOT_FOUND })
        else respond(null, status === 0 ? Buffer.alloc(0) : Buffer.from([0x08, status]))
      },
    },
  )
  return new Promise((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(), (failure, port) =>
      failure === null ? resolve(port) : reject(failure),
    ),
  )
}

const prober = createProber({ exec: async () => ({ exitCode: 0, output: '' }) })

const probe = (port: number, service = '', timeoutMs = 30_000) => {
  const check: HealthCheck = {
    type: 'grpc',
    port: 'rpc',
    service,
    intervalMs: 1_000,
    timeoutMs,
    startPeriodMs: 0,
    threshold: 3,
  }
  const key = { cluster: 'c', node: 'n', pod: 'p', podName: 'web.1', container: 'main' }
  return prober.probe(check, { key, address: '127.0.0.1', ports: { rpc: port } })
}

test('only SERVING passes, for the whole server or for one service', async ({ close }) => {
  const longName = `shop.${'x'.repeat(200)}`
  const port = await serve(close, { '': 1, 'shop.Orders': 2, 'shop.New': 0, [longName]: 1 })
  assert.equal(await probe(port), { ok: true, text: `gRPC health on port ${port}: SERVING` })
  assert.equal(await probe(port, 'shop.Orders'), {
    ok: false,
    text: `gRPC health of shop.Orders on port ${port}: NOT_SERVING`,
  })
  assert.match((await probe(port, 'shop.New')).text, /UNKNOWN$/)
  assert.is((await probe(port, longName)).ok, true)
  assert.match((await probe(port, 'shop.Nothing')).text, /gRPC code 5$/)
})

test('a server without a health service gets its own error message', async ({ close }) => {
  const port = await serve(close, {}, '/shop.Orders/Check')
  assert.match((await probe(port)).text, /the server has no gRPC health service$/)
})

test('a timeout, another protocol and a closed port all fail the check', async ({ close }) => {
  const unresponsive: Http2Server = createServer()
  unresponsive.on('stream', () => {})
  await new Promise<void>(resolve => unresponsive.listen(0, '127.0.0.1', resolve))
  const { port } = unresponsive.address() as AddressInfo
  assert.match((await probe(port, '', 300)).text, /no response within 300 ms$/)
  unresponsive.close()
  assert.match((await probe(port)).text, /ECONNREFUSED/)
  const other = createServer((_, response) => response.end('hello'))
  close.push(() => other.close())
  await new Promise<void>(resolve => other.listen(0, '127.0.0.1', resolve))
  const { ok, text } = await probe((other.address() as AddressInfo).port)
  assert.is(ok, false)
  assert.match(text, /gRPC code missing$/)
})

test.run()
