/** Networks, shared pods, devices, checks and the update order of Compose services. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { openOnEveryNode } from '../../../../cli/run/publish.ts'
import { parseWorkload } from '../../../../node/dialects/native/workload-file.ts'
import { read, refusalOf, specOf } from './projects.ts'

const directory = mkdtempSync(join(tmpdir(), 'compose-'))
test.after(() => rmSync(directory, { recursive: true }))

const projectOf = (services: string, rest = '') =>
  read(directory, { 'compose.yml': `name: shop\nservices:\n${services.replace(/^/gm, '  ')}\n${rest}` })
const webWith = (fields: string) =>
  specOf(projectOf(`web: { image: a, ${fields} }`, 'volumes: { data: }'), 'web')

test('several networks are fields of the workload, each with its own aliases', () => {
  const project = projectOf(
    `web: { image: a, container_name: w, networks: { front: { aliases: [site] }, bridge: } }
db: { image: b }`,
    'networks: { front: , bridge: { internal: true } }',
  )
  const web = specOf(project, 'web')
  assert.equal(web.networks, [
    { name: 'front', aliases: ['w', 'site'] },
    { name: 'network.bridge', aliases: ['w'], internal: true },
  ])
  assert.equal(web.pod.networks, [{ name: 'default', aliases: ['w', 'site'] }])
  assert.is(web.labels?.['tutti.networks'], 'separate')
  assert.equal(specOf(project, 'db').networks, [{ name: 'default', aliases: [] }])
  assert.equal(project.warnings, [])
  assert.is(webWith('networks: [only]').networks, undefined, 'one network needs no rules')
  assert.equal(webWith('network_mode: none').pod.networks, [])
})

test('network_mode: service:NAME makes a service a container in the pod of that service', () => {
  const project = projectOf(`vpn: { image: a, healthcheck: { test: up }, ports: ["80"] }
My_app: { image: b, network_mode: "service:vpn", depends_on: { vpn: { condition: service_healthy }, db: {} } }
db: { image: c }
web: { image: d, depends_on: [My_app] }`)
  assert.equal(
    project.workloads.map(({ name }) => name),
    ['shop/vpn', 'shop/db', 'shop/web'],
  )
  const { pod, dependsOn } = specOf(project, 'vpn')
  assert.equal(
    pod.containers.map(({ name, role, startup }) => [name, role, startup?.type]),
    [
      ['main', 'sidecar', 'exec'],
      ['my-app', undefined, undefined],
    ],
  )
  assert.equal([dependsOn, specOf(project, 'web').dependsOn], [['db'], ['vpn']])
  const cases = [
    ['ports: ["80"]', 'services.b.ports cannot be combined with network_mode'],
    ['scale: 2', 'services.b.deploy must have the mode, replicas and placement of a'],
    ['pid: host', 'needs the same pid'],
    ['working_dir: relative', 'services.b.working_dir'],
  ] as const
  for (const [field, text] of cases)
    assert.match(
      refusalOf(() => projectOf(`a: { image: a }\nb: { image: b, network_mode: "service:a", ${field} }`)),
      text,
    )
  for (const name of ['web', 'other'])
    assert.match(
      refusalOf(() => webWith(`network_mode: "service:${name}"`)),
      `network_mode names ${name}`,
    )
})

test('gpus, reserved devices and CDI names become device requests of the engine', () => {
  const requestsOf = (fields: string) => webWith(fields).pod.containers[0]?.dockerOptions?.DeviceRequests
  const reserved = (device: string) => `deploy: { resources: { reservations: { devices: [${device}] } } }`
  assert.equal(requestsOf('gpus: all'), [{ Count: -1, Capabilities: [['gpu']] }])
  assert.equal(requestsOf('gpus: [{ driver: nvidia, count: 2 }]'), [
    { Driver: 'nvidia', Count: 2, Capabilities: [['gpu']] },
  ])
  assert.equal(requestsOf(reserved('{ device_ids: ["0"], capabilities: [gpu, utility] }')), [
    { DeviceIDs: ['0'], Capabilities: [['gpu', 'utility']] },
  ])
  assert.equal(requestsOf('devices: [nvidia.com/gpu=all]'), [
    { Driver: 'cdi', DeviceIDs: ['nvidia.com/gpu=all'] },
  ])
  assert.match(
    refusalOf(() => requestsOf(reserved('{ count: 1, device_ids: ["0"] }'))),
    /capabilities is missing|cannot go/,
  )
})

test("labels enable the image's health check and port", () => {
  const labelsOf = (fields: string) =>
    Object.entries(webWith(fields).labels ?? {}).flatMap(([name, value]) =>
      name.startsWith('tutti.') ? `${name}=${value}` : [],
    )
  assert.equal(labelsOf('healthcheck: { interval: 5s }'), [
    'tutti.healthcheck=image',
    'tutti.healthcheck.interval=5s',
  ])
  assert.equal(labelsOf('healthcheck: { disable: true }, labels: { tutti.sites: a.test }'), [
    'tutti.port=image',
  ])
  assert.equal(labelsOf('healthcheck: { test: a }, labels: { tutti.sites: a.test }, expose: [81]'), [])
  const awaited = projectOf(
    'db: { image: a }\nweb: { image: b, depends_on: { db: { condition: service_healthy } } }',
  )
  assert.is(specOf(awaited, 'db').labels?.['tutti.healthcheck.required'], 'true')
})

test('a site is updated start-first, unless two of its pods cannot run side by side', () => {
  const orderOf = (workload: object) => {
    const parsed = parseWorkload(workload)
    return parsed.ok ? parsed.spec.update.order : parsed.issues
  }
  const inCompose = (fields: string) => {
    const project = projectOf(
      `web: { image: a, labels: { tutti.sites: a.test }, ${fields} }`,
      'volumes: { data: }',
    )
    const { at: _, ...workload } = project.workloads[0]!
    return orderOf(openOnEveryNode(workload))
  }
  for (const fields of [
    '',
    'ports: ["8080:80"]',
    'volumes: ["/etc/a:/a:ro"]',
    'deploy: { update_config: { delay: 1s } }',
  ])
    assert.is(inCompose(fields), 'start-first', fields)
  const exclusive = [
    'volumes: ["data:/a"]',
    'volumes: ["/srv:/a"]',
    'ports: ["127.0.0.1:80:80"]',
    'network_mode: host',
  ]
  for (const fields of [...exclusive, 'deploy: { update_config: { order: stop-first } }'])
    assert.is(inCompose(fields), 'stop-first', fields)
  const file = { name: 'web', pod: { containers: [{ image: 'a' }] } }
  assert.equal(
    [file, { ...file, sites: ['a.test'] }, { ...file, sites: ['a.test'], ordered: true }].map(orderOf),
    ['stop-first', 'start-first', 'stop-first'],
  )
})

test('a warning that several services share is given once', () => {
  const { warnings } = projectOf(
    [...'abcde'].map(name => `${name}: { image: a, platform: linux/amd64 }`).join('\n'),
  )
  assert.is(warnings.length, 1)
  assert.match(warnings.join(), /services\.a\.platform has no effect.*\(also in 4 other services\)/)
})

test.run()
