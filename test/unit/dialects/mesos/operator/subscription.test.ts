/** The event stream of the operator API's SUBSCRIBE call. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type JsonMap, mapOf } from '../../../../../node/api/manifests/json.ts'
import type { NodeId } from '../../../../../scheduler/index.ts'
import { AT_MS } from '../../../../harness/api/world.ts'
import { command } from '../tasks/world.ts'
import { operatorWorld } from './world.ts'

/** Keeps the process alive, because the test cluster's timers do not. */
const running = setInterval(() => undefined, 1_000)
test.after(() => clearInterval(running))

const subscribe = async () => {
  const cluster = await operatorWorld()
  cluster.deps.offers.open('test', () => undefined)
  const abort = new AbortController()
  const body = Buffer.from(JSON.stringify({ type: 'SUBSCRIBE' }))
  const reply = await cluster.send('POST', '/api/v1', {
    signal: abort.signal,
    async *bytes() {
      yield body
    },
  })
  const records = (reply.body as AsyncIterable<Uint8Array>)[Symbol.asyncIterator]()
  const next = async (): Promise<JsonMap> => {
    const { value } = await records.next()
    return JSON.parse(Buffer.from(value).toString().split('\n')[1]!) as JsonMap
  }
  return { ...cluster, next, disconnect: () => abort.abort(), records }
}

test('the stream starts with the state and a heartbeat, and ends when the client disconnects', async () => {
  const { next, disconnect, records } = await subscribe()
  const { type, subscribed } = await next()
  assert.is(type, 'SUBSCRIBED')
  assert.is(mapOf(subscribed).heartbeat_interval_seconds, 15)
  const { frameworks } = mapOf(mapOf(subscribed, 'get_state').get_frameworks)
  assert.is((frameworks as readonly unknown[]).length, 1)
  assert.is((await next()).type, 'HEARTBEAT')
  disconnect()
  assert.is((await records.next()).done, true)
})

test('a launch emits TASK_ADDED, and each status is sent once', async () => {
  const { next, disconnect, launch, world, report } = await subscribe()
  await next()
  await next()
  await launch(command('t1'))
  const added = await next()
  assert.is(added.type, 'TASK_ADDED')
  assert.is(mapOf(added.task_added, 'task').state, 'TASK_STAGING')
  world.settle()
  report('t1', 'running')
  const updates = [await next(), await next()].map(({ task_updated }) => mapOf(task_updated).state)
  assert.equal(updates, ['TASK_STARTING', 'TASK_RUNNING'])
  report('t1', 'failed', { exitCode: 3, state: 'exited' })
  assert.is(mapOf((await next()).task_updated).state, 'TASK_FAILED')
  disconnect()
})

test('a dead agent emits AGENT_REMOVED, and a teardown emits FRAMEWORK_REMOVED', async () => {
  const { next, disconnect, call, world } = await subscribe()
  await next()
  await next()
  const id = 'peer-birch' as NodeId
  world.log.commit({ type: 'node/Verdict', id, state: 'dead', reason: 'test', atMs: AT_MS })
  const removed = await next()
  assert.equal(removed.agent_removed, { agent_id: { value: 'peer-birch' } })
  await call('TEARDOWN', { teardown: { framework_id: { value: 'f1' } } })
  assert.is(mapOf((await next()).framework_removed, 'framework_info').name, 'spark')
  disconnect()
})

test.run()
