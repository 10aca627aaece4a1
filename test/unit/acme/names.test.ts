/** Which certificate secret serves a hostname when sites in several namespaces reference one. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { findCertificate, hostsToCertify } from '../../../node/acme/names.ts'
import type { Site } from '../../../scheduler/index.ts'
import { World } from '../scheduler/fixtures.ts'

const service = { ports: [{ name: 'http', port: 80, targetPort: 80, protocol: 'tcp' as const }] }

const start = () => {
  const world = new World().init('ash')
  const put = (name: string, keys = ['tls.crt', 'tls.key']): void => {
    const data = Object.fromEntries(keys.map(key => [key, 'AAAA']))
    world.ok({ type: 'object/Put', spec: { type: 'config', name, data }, checkIndex: null })
  }
  const addSite = (name: string, site: Omit<Site, 'port'>): void =>
    void world.apply({ name, service, sites: [{ ...site, port: 'http' }] })
  put('blue/tls')
  addSite('red/shop', { host: 'red.org' })
  return { world, put, addSite, served: () => findCertificate(world.state, 'red.org')?.spec.name }
}

test("a site in another namespace neither replaces the hostname owner's certificate nor prevents ordering it", () => {
  const { world, put, addSite, served } = start()
  addSite('blue/same', { host: 'red.org', certificate: 'tls' })
  addSite('blue/rest', { host: '', certificate: 'tls' })
  assert.is(served(), undefined, 'shadowed and catch-all sites do not select the certificate')
  addSite('blue/blog', { host: 'red.org', path: '/blog', certificate: 'tls' })
  assert.is(
    served(),
    'blue/tls',
    'a site that shares the hostname keeps HTTPS while the owner has no certificate',
  )
  assert.equal(hostsToCertify(world.state, { isPublic: false }), ['red.org'])
  put('site.red.org')
  assert.is(served(), 'site.red.org')
})

test('only an unshadowed site whose secret holds a certificate overrides the ACME certificate', () => {
  const { put, addSite, served } = start()
  put('site.red.org')
  put('red/tls')
  put('red/junk', ['a'])
  addSite('red/shadowed', { host: 'red.org', certificate: 'tls' })
  addSite('red/junk', { host: 'red.org', path: '/junk', certificate: 'junk' })
  assert.is(served(), 'site.red.org')
  addSite('red/blog', { host: 'red.org', path: '/blog', certificate: 'tls' })
  assert.is(served(), 'red/tls')
})

test.run()
