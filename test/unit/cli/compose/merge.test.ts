/** Merging of Compose files, of YAML documents, and of services with `extends`. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'

import { read, refusalOf, specOf } from './projects.ts'

const test = suite<{ directory: string }>('merging of compose files', { directory: '' })
test.before.each(context => {
  context.directory = join(mkdtempSync(join(tmpdir(), 'compose-')), 'shop')
  mkdirSync(context.directory)
})
test.after.each(({ directory }) => rmSync(dirname(directory), { recursive: true }))

test('later files override earlier ones, and services extend others', ({ directory }) => {
  const project = read(directory, {
    'a.yml': `
services:
  web:
    extends: { file: base/common.yaml, service: app }
    environment: { B: 2 }
    ports: ["80:80"]
  worker: { extends: web, command: work }
`,
    'b.yml': 'services:\n  web: { image: "nginx:2", environment: [C=3], ports: ["81:81"] }\n',
    'base/common.yaml':
      'services:\n  app: { image: nginx, env_file: app.env, volumes: ["./etc:/etc/app"], environment: { A: 1 } }\n',
    'base/app.env': 'A=0\nFILE=1\n',
  })
  const web = specOf(project, 'web').pod.containers[0]!
  assert.is(web.image, 'nginx:2')
  assert.equal(web.env, { FILE: '1', A: '1', B: '2', C: '3' })
  assert.equal(
    web.ports.map(port => port.host),
    [80, 81],
  )
  assert.equal(web.mounts?.[0]?.source, { hostPath: join(directory, 'base/etc'), create: 'directory' })
  const worker = specOf(project, 'worker').pod.containers[0]!
  assert.equal([worker.image, worker.command], ['nginx', ['work']])
})

test('the documents of one file are merged in order, like files', ({ directory }) => {
  const project = read(directory, {
    'compose.yml': `
include: [part/included.yaml]
services:
  web: { extends: base, ports: ["80:80"] }
  base: { image: nginx, environment: [A=1] }
---
services:
  web: { environment: { B: "2" }, ports: ["81:81"] }
---
`,
    'part/included.yaml': 'services: { db: { image: postgres } }\n',
  })
  const web = specOf(project, 'web').pod.containers[0]
  assert.is(web?.image, 'nginx')
  assert.equal(web?.env, { A: '1', B: '2' })
  assert.equal(
    web?.ports.map(({ container }) => container),
    [80, 81],
  )
  assert.is(specOf(project, 'db').pod.containers[0]?.image, 'postgres')
})

test('!reset removes a field of earlier files, and !override replaces it', ({ directory }) => {
  const project = read(directory, {
    'a.yml': `
services:
  web:
    image: nginx
    ports: ["80:80"]
    command: [a]
    user: app
    environment: [FOO=1, BAR=2]
  old: { image: nginx }
  base: { image: redis, dns: [10.0.0.1], user: app }
`,
    'b.yml': `
services:
  web:
    ports: !override ["81:81"]
    user: !reset
    environment: { FOO: !reset , BAZ: "3" }
  old: !reset
  more: { extends: base, dns: !override [10.0.0.2], user: !reset null }
  base: { image: redis, dns: [10.0.0.1], user: app }
`,
    'c.yml': 'services: { web: { ports: ["82:82"] } }\n',
  })
  const web = specOf(project, 'web').pod.containers[0]
  assert.equal(
    web?.ports.map(({ container }) => container),
    [81, 82],
    'files after the tag add to the new value',
  )
  assert.is(web?.user ?? null, null)
  assert.equal(web?.env, { BAR: '2', BAZ: '3' })
  assert.not.ok(project.workloads.some(({ name }) => name === 'shop/old'))
  const more = specOf(project, 'more').pod
  assert.equal(more.dns?.servers, ['10.0.0.2'], 'the tag also applies to fields inherited with extends')
  assert.is(more.containers[0]?.user ?? null, null)
})

test('!reset on a list item is rejected', ({ directory }) => {
  const message = refusalOf(() =>
    read(directory, { 'compose.yml': 'services: { web: { image: nginx, ports: [!reset "80:80"] } }' }),
  )
  assert.match(message, /compose\.yml:1:\d+ {2}!reset is not a known tag/)
})

test.run()
