/** Everyday commands with kubectl 1.32 and Debian's 1.20, each in its own namespace. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { needKubectl, needOldKubectl } from '../../harness/prerequisites/clients.ts'
import { KubectlClient } from '../kubectl-client.ts'

const TIMEOUT = '--timeout=25s'

const clients: KubectlClient[] = []
let engine: DockerEngine
let cluster: LocalCluster

const namespaceOf = ({ version }: KubectlClient): string => `v${version.replace('.', '-')}`

/** Registers a test that runs with every kubectl version. Each test depends on the previous ones. */
const each = (
  rule: string,
  check: (kubectl: (...args: readonly string[]) => Promise<string>, client: KubectlClient) => Promise<void>,
): void => {
  test(rule, async () => {
    await Promise.all(
      clients.map(client =>
        check((...args) => client.ok(...args, '--namespace', namespaceOf(client)), client),
      ),
    )
  })
}

const manifest = (greeting: string): string =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'List',
    items: [
      { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'settings' }, data: { greeting } },
      {
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'web' },
        spec: {
          replicas: 1,
          selector: { matchLabels: { app: 'web' } },
          template: {
            metadata: { labels: { app: 'web' } },
            spec: {
              terminationGracePeriodSeconds: 0,
              containers: [
                {
                  name: 'main',
                  image: TEST_IMAGE,
                  imagePullPolicy: 'IfNotPresent',
                  command: ['sh', '-c', `echo ${greeting}; exec sleep 1000`],
                },
              ],
            },
          },
        },
      },
      {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { name: 'web' },
        spec: { selector: { app: 'web' }, ports: [{ port: 80 }] },
      },
    ],
  })

const apply = async (client: KubectlClient, greeting: string): Promise<readonly string[]> => {
  const args = ['apply', '--filename', '-', '--namespace', namespaceOf(client)]
  const { code, stdout, stderr } = await client.run(args, manifest(greeting))
  assert.equal([code, stderr], [0, ''])
  return stdout.trimEnd().split('\n')
}

test.before(async () => {
  engine = await startDockerEngine()
  cluster = await LocalCluster.startOn(engine, 1)
  const programs = new Map([needKubectl(), needOldKubectl()].map(program => [program.version, program]))
  for (const program of programs.values())
    clients.push(await KubectlClient.create(program, cluster, cluster.node(0)))
})

test.after(async () => {
  for (const client of clients) client.close()
  await cluster?.stop()
  engine?.close()
})

each('apply creates objects, and reports them as unchanged the second time', async (kubectl, client) => {
  await client.ok('create', 'namespace', namespaceOf(client))
  const created = ['configmap/settings created', 'deployment.apps/web created', 'service/web created']
  assert.equal(await apply(client, 'hello'), created)
  assert.equal(
    await apply(client, 'hello'),
    created.map(line => line.replace('created', 'unchanged')),
  )
  assert.match(await kubectl('rollout', 'status', 'deployment/web', TIMEOUT), /successfully rolled out$/)
})

each('get and describe show the objects and their events', async kubectl => {
  assert.match(
    await kubectl('get', 'deployments'),
    /^NAME +READY +UP-TO-DATE +AVAILABLE +AGE\nweb +1\/1 +1 +1 /,
  )
  assert.match(await kubectl('get', 'pods', '--output=wide'), /\nweb-\S+ +1\/1 +Running +0 /)
  assert.match(await kubectl('get', 'all'), /deployment.apps\/web/)
  assert.is(await kubectl('get', 'cm', 'settings', '--output=jsonpath={.data.greeting}'), 'hello')
  const deployment = await kubectl('describe', 'deployment', 'web')
  assert.match(deployment, /1 desired \| 1 updated \| 1 total \| 1 available/)
  assert.match(deployment, /ScalingReplicaSet .* Scaled up replica set web-\w+ from 0 to 1/)
  const pod = await kubectl('describe', 'pod', '--selector=app=web')
  for (const reason of ['Scheduled', 'Created', 'Started'])
    assert.match(pod, new RegExp(`Normal +${reason} `))
  assert.match(await kubectl('describe', 'service', 'web'), /Port: +<unset> +80\/TCP/)
  assert.match(await kubectl('get', 'events'), /Normal +Scheduled +pod\/web-/)
})

each("logs shows the output of a Deployment's pod", async kubectl => {
  assert.is(await kubectl('logs', 'deployment/web'), 'hello')
})

each('scale changes the number of pods', async kubectl => {
  assert.is(await kubectl('scale', 'deployment/web', '--replicas=2'), 'deployment.apps/web scaled')
  await kubectl('rollout', 'status', 'deployment/web', TIMEOUT)
  assert.is(await kubectl('get', 'deployment', 'web', '--output=jsonpath={.status.readyReplicas}'), '2')
})

each('rollout follows an update, undoes it and restarts the pods', async (kubectl, client) => {
  assert.ok((await apply(client, 'servus')).includes('deployment.apps/web configured'))
  await kubectl('rollout', 'status', 'deployment/web', TIMEOUT)
  assert.is((await kubectl('rollout', 'history', 'deployment/web')).match(/^\d+ /gm)?.length, 2)
  assert.match(await kubectl('rollout', 'undo', 'deployment/web'), /^deployment.apps\/web rolled back/)
  await kubectl('rollout', 'status', 'deployment/web', TIMEOUT)
  assert.match(await kubectl('get', 'deployment', 'web', '--output=yaml'), /echo hello;/)
  assert.match(await kubectl('rollout', 'restart', 'deployment/web'), /restarted$/)
})

each('delete removes the objects, and waits until they are gone', async (kubectl, client) => {
  assert.match(await kubectl('delete', 'deployment,service', 'web', TIMEOUT), /"web" deleted/)
  assert.is(await kubectl('get', 'deployments,services', '--output=name'), '')
  await client.ok('delete', 'namespace', namespaceOf(client), TIMEOUT)
})

test.run()
