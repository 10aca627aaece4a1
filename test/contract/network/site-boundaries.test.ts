/** Denied routes and the hostnames of other namespaces, in the built-in reverse proxy. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { addBoundaryTests } from '../../harness/network/site-boundaries.ts'
import { certificatesFor, SiteWorld, site } from '../../harness/network/site-world.ts'

const world = new SiteWorld()
test.after.each(() => world.end())

addBoundaryTests(test, world, false)

test('an upgrade is redirected to HTTPS, and denied over HTTPS, like any other request', async () => {
  await world.start(certificatesFor('example.com'))
  const app = await world.app('app')
  const denied = site('example.com', 'web', { path: '/admin', problem: 'it needs a password' })
  await world.serve([site('example.com'), denied], { web: [app.port] })
  const request = { host: 'example.com', headers: { connection: 'upgrade', upgrade: 'h2c' } }
  assert.is((await world.ask(request)).status, 308)
  assert.is((await world.ask({ ...request, path: '/admin', isSecure: true })).status, 403)
  assert.is((await world.heard({ ...request, isSecure: true })).headers.upgrade, undefined)
})

test.run()
