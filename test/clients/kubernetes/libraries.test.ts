/**
 * The Kubernetes client libraries for Node and Python: list, watch, create, patch and exec, also while their node
 * restarts.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { fileURLToPath } from 'node:url'
import {
  AppsV1Api,
  CoreV1Api,
  Exec,
  KubeConfig,
  makeInformer,
  PatchStrategy,
  setHeaderOptions,
  type V1Deployment,
  type V1Status,
} from '@kubernetes/client-node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../../cli/demo/demo-node.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { KUBERNETES_PY } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { run, until } from '../../harness/run-command.ts'

const WITHIN_MS = 60_000
const SCRIPT = fileURLToPath(new URL('library.py', import.meta.url))

let engine: DockerEngine
let cluster: LocalCluster

/** Returns the contents of a kubeconfig for one node. */
const fetchKubeconfig = async (node: DemoNode): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(node, ['kubeconfig', '--print'])
  assert.is(code, 0, stderr)
  return stdout
}

const clientFor = async (node: DemoNode): Promise<KubeConfig> => {
  const config = new KubeConfig()
  config.loadFromString(await fetchKubeconfig(node))
  return config
}

const deployment = (name: string): V1Deployment => ({
  metadata: { name },
  spec: {
    replicas: 1,
    selector: { matchLabels: { app: name } },
    template: {
      metadata: { labels: { app: name } },
      spec: {
        terminationGracePeriodSeconds: 0,
        containers: [{ name: 'main', image: TEST_IMAGE, command: ['sleep', '100000'] }],
      },
    },
  },
})

test.before(async () => {
  engine = await startDockerEngine()
  cluster = await LocalCluster.startOn(engine, 3)
})

test.after(async () => {
  await cluster?.stop()
  engine?.close()
})

test('the Node client creates, patches, lists and executes', async () => {
  const config = await clientFor(cluster.node(0))
  const [apps, core] = [config.makeApiClient(AppsV1Api), config.makeApiClient(CoreV1Api)]
  const namespace = 'default'
  const created = await apps.createNamespacedDeployment({ namespace, body: deployment('node-client') })
  assert.is(created.spec?.replicas, 1)
  const patched = await apps.patchNamespacedDeployment(
    { namespace, name: 'node-client', body: { spec: { replicas: 2 } } },
    setHeaderOptions('content-type', PatchStrategy.MergePatch),
  )
  assert.is(patched.spec?.replicas, 2)
  assert.is(patched.spec?.template.spec?.containers[0]?.image, TEST_IMAGE)
  const pods = await until('two pods to run', WITHIN_MS, async () => {
    const { items } = await core.listNamespacedPod({ namespace, labelSelector: 'app=node-client' })
    const running = items.filter(({ status }) => status?.phase === 'Running')
    return running.length === 2 ? running : null
  })
  const output = new PassThrough()
  const status = await new Promise<V1Status>((resolve, reject) => {
    new Exec(config)
      .exec(
        namespace,
        pods[0]!.metadata!.name!,
        'main',
        ['sh', '-c', 'echo hello; exit 3'],
        output,
        null,
        null,
        false,
        resolve,
      )
      .catch(reject)
  })
  assert.is(status.details?.causes?.[0]?.message, '3')
  assert.is(String(output.read()), 'hello\n')
  await apps.deleteNamespacedDeployment({ namespace, name: 'node-client' })
})

test('an informer misses nothing while the node that it is connected to restarts', async () => {
  const [writer, restarted] = [cluster.node(0), cluster.node(1)]
  const apps = (await clientFor(writer)).makeApiClient(AppsV1Api)
  const config = await clientFor(restarted)
  const own = config.makeApiClient(AppsV1Api)
  const namespace = 'default'
  const informer = makeInformer(config, `/apis/apps/v1/namespaces/${namespace}/deployments`, () =>
    own.listNamespacedDeployment({ namespace }),
  )
  const seen = new Map<string, string>()
  informer.on('add', ({ metadata }) => void seen.set(metadata!.name!, 'there'))
  informer.on('delete', ({ metadata }) => void seen.set(metadata!.name!, 'gone'))
  // As the library's manual recommends: a broken connection emits an error, and the caller restarts the informer.
  let isOver = false
  const again = (): void => {
    if (!isOver) void informer.start().catch(again)
  }
  informer.on('error', () => void setTimeout(again, 200))
  await informer.start()
  const names = Array.from({ length: 12 }, (_, number) => `seen-${number}`)
  const create = (name: string) =>
    apps.createNamespacedDeployment({
      namespace,
      body: { ...deployment(name), spec: { ...deployment(name).spec!, replicas: 0 } },
    })
  for (const name of names.slice(0, 4)) await create(name)
  // An informer that lists again reports no deletion of an object that it never saw.
  await until(
    'the informer to see the first objects',
    WITHIN_MS,
    () => names.slice(0, 4).every(name => seen.has(name)) || null,
  )
  await restarted.stop()
  for (const name of names.slice(4, 8)) await create(name)
  await apps.deleteNamespacedDeployment({ namespace, name: names[0]! })
  restarted.start({ runtime: 'docker', join: null, token: null })
  await restarted.ready(AbortSignal.timeout(WITHIN_MS))
  for (const name of names.slice(8)) await create(name)
  await apps.deleteNamespacedDeployment({ namespace, name: names[1]! })
  await until('the informer to see every change', WITHIN_MS, async () =>
    names.every((name, at) => seen.get(name) === (at < 2 ? 'gone' : 'there')) ? true : null,
  )
  isOver = true
  await informer.stop()
})

test('the Python client creates, watches, patches, lists, executes and deletes', async () => {
  const kubeconfig = join(cluster.directory, 'kubeconfig')
  writeFileSync(kubeconfig, await fetchKubeconfig(cluster.node(2)), { mode: 0o600 })
  const { code, stdout, stderr } = await run(need(KUBERNETES_PY), [SCRIPT, 'python-client', TEST_IMAGE], {
    timeoutMs: 2 * WITHIN_MS,
    env: { PATH: process.env.PATH, KUBECONFIG: kubeconfig },
  })
  assert.is(code, 0, stderr)
  assert.equal(stdout.trim().split('\n'), ['created', 'watched', 'patched', 'listed', 'executed', 'deleted'])
})

test.run()
