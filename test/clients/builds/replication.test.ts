/**
 * Replication of built images between Docker's two image stores, and their survival of `docker image prune`. Ash has
 * the classic store, and birch has containerd's.
 */
import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readJson } from '../../../cli/client/http.ts'
import type { ImageView } from '../../../node/dialects/native/schema/images.ts'
import { copyNameOf } from '../../../node/runtime/images/name.ts'
import { REGISTRY_USER, startImageRegistry } from '../../contract/docker/image-registry.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import type { LocalCluster } from '../../harness/local-cluster.ts'
import { DOCKER_ENGINE_26 } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { until } from '../../harness/run-command.ts'
import {
  adminOf,
  buildProject,
  clientOf,
  createTenant,
  folderWith,
  inline,
  startBuildCluster,
  tutti,
  type User,
  WITHIN_MS,
} from './build-cluster.ts'

const dockerd = need(DOCKER_ENGINE_26)
const POLL_MS = 250

let engines: readonly DockerEngine[]
let cluster: LocalCluster
let admin: User
let empty: string

test.before(async () => {
  engines = await Promise.all([startDockerEngine(), startDockerEngine({ containerdStore: dockerd })])
  cluster = await startBuildCluster(engines)
  admin = adminOf(cluster)
  empty = folderWith(cluster, {})
})

test.after(async () => {
  await cluster?.stop()
  for (const engine of engines ?? []) engine.close()
})

const build = async (user: User, name: string, node: string, version = 1): Promise<string> => {
  const lines = [
    `FROM ${TEST_IMAGE}`,
    `RUN echo ${name} ${version} > /text`,
    'STOPSIGNAL SIGKILL',
    'CMD ["sleep", "1000"]',
  ]
  const web = inline(lines, { args: { 'constraint:node': `=${node}` } })
  const { images } = await buildProject(user, empty, { name, services: { web } })
  return images.get(`${name}-web`)!
}

/** Runs one pod on each node. Resolves when the rollout is done. */
const deploy = async (name: string, image: string): Promise<void> => {
  const client = clientOf(admin)
  await client.apply({
    spec: { name, kind: 'global', update: { minReady: '1ms' }, pod: { containers: [{ image }] } },
  })
  let seen = ''
  const isDone = async (): Promise<true | null> => {
    const pods = await client.pods({ workload: name })
    seen = JSON.stringify(pods)
    const running = pods.filter(
      ({ state, containers }) => state === 'running' && containers[0]?.image?.startsWith(image),
    )
    const { update } = await client.workload(name)
    return (pods.length === 2 && running.length === 2 && (update?.state ?? 'done') === 'done') || null
  }
  await until(`${image} to run on both nodes`, WITHIN_MS, isDone, () => seen, POLL_MS)
}

const findImage = async (name: string): Promise<ImageView | undefined> =>
  (await clientOf(admin).images()).find(each => each.name === name)

/**
 * An image that no pod uses. The first test builds it, so that the periodic replication copies it while the other tests
 * run.
 */
let unused: string

test("a tenant's image list has only its own images", async () => {
  const tenant = await createTenant(cluster, 'shop')
  unused = await build(tenant, 'shop', 'birch')
  const { items } = JSON.parse(await tutti(tenant, 'images', '-o', 'json')) as { items: ImageView[] }
  assert.equal(
    items.map(({ name }) => name),
    [unused, 'tutti.internal/shop/shop-web:latest'],
  )
})

test('an image runs on the other image store, in both directions, and clients see one image id', async () => {
  const deployFrom = async (node: string): Promise<void> => {
    const image = await build(admin, node, node)
    await deploy(node, image)
    const { id, nodes, workloads } = (await findImage(image))!
    assert.equal([nodes, workloads], [['ash', 'birch'], [node]])
    for (const position of [0, 1]) {
      const client = clientOf(adminOf(cluster, position))
      assert.is(
        ((await readJson(await client.engine('GET', `images/${image}/json`))) as { Id: string }).Id,
        id,
      )
      await readJson(await client.engine('GET', `images/${image}/history`))
    }
    const other = node === 'ash' ? 'birch' : 'ash'
    const web = inline([`FROM ${image}`, 'RUN cat /text'], { args: { 'constraint:node': `=${other}` } })
    assert.match(
      (await buildProject(admin, empty, { name: `from-${node}`, services: { web } })).output,
      `  ${node} 1\n`,
    )
  }
  await Promise.all(['ash', 'birch'].map(deployFrom))
})

test('a replica survives docker image prune, and a rollback to a lost image leaves the pods running', async () => {
  const client = clientOf(admin)
  const first = await build(admin, 'app', 'ash')
  await deploy('app', first)
  await deploy('app', await build(admin, 'app', 'ash', 2))
  for (const engine of engines) engine.docker('image', 'prune', '--force')
  assert.match(
    await tutti(admin, 'images', first),
    /\napp-web:\w{12} +[\d.]+M +\d+s +ash,birch +app \(rollback\)\n/,
  )

  const { id } = (await findImage(first))!
  const podIds = async (): Promise<unknown> => (await client.pods({ workload: 'app' })).map(pod => pod.id)
  const before = await podIds()
  const refusal = (): Promise<string> => client.rollback('app', null).then(String, thrown => thrown.message)
  engines[0]!.docker('rmi', '--force', first)
  engines[1]!.docker('rmi', '--force', copyNameOf(id))
  assert.match(await refusal(), `no node has the image ${first}`)
  assert.equal(await podIds(), before)
})

test("an image in containerd's store is replicated to a second node, and its owner can remove both copies", async () => {
  await until(
    'the image to be replicated',
    WITHIN_MS,
    async () => (await findImage(unused))?.nodes.length === 2 || null,
    undefined,
    POLL_MS,
  )
  const { id } = (await findImage(unused))!
  const client = clientOf(await createTenant(cluster, 'shop'))
  for (const name of ['tutti.internal/shop/shop-web:latest', unused])
    await readJson(await client.engine('DELETE', `images/${name}`))
  assert.not(
    (await clientOf(admin).images()).some(each => each.id === id),
    'no engine has the image',
  )
})

test("containerd's store pushes a multi-platform image that the classic store can pull", async () => {
  const registry = await startImageRegistry(join(cluster.directory, 'registry'))
  const auth = Buffer.from(`${REGISTRY_USER.name}:${REGISTRY_USER.password}`).toString('base64')
  const folder = folderWith(cluster, { Dockerfile: 'FROM scratch\nCOPY busybox /' })
  copyFileSync('/bin/busybox', join(folder, 'busybox'))
  writeFileSync(
    join(cluster.directory, 'config.json'),
    JSON.stringify({ auths: { [registry.host]: { auth } } }),
  )
  process.env.DOCKER_CONFIG = cluster.directory
  try {
    const image = `${registry.host}/kinds:1`
    const web = { image, build: { context: '.', platforms: ['linux/amd64', 'linux/arm64'] } }
    await buildProject(adminOf(cluster, 1), folder, { name: 'kinds', services: { web } }, { pushes: true })
    assert.match(
      engines[1]!.docker('images', `${registry.host}/kinds`),
      'linux-arm64',
      'birch built the image',
    )
    engines[0]!.docker('pull', '--platform', 'linux/arm64', image)
    assert.is(engines[0]!.docker('image', 'inspect', '--format', '{{.Architecture}}', image), 'arm64\n')
  } finally {
    delete process.env.DOCKER_CONFIG
    await registry.stop()
  }
})

test.run()
