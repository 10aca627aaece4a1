/**
 * Client interoperability: a workload created by `kubectl`, `docker`, `tutti` or the Marathon API can be read, updated
 * and removed by the others, and loses no field.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { needDockerClients, needKubectl } from '../../harness/prerequisites/clients.ts'
import { until } from '../../harness/run-command.ts'
import { clientOf } from '../api-client.ts'
import { DockerClient } from '../docker-client.ts'
import { KubectlClient } from '../kubectl-client.ts'

const WITHIN_MS = 60_000

/** Has many fields that neither Docker's services nor workload files can describe. */
const MANIFEST = `
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations: { owner: team-a }
spec:
  replicas: 1
  revisionHistoryLimit: 3
  selector: { matchLabels: { app: web } }
  template:
    metadata:
      labels: { app: web }
      annotations: { checksum/config: abc }
    spec:
      terminationGracePeriodSeconds: 0
      containers:
      - name: main
        image: ${TEST_IMAGE}
        command: [sleep, "100000"]
        env: [{ name: COLOUR, value: blue }]
        readinessProbe: { exec: { command: ["true"] }, periodSeconds: 1, timeoutSeconds: 10 }
      - name: log
        image: ${TEST_IMAGE}
        command: [sleep, "100000"]
`

let engine: DockerEngine
let cluster: LocalCluster
let ash: DemoNode
let docker: DockerClient
let kubectl: KubectlClient

const tutti = async (args: readonly string[], input?: string): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(ash, args, input)
  assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stderr}`)
  return stdout
}

const apply = async (manifest: string): Promise<void> => {
  const { code, stderr } = await kubectl.run(['apply', '-f', '-'], manifest)
  assert.is(code, 0, stderr)
}

const deployment = async (name: string) =>
  JSON.parse(await kubectl.ok('get', 'deployment', name, '-o', 'json'))

const awaitReady = (name: string, count: number): Promise<true> =>
  until(`${count} pods of ${name}`, WITHIN_MS, async () =>
    (await deployment(name)).status.readyReplicas === count ? true : null,
  )

test.before(async () => {
  engine = await startDockerEngine()
  cluster = await LocalCluster.startOn(engine, 1)
  ash = cluster.node(0)
  docker = new DockerClient(needDockerClients().at(-1)!)
  kubectl = await KubectlClient.create(needKubectl(), cluster, ash)
})

test.after(async () => {
  kubectl?.close()
  docker?.close()
  await cluster?.stop()
  engine?.close()
})

test('a Deployment is scaled by tutti and updated by docker, and keeps its other fields', async () => {
  await apply(MANIFEST)
  await awaitReady('web', 1)
  const before = await deployment('web')
  await tutti(['scale', 'web=2'])
  await docker.ok(ash, 'service', 'update', '--detach', '--env-add', 'SHAPE=round', 'web')
  const after = await deployment('web')
  assert.is(after.spec.replicas, 2)
  const [main] = after.spec.template.spec.containers
  assert.equal(main.env, [
    { name: 'COLOUR', value: 'blue' },
    { name: 'SHAPE', value: 'round' },
  ])
  const restored = structuredClone(after)
  restored.spec.replicas = 1
  restored.spec.template.spec.containers[0].env.pop()
  assert.equal(restored.spec, before.spec)
  const last = 'kubectl.kubernetes.io/last-applied-configuration'
  for (const name of ['owner', last])
    assert.is(restored.metadata.annotations[name], before.metadata.annotations[name])
  await apply(MANIFEST)
  const again = await deployment('web')
  assert.is(again.spec.replicas, 1, 'applying the manifest again restores its replicas')
  assert.match(await docker.ok(ash, 'service', 'ls', '--format', '{{.Name}} {{.Replicas}}'), /^web \d\/1$/m)
  await docker.ok(ash, 'service', 'rm', 'web')
  assert.match(await kubectl.refused('get', 'deployment', 'web'), /deployments.apps "web" not found/)
})

test('a Marathon app is also a Deployment and a Swarm service, and each client can update it', async () => {
  const client = await clientOf(cluster)
  const send = async (method: string, path: string, document?: object) => {
    const { status, text } = await client.send(method, `/v2/${path}`, document)
    assert.ok(status < 300, `${method} ${path}: ${status} ${text}`)
    return JSON.parse(text)
  }
  const document = {
    id: '/cart',
    cmd: 'sleep 100000',
    cpus: 0.1,
    mem: 32,
    container: { type: 'DOCKER', docker: { image: TEST_IMAGE } },
    env: { COLOUR: 'blue' },
    labels: { HAPROXY_GROUP: 'external' },
    killSelection: 'OLDEST_FIRST',
  }
  await send('POST', 'apps', document)
  await awaitReady('cart', 1)
  await kubectl.ok('scale', 'deployment/cart', '--replicas=2')
  await awaitReady('cart', 2)
  await docker.ok(ash, 'service', 'scale', '--detach', 'cart=3')
  await docker.ok(ash, 'service', 'update', '--detach', '--env-add', 'SHAPE=round', 'cart')
  const { app } = await send('GET', 'apps/cart')
  const { cmd, container, labels, killSelection } = document
  const expected = { cmd, labels, killSelection, instances: 3, env: { COLOUR: 'blue', SHAPE: 'round' } }
  for (const [field, value] of Object.entries(expected)) assert.equal(app[field], value, field)
  assert.is(app.container.docker.image, container.docker.image)
  await send('PUT', 'apps/cart?force=true', { instances: 1 })
  assert.is((await deployment('cart')).spec.replicas, 1)
  await kubectl.ok('delete', 'deployment', 'cart')
  assert.equal((await send('GET', 'apps')).apps, [])
})

test('a Swarm service is also a Deployment, which kubectl scales, updates and removes', async () => {
  await docker.ok(
    ash,
    'service',
    'create',
    '--detach',
    '--name',
    'api',
    '--env',
    'A=1',
    '--label',
    'tier=back',
    TEST_IMAGE,
    'sleep',
    '100000',
  )
  await awaitReady('api', 1)
  await kubectl.ok('scale', 'deployment/api', '--replicas=2')
  await kubectl.ok('set', 'env', 'deployment/api', 'A-', 'B=2')
  const inspected = await docker.ok(ash, 'service', 'inspect', 'api')
  const [{ Spec }] = JSON.parse(inspected)
  assert.is(Spec.Mode.Replicated.Replicas, 2)
  assert.equal(Spec.TaskTemplate.ContainerSpec.Env, ['B=2'])
  assert.equal(Spec.Labels, { tier: 'back' })
  assert.match(await tutti(['workloads']), /^api /m)
  await kubectl.ok('delete', 'deployment', 'api', '--wait=false')
  assert.not.match(await docker.ok(ash, 'service', 'ls'), /api/)
})

test('docker and kubectl see a tutti workload, and its annotation survives tutti scale', async () => {
  await tutti(['run', '--name', 'job', '--count', '2', TEST_IMAGE, '--', 'sleep', '100000'])
  await awaitReady('job', 2)
  assert.match(await docker.ok(ash, 'ps', '--format', '{{.Names}}'), /^job\.2$/m)
  await kubectl.ok('annotate', 'deployment', 'job', 'note=kept')
  await tutti(['scale', 'job=1'])
  const { spec, metadata } = await deployment('job')
  assert.equal([spec.replicas, metadata.annotations.note], [1, 'kept'])
  await tutti(['rm', 'job'])
  assert.is(await kubectl.ok('get', 'deployments', '-o', 'name'), '')
})

test.run()
