import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { EventView, WriteResult } from '../../node/dialects/native/schema/api.ts'
import { bearer, closeAll, post, startApiCluster, webFile } from '../harness/api/api-cluster.ts'
import { ask, follow } from '../harness/api/client.ts'
import { spec } from '../harness/api/world.ts'

const proxying = suite('api request forwarding')
proxying.after.each(closeAll)

proxying('a request with ?node= is served by that node', async () => {
  const { world, local } = await startApiCluster(['ash', 'birch'])
  const version = await ask(local, '/tutti/v1/version?node=birch')
  assert.equal(
    [version.headers['tutti-node'], version.items<{ node: string }>()[0]?.node],
    ['birch', 'birch'],
  )
  assert.is((await ask(local, '/tutti/v1/version?node=ash')).headers['tutti-node'], 'ash')
  assert.is(
    (await post(local, '/workloads?node=birch', { spec: webFile(1) })).json<WriteResult>().changed,
    true,
  )
  const missing = await ask(local, '/tutti/v1/workloads/none?node=birch')
  assert.equal([missing.status, missing.error().code], [404, 'E_NOT_FOUND'])
  const unknown = await ask(local, '/tutti/v1/version?node=brich')
  assert.equal([unknown.status, unknown.error().facts.guess], [404, 'birch'])
  world.unreachable.add('peer-birch')
  const lost = await ask(local, '/tutti/v1/version?node=birch')
  assert.equal([lost.status, lost.error().code, lost.error().facts.node], [503, 'E_UNREACHABLE', 'birch'])
})

proxying('a forwarded request keeps the role of its token', async () => {
  const { remote, tokenFor } = await startApiCluster(['ash', 'birch'])
  const viewer = bearer(await tokenFor('viewer'))
  assert.is((await ask(remote, '/tutti/v1/version?node=birch', viewer)).status, 200)
  assert.is(
    (await ask(remote, '/tutti/v1/workloads/web?node=birch', { method: 'DELETE', ...viewer })).status,
    403,
  )
})

proxying('a large list is forwarded completely', async () => {
  const { world, local } = await startApiCluster(['ash', 'birch'])
  for (let count = 0; count < 600; count++)
    world.apply(spec(`web-${count}`, { pod: { ...spec('x').pod, labels: { note: '🎻'.repeat(30) } } }))
  const [here, there] = [
    await ask(local, '/tutti/v1/workloads'),
    await ask(local, '/tutti/v1/workloads?node=birch'),
  ]
  assert.ok(here.text.length > 300_000)
  assert.equal(there.items(), here.items())
})

proxying('a forwarded stream delivers events until the client closes it', async () => {
  const { world, local } = await startApiCluster(['ash', 'birch'])
  const stream = await follow(local, `/tutti/v1/events?follow=1&node=birch&from=${world.log.state.index + 1}`)
  world.apply(spec('web'))
  assert.is((await stream.next<EventView>())?.subject, 'workload/web')
  stream.close()
})

proxying('a forwarded stream fails with an error when its node becomes unreachable', async () => {
  const { world, local } = await startApiCluster(['ash', 'birch'])
  const stream = await follow(local, `/tutti/v1/events?follow=1&node=birch&from=${world.log.state.index + 1}`)
  world.unreachable.add('peer-birch')
  world.apply(spec('web'))
  const thrown = await stream.next().then(
    () => null,
    (error: Error) => error,
  )
  assert.ok(thrown)
})

proxying.run()
