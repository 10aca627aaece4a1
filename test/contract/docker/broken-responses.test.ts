/** When an engine dies or hangs in the middle of a response, the caller gets an error instead of waiting forever. */
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { createDockerRuntime } from '../../../node/runtime/docker/docker.ts'
import { connectEngine } from '../../../node/runtime/engine/client.ts'
import type { Runtime } from '../../../node/runtime/runtime.ts'
import { LABELS, OWNER } from '../../harness/engine-labels.ts'
import { failureFrom } from '../runtime-suite.ts'

type Handler = (request: IncomingMessage, response: ServerResponse) => void
type Scene = {
  directory: string
  socket: string
  server: Server
  runtime: Runtime
  handle: Handler
  urls: string[]
}

const CONTAINER = { Id: 'id1', State: 'running', Labels: LABELS, Created: 1 }
const KEY = { ...OWNER, pod: 'p1', podName: 'web.1', container: 'main' }

/** Sends part of the announced body, then closes the connection. */
const cutOff: Handler = (_, response) => {
  response.writeHead(200, { 'content-type': 'application/json', 'content-length': '1000' })
  response.write('[{"Id":"id1",', () => response.destroy())
}
/** Sends part of the announced body, then hangs. */
const stall: Handler = (_, response) => {
  response.writeHead(200, { 'content-type': 'application/json', 'content-length': '1000' })
  response.write('[{"Id":"id1",')
}
const respondWith =
  (body: unknown): Handler =>
  (_, response) =>
    void response.end(JSON.stringify(body))

const story = suite<Scene>('an engine that dies in the middle of a response')

story.before.each(async context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-dying-'))
  context.socket = join(context.directory, 'engine.sock')
  context.urls = []
  context.server = createServer((request, response) => {
    context.urls.push(request.url ?? '')
    if (request.url?.endsWith('/_ping')) return void response.setHeader('api-version', '1.41').end('OK')
    context.handle(request, response)
  })
  await new Promise<void>(resolve => context.server.listen(context.socket, resolve))
  context.runtime = await createDockerRuntime({ owner: OWNER, socket: context.socket, clock: systemClock() })
})

story.after.each(async ({ directory, server, runtime }) => {
  await runtime.close()
  server.closeAllConnections()
  server.close()
  rmSync(directory, { recursive: true, force: true })
})

story(
  'every operation fails immediately, and listing works again once the engine recovers',
  async context => {
    const { runtime } = context
    const operations = {
      capacity: () => runtime.capacity(),
      list: () => runtime.list(),
      stop: () => runtime.stop(KEY, 100),
      remove: () => runtime.remove(KEY),
      exec: () => runtime.exec(KEY, ['true'], { timeoutMs: 5_000 }),
    }
    context.handle = cutOff
    for (const [name, operation] of Object.entries(operations)) {
      const failure = await failureFrom(operation())
      assert.is(failure.code, 'E_RUNTIME_UNAVAILABLE', name)
    }
    context.handle = respondWith([CONTAINER])
    assert.is((await runtime.list())[0]?.runtimeId, 'id1')
  },
)

story('a call whose response stalls times out at its deadline', async context => {
  context.handle = stall
  const engine = await connectEngine(context.socket)
  const call = engine.call({ what: 'list containers', withinMs: 300 }, abortSignal =>
    engine.docker.listContainers({ abortSignal }),
  )
  const failure = await failureFrom(call)
  assert.match(failure.why ?? '', /no response within 300 ms/)
  engine.close()
})

story('a call that ignores its abort signal also times out at its deadline', async ({ socket }) => {
  const engine = await connectEngine(socket)
  const failure = await failureFrom(engine.call({ what: 'wait', withinMs: 50 }, () => new Promise(() => {})))
  assert.match(failure.why ?? '', /no response within 50 ms/)
  engine.close()
})

story('an exec that gets no response is a timeout, not an unavailable engine', async context => {
  context.handle = (request, response) => {
    if (request.url?.includes('/containers/json')) return respondWith([CONTAINER])(request, response)
    response.destroy()
  }
  assert.is((await failureFrom(context.runtime.exec(KEY, ['true'], { timeoutMs: 100 }))).code, 'E_TIMEOUT')
})

story('following logs fails when the engine dies', async context => {
  context.handle = (request, response) => {
    if (request.url?.includes('/containers/json')) return respondWith([CONTAINER])(request, response)
    response.writeHead(200).flushHeaders()
    setTimeout(() => response.destroy(), 20)
  }
  const follow = async (): Promise<void> => {
    const signal = new AbortController().signal
    for await (const _ of context.runtime.logs(KEY, { follow: true, tail: null, signal }));
  }
  assert.is((await failureFrom(follow())).code, 'E_RUNTIME_UNAVAILABLE')
})

story('requests use the API version that the engine reported', async context => {
  context.handle = respondWith([])
  await context.runtime.list()
  assert.ok(
    context.urls.some(url => url.startsWith('/v1.41/containers/json')),
    context.urls.join(),
  )
})

story.run()
