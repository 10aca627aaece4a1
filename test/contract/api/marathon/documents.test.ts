/** How Marathon apps and pods and Chronos jobs are translated to workloads, and what clients read back. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import { APPS } from '../../../../node/dialects/marathon/apps/translation.ts'
import { marathonVariables } from '../../../../node/dialects/marathon/variables.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { AT_MS } from '../../../harness/api/world.ts'
import { type Call, expectStatus, startMarathon } from './marathon-api.ts'

const test = suite('Marathon and Chronos documents')
test.after.each(closeAll)

const JOBS = '/v1/scheduler/iso8601'
const JOB = { name: 'sums', command: 'true', schedule: 'R/2099-01-01T00:00:00Z/P1D' }
const image = (docker: JsonMap = {}, container: JsonMap = {}): JsonMap => ({
  container: { docker: { image: 'web:1', ...docker }, ...container },
})
const ONE = { name: 'one', image: { id: 'one:1' } }
const readApp = async (call: Call, id: string): Promise<JsonMap> =>
  (await call('GET', `/v2/apps/${id}`)).json<{ app: JsonMap }>().app

test('an app is returned with Marathon defaults, and sending it back changes nothing', async () => {
  const { admin, put, specOf } = await startMarathon()
  const times = {
    gracePeriodSeconds: 300,
    intervalSeconds: 60,
    maxConsecutiveFailures: 3,
    timeoutSeconds: 20,
  }
  const command = { protocol: 'COMMAND', command: { value: 'true' } }
  await put('/v2/apps/web', {
    ...image({}, { portMappings: [{ containerPort: 80 }] }),
    healthChecks: [{ path: '/' }, command],
    fetch: [{ uri: 'https://files.example.com/a.tgz' }],
  })
  const app = await readApp(admin, 'web')
  assert.equal([app.labels, app.role, app.networks], [{}, '*', [{ mode: 'container/bridge' }]])
  const http = { path: '/', protocol: 'HTTP', portIndex: 0, ipProtocol: 'IPv4', ignoreHttp1xx: false }
  assert.equal(
    app.healthChecks,
    [http, command].map(check => ({ ...check, ...times, delaySeconds: 15 })),
  )
  assert.equal(app.fetch, [
    { uri: 'https://files.example.com/a.tgz', extract: true, executable: false, cache: false },
  ])
  assert.equal(app.container, {
    type: 'DOCKER',
    docker: { image: 'web:1', forcePullImage: false, parameters: [], privileged: false },
    volumes: [],
    portMappings: [{ containerPort: 80, hostPort: 0, labels: {}, protocol: 'tcp', servicePort: 10_000 }],
  })
  const before = specOf('web')
  assert.is((await put('/v2/apps/web', app)).headers.warning, undefined)
  assert.equal(specOf('web'), before)
})

test('a pod is returned with Marathon defaults, and sending it back changes nothing', async () => {
  const { admin, put, specOf } = await startMarathon()
  const containers = [{ name: 'one', image: { kind: 'docker', id: 'one:1' } }]
  const pod = expectStatus(await admin('POST', '/v2/pods', { id: '/pair', containers }), 201).json<JsonMap>()
  const resources = { cpus: 0.1, mem: 32, disk: 0, gpus: 0 }
  assert.equal(pod.containers, [{ name: 'one', image: { kind: 'DOCKER', id: 'one:1' }, resources }])
  assert.equal((pod.scheduling as JsonMap).upgrade, { minimumHealthCapacity: 1, maximumOverCapacity: 1 })
  const before = specOf('pair')
  await put('/v2/pods/pair', pod)
  assert.equal(specOf('pair'), before)
})

test('a container that requests host networking gets it only if its author has host access', async () => {
  const { admin, operator, put, specOf } = await startMarathon()
  const plain = await operator()
  const networks = [{ mode: 'host' }]
  const endpoints = [{ name: 'web', containerPort: 80, hostPort: 0 }]
  for (const [name, path, body] of [
    ['old', '/v2/apps', { id: 'old', ...image({ network: 'HOST' }) }],
    ['new', '/v2/apps', { id: 'new', ...image(), networks }],
    ['flag', '/v2/apps', { id: 'flag', ...image({ parameters: [{ key: 'net', value: 'host' }] }) }],
    ['pod', '/v2/pods', { id: 'pod', containers: [{ ...ONE, endpoints }], networks }],
    ['sums', JOBS, { ...JOB, container: { image: 'job:1', network: 'HOST' } }],
  ] as const) {
    expectStatus(await plain('POST', path, body), 403)
    const response = expectStatus(await admin('POST', path, body), path === JOBS ? 204 : 201)
    assert.equal([specOf(name).pod.hostNamespaces, response.headers.warning], [['network'], undefined], name)
    assert.not.match(response.text, 'hostNetwork')
  }
  await put('/v2/apps/new', await readApp(admin, 'new'))
  await put('/v2/apps/new', { mem: 9 })
  assert.equal(specOf('new').pod.hostNamespaces, ['network'])
  await put('/v2/apps/new', { networks: [{ mode: 'container/bridge' }] })
  assert.is(specOf('new').pod.hostNamespaces, undefined)
})

test('the default network mode keeps an image isolated with a warning, also when the app is sent back', async () => {
  const { admin, put, specOf } = await startMarathon()
  const created = await put('/v2/apps/web', { ...image(), hostNetwork: true })
  assert.match(String(created.headers.warning), 'container.docker.network')
  await put('/v2/apps/web', await readApp(admin, 'web'))
  assert.is(specOf('web').pod.hostNamespaces, undefined)
  await put('/v2/apps/web', image({ network: 'HOST' }))
  assert.equal(specOf('web').pod.hostNamespaces, ['network'])
})

test('fetching a file from the node requires the host-mounts permission', async () => {
  const { operator, put, specOf } = await startMarathon()
  const plain = await operator()
  for (const uri of ['file:///srv/a b.tgz', '/srv/a b.tgz', 'FILE://localhost/srv/a%20b.tgz']) {
    assert.match(
      expectStatus(await plain('POST', '/v2/apps', { id: 'a', cmd: 'a', uris: [uri] }), 403).text,
      'host-mounts',
    )
    expectStatus(await plain('POST', JOBS, { ...JOB, fetch: [{ uri }] }), 403)
    await put('/v2/apps/web', { cmd: 'a', uris: [uri] })
    assert.equal(specOf('web').pod.containers[0]?.downloads, [{ url: 'file:///srv/a%20b.tgz' }])
  }
})

test('a security setting that Tutti cannot enforce is rejected', async () => {
  const { admin, names } = await startMarathon()
  const volume = (fields: JsonMap) => image({}, { volumes: [{ containerPath: '/a', ...fields }] })
  const labels = { 'tutti.sites': 'shop.example.com', HAPROXY_0_AUTH: 'ann:hash' }
  const apps: readonly (readonly [fields: JsonMap, message: string])[] = [
    [image({ network: 'NONE' }), 'NONE'],
    [{ ...image(), networks: [{ mode: 'none' }] }, 'none'],
    [image({ parameters: [{ key: 'network', value: 'none' }] }), 'host or bridge'],
    [{ ...image({ parameters: [{ key: 'user', value: 'nobody' }] }), user: 'root' }, 'only one'],
    [volume({ hostPath: '/a', mode: 'READONLY' }), 'RO or RW'],
    [volume({ hostPath: '/a', readOnly: true }), 'readOnly'],
    [volume({ external: { name: 'a', options: { 'dvdi/encrypted': 'true' } } }), 'encrypted'],
    [{ ...image(), labels }, 'HAPROXY_0_AUTH'],
    [{ ...image(), constraints: 'rack:IS:safe' }, 'constraints'],
  ]
  for (const [fields, message] of apps)
    assert.match(expectStatus(await admin('POST', '/v2/apps', { id: 'web', ...fields }), 422).text, message)
  const command = { name: 'two', exec: { command: { shell: 'true' } } }
  for (const [fields, message] of [
    [{ containers: [ONE], linuxInfo: { ipcInfo: { mode: 'PRIVATE' } } }, 'linuxInfo'],
    [{ containers: [ONE, command] }, 'every container'],
  ] as const)
    assert.match(expectStatus(await admin('POST', '/v2/pods', { id: 'pair', ...fields }), 422).text, message)
  expectStatus(await admin('POST', JOBS, { ...JOB, container: { image: 'a', network: 'NONE' } }), 400)
  assert.equal(names(), [])
})

test('an app stored by an earlier version is returned unchanged, and can be scaled', async () => {
  const { admin, put, world, specOf } = await startMarathon()
  const portDefinitions = [{ port: 10_005, name: 'default', protocol: 'tcp' }]
  for (const network of ['HOST', 'NONE']) {
    const document = { id: `/${network.toLowerCase()}`, ...image({ network }), portDefinitions }
    const spec = APPS.read(document, null)
    const manifest = { dialect: APPS.name, text: JSON.stringify(document) }
    world.log.commit({ type: 'workload/Apply', spec, manifest, checkIndex: null, atMs: AT_MS })
    await put(`/v2/apps/${spec.name}`, { instances: 3 })
    assert.equal(specOf(spec.name), { ...spec, count: 3 })
    assert.equal((await readApp(admin, spec.name)).portDefinitions, portDefinitions)
  }
})

test('environment variables list all endpoints of a pod, and the unpublished ports of an app', async () => {
  const { admin, put, world, state, specOf } = await startMarathon()
  const containers = [
    { ...ONE, endpoints: [{ name: 'web-1', hostPort: 20_500 }] },
    { ...ONE, name: 'two', endpoints: [{ name: 'admin', containerPort: 81, hostPort: 20_501 }] },
  ]
  expectStatus(await admin('POST', '/v2/pods', { id: 'pair', containers }), 201)
  await put('/v2/apps/web', {
    ...image({}, { portMappings: [{ containerPort: 80 }] }),
    networks: [{ mode: 'container', name: 'back' }],
    healthChecks: [{ port: 81 }],
  })
  world.settle()
  const variablesOf = (name: string, prefix: RegExp) => {
    const pod = [...state.pods.values()].find(({ workload }) => workload === name)!
    const template = specOf(name).pod
    const node = state.nodes.get(pod.node)!
    const source = {
      cluster: 'c1',
      node,
      pod,
      template,
      workloadIndex: 1,
      lacksSandbox: false,
      isBatch: false,
    }
    const all = marathonVariables(source, template.containers[0]!, state)
    return Object.fromEntries(Object.entries(all).filter(([key]) => prefix.test(key)))
  }
  assert.equal(variablesOf('pair', /^(?:ENDPOINT|EP)_/), {
    ENDPOINT_WEB_1: '20500',
    EP_HOST_WEB_1: '20500',
    ENDPOINT_ADMIN: '81',
    EP_HOST_ADMIN: '20501',
    EP_CONTAINER_ADMIN: '81',
  })
  assert.equal(variablesOf('web', /^PORT[S\d]/), { PORTS: '80', PORT0: '80' })
})

test.run()
