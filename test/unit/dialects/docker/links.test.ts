/** How `docker run --link` appears in the API documents of both containers. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import type { Caller } from '../../../../node/api/requests/request.ts'
import { namesByLinks, unlinkError } from '../../../../node/dialects/docker/containers/links.ts'
import { inspectionOf } from '../../../../node/dialects/docker/containers/view-inspect.ts'
import { findContainer } from '../../../../node/dialects/docker/model/find.ts'
import { createIn } from './documents/create-in.ts'
import { clientOf, DockerWorld, UNSCOPED } from './world.ts'

const world = createIn(new DockerWorld().init('ash'), 'db', { Image: 'busybox', Cmd: ['true'] })
createIn(world, 'web', {
  Image: 'busybox',
  Cmd: ['true'],
  HostConfig: { Links: ['db:database', '/db:/old/store'] },
})
createIn(world, 'plain', { Image: 'busybox', Cmd: ['true'], HostConfig: { ExtraHosts: ['db:10.0.0.1'] } })
const { state } = world

const linksOf = (name: string): unknown => {
  const shown = inspectionOf(state, findContainer(state, name, UNSCOPED), clientOf('1.41'))
  return (shown.HostConfig as JsonMap).Links
}

test('inspect lists links with the names of both sides, and the linked container gains a name for each', () => {
  assert.equal(linksOf('web'), ['/db:/web/database', '/db:/web/store'])
  assert.is(linksOf('plain'), null)
  assert.equal([...namesByLinks(state)], [['db', ['/web/database', '/web/store']]])
})

test('docker rm --link fails with a conflict, or with not found for an unknown link', () => {
  const codeOf = (text: string): string => unlinkError(state, text, UNSCOPED as Caller).code
  assert.is(codeOf('/web/database'), 'E_CONFLICT')
  assert.is(codeOf('web'), 'E_CONFLICT')
  assert.is(codeOf('web/nosuch'), 'E_NOT_FOUND')
  assert.throws(() => codeOf('nosuch/db'), /No such container/)
})

test.run()
