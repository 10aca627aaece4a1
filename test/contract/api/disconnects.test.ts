/**
 * A client that disconnects during a request releases everything that was opened for the request, and affects nothing
 * else. Covers every route in the routing tables. Set `SEED=7` in the environment to try other timings.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import {
  CLOSE_MODES,
  type CloseMode,
  disconnect,
  MOMENTS,
  type Moment,
} from '../../harness/api/disconnects/client.ts'
import { buildLeakFixture, type LeakFixture } from '../../harness/api/disconnects/fixture.ts'
import { requestFor, UPGRADE_HEADERS } from '../../harness/api/disconnects/requests.ts'
import type { TrackedRoute } from '../../harness/api/disconnects/routes.ts'
import { prng } from '../../harness/prng.ts'

const CONCURRENCY = 32
const LINGER_MS_MAX = 3
/** A node detects a disconnected idle client within a second. */
const RELEASED_WITHIN_MS = 15_000
/** Long enough for a busy machine. */
const HIJACK_WITHIN_MS = 10_000

/** Path suffixes of the routes that hijack the connection. */
const HIJACKING_ROUTES = [
  '/exec/:target',
  '/containers/:name/attach',
  '/exec/:id/start',
  '/pods/:name/attach',
  '/portforward',
]

const random = prng(Number(process.env.SEED ?? 1))
const thrown: unknown[] = []
const recordError = (error: unknown): void => void thrown.push(error)
let fixture: LeakFixture

test.before(async () => {
  process.on('uncaughtException', recordError).on('unhandledRejection', recordError)
  fixture = await buildLeakFixture(random)
})

test.after(async () => {
  await closeAll()
  process.off('uncaughtException', recordError).off('unhandledRejection', recordError)
})

type Disconnection = {
  readonly route: TrackedRoute
  readonly form: (typeof UPGRADE_HEADERS)[number]
  readonly moment: Moment
  readonly way: CloseMode
}

const runDisconnection = async (
  { route, form, moment, way }: Disconnection,
  replyWithinMs?: number,
): Promise<void> => {
  const { cluster, headers } = fixture
  await fixture.populate()
  const request = await requestFor(cluster, route, { form, dice: random })
  const endpoint = way === 'reset' ? cluster.remote : cluster.local
  await disconnect(
    endpoint,
    { ...request, headers: { ...request.headers, ...headers } },
    { moment, way, restMs: random.between(0, LINGER_MS_MAX), replyWithinMs },
  )
}

const runDisconnections = async (disconnections: readonly Disconnection[]): Promise<void> => {
  const waiting = disconnections.values()
  await Promise.all(
    Array.from({ length: CONCURRENCY }, async () => {
      for (const disconnection of waiting) await runDisconnection(disconnection)
    }),
  )
}

const untilAllReleased = async (): Promise<void> => {
  // Clients disconnect faster than a busy node accepts them. The node accepts in order, so these responses prove that
  // it has seen every client.
  const { cluster, headers } = fixture
  for (const endpoint of [cluster.local, cluster.remote])
    await ask(endpoint, '/tutti/v1/version', { headers })
  const startedMs = performance.now()
  while (Object.keys(fixture.open()).length > 0) {
    if (performance.now() - startedMs > RELEASED_WITHIN_MS)
      assert.unreachable(`leaked by disconnected clients: ${JSON.stringify(fixture.open())}`)
    await new Promise(done => setTimeout(done, 20))
  }
  assert.is((await ask(fixture.cluster.local, '/tutti/v1/version')).status, 200, 'the node keeps running')
  assert.equal(thrown, [], 'no uncaught exception or unhandled rejection occurs')
}

test('a client that disconnects from any route at any moment leaks nothing', async () => {
  const disconnections = fixture.routes.flatMap(route =>
    [UPGRADE_HEADERS[0]!, random.pick(UPGRADE_HEADERS)].map(form => ({
      route,
      form,
      moment: random.pick(MOMENTS),
      way: random.pick(CLOSE_MODES),
    })),
  )
  await runDisconnections(disconnections)
  await untilAllReleased()
})

test('a client that disconnects from an exec, attach or copy stream at any moment leaks nothing', async () => {
  const isSessionRoute = ({ access }: TrackedRoute): boolean =>
    access.grant === 'exec' || access.grant === 'copy'
  const disconnections = fixture.routes
    .filter(isSessionRoute)
    .flatMap(route =>
      UPGRADE_HEADERS.flatMap(form =>
        MOMENTS.map(moment => ({ route, form, moment, way: random.pick(CLOSE_MODES) })),
      ),
    )
  await runDisconnections(random.shuffle(disconnections))
  await untilAllReleased()
  // Under concurrency, a client may disconnect before its container exists. Repeat those routes one at a time, with a
  // long timeout.
  const isUncovered = (suffix: string) =>
    !fixture.routes.some(({ hasTakenOver, path }) => hasTakenOver && path.endsWith(suffix))
  for (const suffix of HIJACKING_ROUTES.filter(isUncovered))
    for (const disconnection of disconnections)
      if (disconnection.moment === 'in the reply' && disconnection.route.path.endsWith(suffix))
        await runDisconnection(disconnection, HIJACK_WITHIN_MS)
  await untilAllReleased()
  const hijacked = fixture.routes.filter(({ hasTakenOver }) => hasTakenOver).map(({ path }) => path)
  for (const suffix of HIJACKING_ROUTES)
    assert.ok(
      hijacked.some(path => path.endsWith(suffix)),
      `a route that ends with ${suffix} has hijacked a connection`,
    )
})

test.run()
