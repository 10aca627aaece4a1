import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { STREAMS_MAX, STREAMS_PER_IP_MAX } from '../../node/api/http/exchange.ts'
import type { EventView, LogView } from '../../node/dialects/native/schema/api.ts'
import { bearer, closeAll, startApiCluster } from '../harness/api/api-cluster.ts'
import { ask, follow } from '../harness/api/client.ts'
import { AT_MS, spec } from '../harness/api/world.ts'

const streams = suite('api streams')
streams.after.each(closeAll)

streams('a followed stream delivers events immediately, and the client may disconnect', async () => {
  const { world, local } = await startApiCluster()
  const stream = await follow(local, `/tutti/v1/events?follow=1&from=${world.log.state.index + 1}`)
  assert.is(stream.headers['content-type'], 'application/x-ndjson')
  world.apply(spec('web'))
  const event = await stream.next<EventView>()
  assert.equal(
    [event?.subject, event?.verb, event?.index],
    ['workload/web', 'created', world.log.state.index],
  )
  stream.close()
})

streams('a request handler is aborted when the client disconnects', async () => {
  const ended = Promise.withResolvers<void>()
  const { world, local } = await startApiCluster(['ash'], {
    localLogs: async function* (_pod, _container, { signal }) {
      yield { container: 'main', atMs: AT_MS, stream: 'stdout', line: 'first' }
      await new Promise<void>(resolve => signal.addEventListener('abort', () => resolve()))
      ended.resolve()
    },
  })
  world.apply(spec('web'))
  world.settle()
  const stream = await follow(local, '/tutti/v1/logs/web?follow=1')
  assert.is((await stream.next<LogView>())?.line, 'first')
  stream.close()
  await ended.promise
})

streams('backpressure: a stalled reader buffers no more than the socket does', async () => {
  let producedCount = 0
  const { world, local } = await startApiCluster(['ash'], {
    localLogs: async function* (_pod, _container, { signal }) {
      while (!signal.aborted) {
        producedCount++
        yield { container: 'main', atMs: AT_MS + producedCount, stream: 'stdout', line: 'x'.repeat(10_000) }
      }
    },
  })
  world.apply(spec('web'))
  world.settle()
  const stream = await follow(local, '/tutti/v1/logs/web?follow=1')
  await stream.next()
  let before = -1
  // Wait until several round trips pass without the server pulling another line.
  while (before !== producedCount) {
    before = producedCount
    for (let round = 0; round < 5; round++) await ask(local, '/tutti/v1/version')
  }
  assert.ok(producedCount < 1_000, `${producedCount} lines of 10 kB were produced for a stalled reader`)
  stream.close()
})

streams('workload logs are collected from the nodes of its pods and ordered by time', async () => {
  const { world, local } = await startApiCluster(['ash', 'birch', 'cedar'])
  world.apply(spec('web', { count: 3 }))
  world.settle()
  for (const pod of world.log.state.pods.values())
    world.lines.set(
      pod.id,
      [1, 2].map(second => ({
        container: 'main',
        atMs: AT_MS + second * 1_000 + pod.slot,
        stream: 'stdout' as const,
        line: `${second}.${pod.slot}`,
      })),
    )
  const read = async (path: string): Promise<LogView[]> =>
    (await ask(local, path)).text
      .trim()
      .split('\n')
      .map(line => JSON.parse(line))
  assert.equal(
    (await read('/tutti/v1/logs/web')).map(({ line }) => line),
    ['1.1', '1.2', '1.3', '2.1', '2.2', '2.3'],
  )
  assert.equal(
    (await read('/tutti/v1/logs/web.2?tail=1')).map(({ pod, line }) => [pod, line]),
    [['web.2', '2.2']],
  )
  const cedar = (await read('/tutti/v1/logs/web@cedar'))[0]
  assert.is(cedar?.node, 'cedar')
  world.unreachable.add('peer-cedar')
  const gaps = (await read('/tutti/v1/logs/web')).filter(({ stream }) => stream === 'gap')
  assert.equal(
    gaps.map(({ node, line }) => [node, line]),
    [['cedar', 'node cedar does not answer']],
  )
})

streams('streams above the limit are rejected until another stream closes', async () => {
  const { local } = await startApiCluster()
  const open = []
  for (let count = 0; count < STREAMS_MAX; count++)
    open.push(await follow(local, '/tutti/v1/events?follow=1'))
  const refused = await ask(local, '/tutti/v1/events?follow=1')
  assert.equal([refused.status, refused.error().code], [429, 'E_BUSY'])
  assert.is((await ask(local, '/tutti/v1/status')).status, 200)
  open[0]?.close()
  // The server notices the closed socket asynchronously, so poll.
  let next = await follow(local, '/tutti/v1/events?follow=1')
  while (next.status === 429) next = await follow(local, '/tutti/v1/events?follow=1')
  assert.is(next.status, 200)
  for (const stream of [...open, next]) stream.close()
})

streams('one IP address cannot exhaust the stream limit', async () => {
  const { remote, tokenFor } = await startApiCluster()
  const sent = bearer(await tokenFor('viewer'))
  const open = []
  for (let count = 0; count < STREAMS_PER_IP_MAX; count++)
    open.push(await follow(remote, '/tutti/v1/events?follow=1', sent))
  assert.is((await ask(remote, '/tutti/v1/events?follow=1', sent)).status, 429)
  const other = await follow({ ...remote, localAddress: '127.0.0.2' }, '/tutti/v1/events?follow=1', sent)
  assert.is(other.status, 200)
  for (const stream of [...open, other]) stream.close()
})

streams('invalid stream parameters are rejected before the stream opens', async () => {
  const { world, local } = await startApiCluster()
  world.apply(spec('web'))
  world.settle()
  for (const path of [
    'events?from=-1',
    'events?from=x',
    'events?follow=perhaps',
    'logs/web?tail=1e9',
    'logs/web?tail=',
  ])
    assert.is((await ask(local, `/tutti/v1/${path}`)).status, 400, path)
  const unknown = await ask(local, '/tutti/v1/logs/web?follow=1&container=mian')
  assert.equal([unknown.status, unknown.error().facts.guess], [404, 'main'])
})

streams.run()
