/** The behaviour of `/fleet/v1` that clients rely on: status codes, pagination and errors. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { closeAll, startApiCluster } from '../../../harness/api/api-cluster.ts'
import { ask } from '../../../harness/api/client.ts'
import { spec } from '../../../harness/api/world.ts'

test.after(closeAll)

const options = [{ section: 'Service', name: 'ExecStart', value: '/bin/sleep 9' }]

test("creating, changing and removing a unit returns fleet's status codes", async () => {
  const { local } = await startApiCluster(['ash'])
  const call = async (method: string, path: string, body?: object): Promise<number> => {
    const response = await ask(local, `/fleet/v1/${path}`, {
      method,
      ...(body === undefined ? {} : { body }),
    })
    if (response.status >= 400)
      assert.is(response.json<{ error: { code: number } }>().error.code, response.status)
    return response.status
  }
  const web = 'units/web.service'
  assert.is(await call('GET', web), 404)
  assert.is(await call('PUT', web, { desiredState: 'launched' }), 409)
  assert.is(await call('PUT', web, { name: 'other.service', options }), 400)
  assert.is(await call('PUT', web, { options }), 201)
  assert.is(await call('PUT', web, { options }), 409)
  assert.is(await call('PUT', web, { desiredState: 'launched' }), 204)
  assert.is(await call('PUT', web, { desiredState: 'running' }), 400)
  assert.is(await call('PUT', 'units/web.mount', { options }), 400)
  assert.is(await call('PUT', 'units/web@.service', { options }), 201)
  assert.is(await call('PUT', 'units/web@.service', { desiredState: 'launched' }), 400)
  assert.is(await call('PUT', 'units/web.timer', { options: [] }), 409)
  assert.is(await call('DELETE', web), 204)
  assert.is(await call('DELETE', web), 404)
})

test('a service keeps its remaining sockets when one of its socket units is deactivated', async () => {
  const { world, local } = await startApiCluster(['ash'])
  const put = async (name: string, body: object): Promise<void> => {
    const response = await ask(local, `/fleet/v1/units/${name}`, { method: 'PUT', body })
    assert.ok(response.status < 300, `${name}: ${response.status} ${response.text}`)
  }
  const socket = (port: string) => ({
    desiredState: 'launched',
    options: [
      { section: 'Socket', name: 'ListenStream', value: port },
      { section: 'Socket', name: 'Service', value: 'web.service' },
    ],
  })
  const ports = () =>
    world.log.state.workloads.get('web')!.spec.pod.containers[0]!.ports.map(({ host }) => host)
  await put('web.service', { options })
  await put('plain.socket', socket('7001'))
  await put('admin.socket', socket('7002'))
  assert.equal(ports(), [7001, 7002])
  await put('plain.socket', { desiredState: 'inactive' })
  assert.equal([ports(), world.log.state.workloads.get('web')!.stopped], [[7002], false])
  await put('admin.socket', { desiredState: 'inactive' })
  assert.equal([ports(), world.log.state.workloads.get('web')!.stopped], [[], true])
})

test('long lists are paginated, and machine metadata can be patched', async () => {
  const { world, local } = await startApiCluster(['ash', 'birch'])
  for (let at = 0; at < 130; at++) world.apply(spec(`web-${at}`, { count: 0 }))
  type Page = { readonly units: readonly { readonly name: string }[]; readonly nextPageToken?: string }
  const first = (await ask(local, '/fleet/v1/units')).json<Page>()
  assert.is(first.units.length, 100)
  const second = (await ask(local, `/fleet/v1/units?nextPageToken=${first.nextPageToken}`)).json<Page>()
  assert.is(second.nextPageToken, undefined)
  assert.is(new Set([...first.units, ...second.units].map(({ name }) => name)).size, 130)

  type Machines = { readonly machines: readonly { readonly id: string; readonly metadata: object }[] }
  const machines = async () => (await ask(local, '/fleet/v1/machines')).json<Machines>().machines
  const [machine] = await machines()
  const path = `/${machine!.id}/metadata/disk`
  const patch = async (body: object) =>
    (await ask(local, '/fleet/v1/machines', { method: 'PATCH', body })).status
  assert.is(await patch([{ op: 'add', path, value: 'ssd' }]), 204)
  assert.equal((await machines())[0]!.metadata, { disk: 'ssd' })
  assert.is(await patch([{ op: 'remove', path }]), 204)
  assert.equal((await machines())[0]!.metadata, {})
  assert.is(await patch([{ op: 'move', path }]), 400)
})

test.run()
