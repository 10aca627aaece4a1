/** Sites with rules in a Compose file. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { read, refusalOf, specOf } from './projects.ts'

const directory = mkdtempSync(join(tmpdir(), 'compose-'))
test.after(() => rmSync(directory, { recursive: true }))

const projectWith = (sites: string) =>
  read(directory, {
    htpasswd: 'me:{SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M=',
    'compose.yml': `
name: shop
services:
  web: { image: nginx, expose: [3000, 9000], x-tutti-sites: ${sites} }
secrets:
  staff: { file: ./htpasswd }
`,
  })

test("x-tutti-sites accepts site fields, defaults to the first port, and can use the file's secrets", () => {
  const project = projectWith(
    '[{ host: www.a.org, redirect: a.org }, a.org, { host: b.org, hsts: true, basicAuth: { secret: staff } }]',
  )
  const { sites = [], service, pod } = specOf(project, 'web')
  assert.equal(sites[2]?.rules, [
    { type: 'hsts', maxAgeSeconds: 31_536_000 },
    { type: 'basic-auth', secret: { name: 'staff', key: 'content' } },
  ])
  assert.equal([sites.length, service?.ports?.map(({ port }) => port)], [3, [3000]])
  assert.equal(
    project.configs.map(({ name }) => name),
    ['shop/staff'],
    'the secret is created although no service mounts it',
  )
  const port = pod.containers[0]!.ports.find(({ container }) => container === 3000)
  assert.not.ok(port?.internal, 'nodes without pod addresses can reach the port')
})

test('an invalid site rule rejects the file', () => {
  assert.match(
    refusalOf(() => projectWith('[{ host: a.org, basicAuth: "me:secret" }]')),
    'NAME:HASH',
  )
})

test.run()
