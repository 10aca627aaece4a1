/** The runtime replays the engine events that it missed while it was disconnected or not running. */
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Server, type ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { createDockerRuntime } from '../../../node/runtime/docker/docker.ts'
import type { Runtime, RuntimeEvent } from '../../../node/runtime/runtime.ts'
import { LABELS, OWNER } from '../../harness/engine-labels.ts'
import { until } from '../runtime-suite.ts'

type Event = { readonly id: string; readonly action: string; readonly atMs: number }
type Scene = {
  directory: string
  server: Server
  runtime: Runtime
  received: RuntimeEvent[]
  past: Event[]
  streams: ServerResponse[]
  /** When the container exited. */
  endedMs: number
}

const lineOf = ({ id, action, atMs }: Event): string => {
  const Attributes = { ...LABELS, exitCode: '137' }
  return `${JSON.stringify({ Action: action, Actor: { ID: id, Attributes }, timeNano: atMs * 1_000_000 })}\n`
}

/**
 * Implements `GET /events` as documented: replays the events after `since`, then streams new ones unless `until` is
 * set.
 */
const serveEvents = ({ past, streams }: Scene, { searchParams }: URL, response: ServerResponse): void => {
  const sinceMs = Number(searchParams.get('since') ?? Number.POSITIVE_INFINITY) * 1_000
  const actions = JSON.parse(searchParams.get('filters') ?? '{}').event as string[]
  response.writeHead(200).flushHeaders()
  for (const event of past)
    if (event.atMs >= sinceMs && actions.includes(event.action)) response.write(lineOf(event))
  if (searchParams.has('until')) response.end()
  else streams.push(response)
}

const story = suite<Scene>('missed engine events')

story.before.each(async context => {
  Object.assign(context, { received: [], past: [], streams: [], endedMs: Date.now() + 60_000 })
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-events-'))
  const socket = join(context.directory, 'engine.sock')
  context.server = createServer((request, response) => {
    const url = new URL(request.url ?? '/', 'http://engine')
    if (url.pathname.endsWith('/events')) return serveEvents(context, url, response)
    const [, Id] = /containers\/(\w+)\/json$/.exec(url.pathname) ?? []
    const [StartedAt, FinishedAt] = [context.endedMs - 5_000, context.endedMs].map(ms =>
      new Date(ms).toISOString(),
    )
    const State = { Running: false, ExitCode: 137, OOMKilled: false, StartedAt, FinishedAt }
    const inspected = { Id, State, HostConfig: { Memory: 8_388_608 }, Config: { Labels: LABELS } }
    const listed = [{ Id: 'id1', State: 'exited', Labels: LABELS, Created: 1 }]
    response.end(JSON.stringify(url.pathname.endsWith('/containers/json') ? listed : inspected))
  })
  await new Promise<void>(resolve => context.server.listen(socket, resolve))
  context.runtime = await createDockerRuntime({ owner: OWNER, socket, clock: systemClock() })
  context.runtime.subscribe(event => context.received.push(event))
})

story.after.each(async ({ directory, server, runtime }) => {
  await runtime.close()
  server.closeAllConnections()
  server.close()
  rmSync(directory, { recursive: true, force: true })
})

story('exits during a broken event stream are reported exactly once', async context => {
  const { received, past, streams } = context
  const first = await until('the first stream', () => streams[0])
  past.push({ id: 'id1', action: 'die', atMs: Date.now() + 1 })
  first.write(lineOf(past[0] as Event))
  await until('the first exit', () => received.some(event => event.type === 'exited'))
  past.push({ id: 'id2', action: 'die', atMs: Date.now() + 2 })
  first.destroy()
  const exitedIds = () => received.flatMap(event => (event.type === 'exited' ? [event.runtimeId] : []))
  await until('the second exit', () => exitedIds().includes('id2'))
  assert.equal(exitedIds(), ['id1', 'id2'])
})

story('an OOM kill from before the node started is reported as out of memory', async context => {
  context.endedMs = Date.now() - 60_000
  context.past.push({ id: 'id1', action: 'oom', atMs: context.endedMs })
  assert.is((await context.runtime.list())[0]?.outOfMemory, true)
})

story.run()
