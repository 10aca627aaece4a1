/** Events in the group `events.k8s.io`: the objects of the core group with other names for some fields. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { closeAll, startApiCluster } from '../../../../harness/api/api-cluster.ts'
import { spec } from '../../../../harness/api/world.ts'
import { sender } from './core.ts'

const made = await startApiCluster()
const send = sender(made)
const EVENTS = '/apis/events.k8s.io/v1/namespaces/default/events'

test.after(closeAll)

test('an event that a client writes there is one of the core group too', async () => {
  const event = {
    apiVersion: 'events.k8s.io/v1',
    kind: 'Event',
    metadata: { name: 'seen' },
    eventTime: '2026-01-01T00:00:00.000000Z',
    reportingController: 'example.org/watcher',
    reportingInstance: 'watcher-1',
    action: 'Watching',
    reason: 'Seen',
    regarding: { apiVersion: 'v1', kind: 'Pod', name: 'web-1', namespace: 'default' },
    note: 'it was seen',
    type: 'Normal',
  }
  const written = (await send(201, 'POST', EVENTS, event)) as unknown as JsonMap
  assert.equal([written.apiVersion, written.note], ['events.k8s.io/v1', 'it was seen'])
  const core = (await send(200, 'GET', '/events/seen')) as unknown as JsonMap
  assert.equal([core.apiVersion, core.message], ['v1', 'it was seen'])
  assert.equal(core.involvedObject, event.regarding)
  assert.is(core.reportingComponent, 'example.org/watcher')
})

test('an event that has happened again shows its last time and its count', async () => {
  const series = { count: 3, lastObservedTime: '2026-01-01T00:05:00.000000Z' }
  const before = await send(200, 'GET', `${EVENTS}/seen`)
  await send(200, 'PUT', `${EVENTS}/seen`, { ...before, series })
  const core = (await send(200, 'GET', '/events/seen')) as unknown as JsonMap
  assert.equal([core.lastTimestamp, core.count], [series.lastObservedTime, 3])
})

test('events of the cluster are there', async () => {
  made.world.apply(spec('web', { count: 1 }))
  const { items } = await send(200, 'GET', EVENTS)
  const [scaled] = (items as unknown as readonly JsonMap[]).filter(
    ({ reason }) => reason === 'ScalingReplicaSet',
  )
  const { regarding, involvedObject } = scaled!
  assert.is((regarding as JsonMap).kind, 'Deployment')
  assert.is(involvedObject, undefined)
})

test.run()
