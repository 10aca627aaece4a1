import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { createConnectivityCheck } from '../../../node/peers/connectivity.ts'
import { createPeerApi } from '../../../node/peers/peer-api.ts'
import { createResponder } from '../../../node/peers/responder.ts'
import type { Transport } from '../../../node/transport/transport.ts'
import { type ApiWorld, apiWorld } from '../../harness/api/world.ts'

/** The real clock, because its timers are all that keeps the process alive while a check waits for a lost message. */
const clock = systemClock()

/** Creates a connectivity check on each node. Large messages to the peers in `lossy` are dropped. */
const surveyors = (
  world: ApiWorld,
  names: readonly string[],
  lossy: ReadonlySet<string> = new Set(),
  lose: (signal: AbortSignal | undefined) => AsyncIterable<unknown> = never,
) =>
  names.map(name => {
    const { transport, node } = world.deps(name)
    const call: Transport['call'] = (to, protocol, request, options) => {
      const isLost = JSON.stringify(request).length > 1_500 && lossy.has(to)
      return isLost ? lose(options.signal) : transport.call(to, protocol, request, options)
    }
    const peers = createPeerApi({ call }, clock)
    const survey = createConnectivityCheck({
      peers,
      state: () => world.log.state,
      self: node.id,
      clock,
      loopLagMs: () => 7,
    })
    transport.onCall(
      'api',
      createResponder({
        handleImage: () => assert.unreachable() as never,
        handleVolume: () => assert.unreachable() as never,
        peers,
        answer: () => assert.unreachable() as never,
        localLogs: () => assert.unreachable() as never,
        stats: () => assert.unreachable() as never,
        history: () => assert.unreachable() as never,
        digest: () => assert.unreachable() as never,
        survey,
        clock,
      }),
    )
    return { survey, peers }
  })

async function* never(signal: AbortSignal | undefined): AsyncGenerator<unknown> {
  await new Promise((_resolve, reject) => signal?.addEventListener('abort', () => reject(signal.reason)))
  yield null
}

test('each node reports its connections to all others', async () => {
  const [ash] = surveyors(apiWorld(['ash', 'birch', 'cedar']), ['ash', 'birch', 'cedar'])
  const own = await ash!.survey()
  assert.equal(
    own.sights.map(({ node, passesLarge, why }) => [node, passesLarge, why]),
    [
      ['birch', true, null],
      ['cedar', true, null],
    ],
  )
  assert.ok(own.sights.every(({ tookMs }) => tookMs !== null))
  assert.is(own.mtu, 65_536, 'the MTU of the loopback interface')
  const theirs = await ash!.peers.survey({ id: 'peer-birch', name: 'birch' }, AbortSignal.timeout(5_000))
  assert.equal(
    theirs.sights.map(({ node }) => node),
    ['ash', 'cedar'],
  )
  assert.is(theirs.lagMs, 7)
})

test('an unreachable peer has a reason, and a path that loses large messages has none', async () => {
  const world = apiWorld(['ash', 'birch', 'cedar'])
  const [ash] = surveyors(world, ['ash', 'birch', 'cedar'], new Set(['peer-birch']))
  world.unreachable.add('peer-cedar')
  const [birch, cedar] = (await ash!.survey()).sights
  assert.equal([birch?.passesLarge, birch?.why], [false, null])
  assert.ok(birch?.tookMs !== null)
  assert.equal([cedar?.tookMs, cedar?.passesLarge], [null, null])
  assert.match(cedar?.why ?? '', /cedar does not answer/)
})

test('a connection that breaks during a large message does not count as a lost message', async () => {
  const world = apiWorld(['ash', 'birch'])
  const broken = new Set(['peer-birch'])
  const [ash] = surveyors(world, ['ash', 'birch'], broken, async function* () {
    yield* []
    throw new Error('replaced by a newer connection')
  })
  const [birch] = (await ash!.survey()).sights
  assert.equal([birch?.tookMs, birch?.passesLarge], [null, null])
  assert.match(birch?.why ?? '', /broke: replaced by a newer connection/)
})

test('concurrent callers share one check', async () => {
  const world = apiWorld(['ash', 'birch'])
  const [ash] = surveyors(world, ['ash', 'birch'])
  const [first, second] = [ash!.survey(), ash!.survey()]
  assert.is(first, second)
  await first
  assert.is.not(ash!.survey(), first)
})

test.run()
