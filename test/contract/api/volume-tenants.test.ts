/** What a token for one namespace sees of set-aside data and of the events of volumes. The node's files are scripted. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { VolumeHandler } from '../../../node/peers/volume-handler.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { clientOf, tenantOf } from '../../harness/api/tenants/tenant.ts'
import { tutti } from '../../harness/fake-terminal.ts'

test.after.each(closeAll)

const MESOS_VOLUME = 'mesos-role-0123456789ab'

test('a tenant lists and removes only its own set-aside data, by the names that it uses', async () => {
  const removed: string[] = []
  const handleVolume: VolumeHandler = async function* (call) {
    if (call.action === 'removeAside') {
      removed.push(`${call.name} ${call.label}`)
      return yield { type: 'volume', isDone: true, digest: null, history: [] }
    }
    const sides = ['shop/data', 'bank/data', 'data'].map(name => ({
      name,
      label: 'aside-1',
      path: '/',
      atMs: 0,
    }))
    yield { type: 'volumeSides', sides }
  }
  const cluster = await startApiCluster(['ash'], { handleVolume })
  const environment = {
    TUTTI_CONNECT: `http://127.0.0.1:${cluster.remote.port}`,
    TUTTI_TOKEN: await cluster.tokenFor('operator', { namespace: 'shop' }),
  }
  const run = (line: string) => tutti('', line.split(' '), { environment })
  const tenant = await tenantOf(cluster, 'shop')
  await tenant.must('DELETE', '/tutti/v1/volumes/data/set-aside/ash/aside-1')
  await tenant.isRefused('DELETE', '/tutti/v1/volumes/bank%2Fdata/set-aside/ash/aside-1')
  for (const line of ['volume aside', 'volume aside data', 'volume aside shop/data'])
    assert.equal((await run(line)).out.match(/\S*data/g), ['shop/data'], line)
  const { code, err } = await run('volume rm-aside data aside-1 --yes')
  assert.is(code, 0, err)
  assert.equal(removed, ['shop/data aside-1', 'shop/data aside-1'])
})

test('a tenant gets the events of its own volumes only', async () => {
  const cluster = await startApiCluster(['ash'])
  for (const name of ['shop/data', 'bank/data', 'data', MESOS_VOLUME])
    await clientOf(cluster.local).must('POST', '/tutti/v1/volumes', { name })
  for (const [namespace, subject] of [
    ['shop', 'volume/shop/data'],
    ['default', 'volume/data'],
  ] as const) {
    const { text } = await (await tenantOf(cluster, namespace)).must('GET', '/tutti/v1/events')
    assert.equal(text.match(/(?<="subject":")[^"]+/g), [subject])
  }
})

test.run()
