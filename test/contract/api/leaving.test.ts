/**
 * Clients that leave in the middle of a request end it, with all that was opened for it, and nothing else. Every route in the routing tables is
 * tried. `SEED=7 node test/contract/api/leaving.test.ts` tries other moments.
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

const AT_ONCE = 32
const STAY_MS_MAX = 3
/** A node misses a silent client after a second. */
const ENDED_WITHIN_MS = 15_000
/** On a busy machine, too. */
const CONVERSATION_WITHIN_MS = 10_000

/** The ends of paths whose routes take a connection over. */
const CONVERSATIONS = [
  '/exec/:target',
  '/containers/:name/attach',
  '/exec/:id/start',
  '/pods/:name/attach',
  '/portforward',
]

const dice = prng(Number(process.env.SEED ?? 1))
const thrown: unknown[] = []
const keep = (error: unknown): void => void thrown.push(error)
let site: LeakFixture

test.before(async () => {
  process.on('uncaughtException', keep).on('unhandledRejection', keep)
  site = await buildLeakFixture(dice)
})

test.after(async () => {
  await closeAll()
  process.off('uncaughtException', keep).off('unhandledRejection', keep)
})

type Departure = {
  readonly route: TrackedRoute
  readonly form: (typeof UPGRADE_HEADERS)[number]
  readonly moment: Moment
  readonly way: CloseMode
}

const depart = async ({ route, form, moment, way }: Departure, replyWithinMs?: number): Promise<void> => {
  const { cluster, headers } = site
  await site.populate()
  const request = await requestFor(cluster, route, { form, dice })
  const door = way === 'reset' ? cluster.remote : cluster.local
  await disconnect(
    door,
    { ...request, headers: { ...request.headers, ...headers } },
    { moment, way, restMs: dice.between(0, STAY_MS_MAX), replyWithinMs },
  )
}

const departAll = async (departures: readonly Departure[]): Promise<void> => {
  const waiting = departures.values()
  await Promise.all(
    Array.from({ length: AT_ONCE }, async () => {
      for (const departure of waiting) await depart(departure)
    }),
  )
}

const untilAllHasEnded = async (): Promise<void> => {
  // Clients leave faster than a busy node accepts them. It accepts in order, so these answers show that it has seen all of them.
  const { cluster, headers } = site
  for (const door of [cluster.local, cluster.remote]) await ask(door, '/tutti/v1/version', { headers })
  const startedMs = performance.now()
  while (Object.keys(site.open()).length > 0) {
    if (performance.now() - startedMs > ENDED_WITHIN_MS)
      assert.unreachable(`left open by clients that have gone: ${JSON.stringify(site.open())}`)
    await new Promise(done => setTimeout(done, 20))
  }
  assert.is((await ask(site.cluster.local, '/tutti/v1/version')).status, 200, 'the node runs on')
  assert.equal(thrown, [], 'nothing is thrown that would end the node')
}

test('a client may leave each route of each API at any moment', async () => {
  const departures = site.routes.flatMap(route =>
    [UPGRADE_HEADERS[0]!, dice.pick(UPGRADE_HEADERS)].map(form => ({
      route,
      form,
      moment: dice.pick(MOMENTS),
      way: dice.pick(CLOSE_MODES),
    })),
  )
  await departAll(departures)
  await untilAllHasEnded()
})

test('a client may leave a conversation with a container at any moment', async () => {
  const isConversation = ({ access }: TrackedRoute): boolean =>
    access.grant === 'exec' || access.grant === 'copy'
  const departures = site.routes
    .filter(isConversation)
    .flatMap(route =>
      UPGRADE_HEADERS.flatMap(form =>
        MOMENTS.map(moment => ({ route, form, moment, way: dice.pick(CLOSE_MODES) })),
      ),
    )
  await departAll(dice.shuffle(departures))
  await untilAllHasEnded()
  // Beside the others, a client may have left before its container was there. Alone and with patience, each has a conversation.
  const isLeft = (end: string) =>
    !site.routes.some(({ hasTakenOver, path }) => hasTakenOver && path.endsWith(end))
  for (const end of CONVERSATIONS.filter(isLeft))
    for (const departure of departures)
      if (departure.moment === 'in the reply' && departure.route.path.endsWith(end))
        await depart(departure, CONVERSATION_WITHIN_MS)
  await untilAllHasEnded()
  const taken = site.routes.filter(({ hasTakenOver }) => hasTakenOver).map(({ path }) => path)
  for (const end of CONVERSATIONS)
    assert.ok(
      taken.some(path => path.endsWith(end)),
      `a route that ends with ${end} has taken a connection over`,
    )
})

test.run()
