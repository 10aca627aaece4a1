/**
 * Cleanup of containers that were created but never started. The engine's listing may be stale by the time it is read.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { createDockerRuntime } from '../../../node/runtime/docker/docker.ts'
import type { Runtime } from '../../../node/runtime/runtime.ts'
import { LABELS, OWNER } from '../../harness/engine-labels.ts'

/** A mock engine that always lists the container as `created`. The test decides whether it has started since. */
const serve = (socket: string, engine: { isRunning: boolean; isThere: boolean }): Promise<Server> =>
  new Promise(resolve => {
    const server = createServer((request, response) => {
      const url = new URL(request.url ?? '/', 'http://engine')
      const respond = (status: number, body: unknown) => {
        response.writeHead(status, { 'content-type': 'application/json' })
        response.end(JSON.stringify(body))
      }
      if (url.pathname.endsWith('/containers/json'))
        return respond(
          200,
          engine.isThere ? [{ Id: 'id1', State: 'created', Labels: LABELS, Created: 1 }] : [],
        )
      if (request.method !== 'DELETE') return respond(404, { message: 'no such thing' })
      const isForced = ['1', 'true'].includes(url.searchParams.get('force') ?? '')
      if (engine.isRunning && !isForced) return respond(409, { message: 'it is running: stop it first' })
      engine.isThere = false
      response.writeHead(204).end()
    })
    server.listen(socket, () => resolve(server))
  })

const story = suite<{ directory: string; server: Server; runtime: Runtime }>(
  'containers that are created but not started',
)

story.after.each(async ({ directory, server, runtime }) => {
  await runtime.close()
  server.closeAllConnections()
  server.close()
  rmSync(directory, { recursive: true, force: true })
})

const open = async (
  context: { directory: string; server: Server; runtime: Runtime },
  engine: { isRunning: boolean; isThere: boolean },
): Promise<void> => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-half-'))
  const socket = join(context.directory, 'engine.sock')
  context.server = await serve(socket, engine)
  context.runtime = await createDockerRuntime({ owner: OWNER, socket, clock: systemClock() })
}

story('a container that was never started is removed and not listed', async context => {
  const engine = { isRunning: false, isThere: true }
  await open(context, engine)
  assert.equal(await context.runtime.list(), [])
  assert.not.ok(engine.isThere)
})

story('a container that started after the listing is not removed', async context => {
  const engine = { isRunning: true, isThere: true }
  await open(context, engine)
  await context.runtime.list()
  assert.ok(engine.isThere)
})

story.run()
