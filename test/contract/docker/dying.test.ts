/** An engine that dies or hangs in the middle of an answer: whoever waits for the rest hears of it. */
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

type Answer = (request: IncomingMessage, response: ServerResponse) => void
type Scene = {
  directory: string
  socket: string
  server: Server
  runtime: Runtime
  answer: Answer
  asked: string[]
}

const CONTAINER = { Id: 'id1', State: 'running', Labels: LABELS, Created: 1 }
const KEY = { ...OWNER, pod: 'p1', podName: 'web.1', container: 'main' }

/** Half of what it promised, and then the end of the connection. */
const cutOff: Answer = (_, response) => {
  response.writeHead(200, { 'content-type': 'application/json', 'content-length': '1000' })
  response.write('[{"Id":"id1",', () => response.destroy())
}
/** Half of it, and nothing more ever. */
const fallSilent: Answer = (_, response) => {
  response.writeHead(200, { 'content-type': 'application/json', 'content-length': '1000' })
  response.write('[{"Id":"id1",')
}
const sayAll =
  (body: unknown): Answer =>
  (_, response) =>
    void response.end(JSON.stringify(body))

const story = suite<Scene>('an engine that dies in the middle of an answer')

story.before.each(async context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-dying-'))
  context.socket = join(context.directory, 'engine.sock')
  context.asked = []
  context.server = createServer((request, response) => {
    context.asked.push(request.url ?? '')
    if (request.url?.endsWith('/_ping')) return void response.setHeader('api-version', '1.41').end('OK')
    context.answer(request, response)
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

story('every act fails at once, and works again when the engine is back', async context => {
  const { runtime } = context
  const acts = {
    capacity: () => runtime.capacity(),
    list: () => runtime.list(),
    stop: () => runtime.stop(KEY, 100),
    remove: () => runtime.remove(KEY),
    exec: () => runtime.exec(KEY, ['true'], { timeoutMs: 5_000 }),
  }
  context.answer = cutOff
  for (const [name, act] of Object.entries(acts)) {
    const failure = await failureFrom(act())
    assert.is(failure.code, 'E_RUNTIME_UNAVAILABLE', name)
  }
  context.answer = sayAll([CONTAINER])
  assert.is((await runtime.list())[0]?.runtimeId, 'id1')
})

story('a call whose answer stops half way ends at its deadline', async context => {
  context.answer = fallSilent
  const engine = await connectEngine(context.socket)
  const call = engine.call({ what: 'list containers', withinMs: 300 }, abortSignal =>
    engine.docker.listContainers({ abortSignal }),
  )
  const failure = await failureFrom(call)
  assert.match(failure.why ?? '', /no response within 300 ms/)
  engine.close()
})

story('a call that ignores its signal ends at its deadline, too', async ({ socket }) => {
  const engine = await connectEngine(socket)
  const failure = await failureFrom(engine.call({ what: 'wait', withinMs: 50 }, () => new Promise(() => {})))
  assert.match(failure.why ?? '', /no response within 50 ms/)
  engine.close()
})

story('a container that answers no command does not count as an engine that is away', async context => {
  context.answer = (request, response) => {
    if (request.url?.includes('/containers/json')) return sayAll([CONTAINER])(request, response)
    response.destroy()
  }
  assert.is((await failureFrom(context.runtime.exec(KEY, ['true'], { timeoutMs: 100 }))).code, 'E_TIMEOUT')
})

story('output that is followed ends with a failure when the engine dies', async context => {
  context.answer = (request, response) => {
    if (request.url?.includes('/containers/json')) return sayAll([CONTAINER])(request, response)
    response.writeHead(200).flushHeaders()
    setTimeout(() => response.destroy(), 20)
  }
  const follow = async (): Promise<void> => {
    const signal = new AbortController().signal
    for await (const _ of context.runtime.logs(KEY, { follow: true, tail: null, signal }));
  }
  assert.is((await failureFrom(follow())).code, 'E_RUNTIME_UNAVAILABLE')
})

story('calls name the version that the engine told', async context => {
  context.answer = sayAll([])
  await context.runtime.list()
  assert.ok(
    context.asked.some(url => url.startsWith('/v1.41/containers/json')),
    context.asked.join(),
  )
})

story.run()
