/**
 * Image commands of the docker CLI. Each node has its own engine or none, but clients see the cluster as one engine.
 */
import { spawn } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { type ImageRegistry, REGISTRY_USER, startImageRegistry } from '../contract/docker/image-registry.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { needDockerClients } from '../harness/prerequisites/clients.ts'
import { until } from '../harness/run-command.ts'
import { DockerClient } from './docker-client.ts'

const READY_WITHIN_MS = 60_000
const SOON_MS = 30_000

const directory = mkdtempSync(join(tmpdir(), 'tutti-images-'))
const [newest, ...older] = needDockerClients().map(program => new DockerClient(program))
const docker = newest!
let cluster: LocalCluster
let engines: readonly DockerEngine[]
let registry: ImageRegistry
/** Ash and birch have an engine each, and cedar has none. */
let ash: DemoNode
let birch: DemoNode
let cedar: DemoNode

const addNode = async (engine: DockerEngine | null): Promise<DemoNode> => {
  const isFirst = cluster.nodes.length === 0
  const token = isFirst ? null : await cluster.createToken(1)
  const node = cluster.prepare()
  process.env.DOCKER_HOST = `unix://${engine?.socket}`
  node.start({
    runtime: engine === null ? 'process' : 'docker',
    join: isFirst ? null : cluster.node(0).peerAddress,
    token,
  })
  await node.ready(AbortSignal.timeout(READY_WITHIN_MS))
  return node
}

/** Creates a build context whose Dockerfile has these lines. */
const contextWith = (...lines: readonly string[]): string => {
  const folder = mkdtempSync(join(directory, 'context-'))
  writeFileSync(join(folder, 'Dockerfile'), lines.join('\n'))
  return folder
}

const idOf = (node: DemoNode, image: string): Promise<string> =>
  docker.ok(node, 'image', 'inspect', '--format', '{{.Id}}', image)

const runImage = async (node: DemoNode, image: string): Promise<string> => {
  const name = `reader-${node.name}`
  const output = await docker.ok(node, 'run', '--name', name, image)
  await docker.ok(node, 'rm', '--force', name)
  return output
}

test.before(async () => {
  engines = [await startDockerEngine(), await startDockerEngine()]
  registry = await startImageRegistry(join(directory, 'registry'))
  cluster = LocalCluster.create()
  ash = await addNode(engines[0]!)
  birch = await addNode(engines[1]!)
  cedar = await addNode(null)
})

test.after(async () => {
  for (const client of [docker, ...older]) client.close()
  await cluster?.stop()
  await registry?.stop()
  for (const engine of engines ?? []) engine.close()
  rmSync(directory, { recursive: true, force: true })
})

test('an image built on one node runs on all nodes, also after a rebuild with the same tag', async () => {
  const lines = [`FROM ${TEST_IMAGE}`, 'ARG TEXT=none', 'RUN echo $TEXT > /text', 'CMD ["cat", "/text"]']
  const folder = contextWith(...lines)
  for (const [node, text] of [
    [ash, 'one'],
    [birch, 'two'],
    [cedar, 'three'],
  ] as const) {
    await docker.ok(node, 'build', '--tag', 'app:1', '--build-arg', `TEXT=${text}`, folder)
    const ids = await Promise.all([ash, birch, cedar].map(each => idOf(each, 'app:1')))
    assert.is(new Set(ids).size, 1, 'the tag refers to the same image on every node')
    assert.is(await runImage(ash, 'app:1'), text)
    assert.is(await runImage(birch, 'app:1'), text)
  }
  const listed = await docker.ok(cedar, 'images', '--format', '{{.Repository}}:{{.Tag}}')
  assert.is(listed.split('\n').filter(name => name === 'app:1').length, 1)
  assert.not.match(listed, /tutti/, "Tutti's internal images are hidden")
})

test('a build can use a base image from another node', async () => {
  const base = contextWith(`FROM ${TEST_IMAGE}`, 'RUN echo base > /base')
  await docker.ok(
    ash,
    'build',
    '--quiet',
    '--tag',
    'team/base',
    '--build-arg',
    'constraint:node==birch',
    base,
  )
  assert.match(
    engines[1]!.docker('images', '--quiet', 'team/base'),
    /\w/,
    'the constraint selects the build node',
  )
  const folder = contextWith('ARG BASE', 'FROM $BASE:latest AS first', 'FROM first', 'CMD ["cat", "/base"]')
  const where = ['--build-arg', 'BASE=team/base', '--build-arg', 'constraint:node!=birch']
  await docker.ok(birch, 'build', '--tag', 'derived', ...where, folder)
  assert.is(await runImage(birch, 'derived'), 'base')
  const refusal = await docker.refused(ash, 'build', '--build-arg', 'constraint:node==nosuch', folder)
  assert.match(refusal, /Unable to find a node that satisfies the following conditions/)
})

test('a build can join a cluster network, and resolves its containers by name', async () => {
  await docker.ok(ash, 'network', 'create', 'mynet')
  await docker.ok(ash, 'run', '--detach', '--name', 'peer', '--network', 'mynet', TEST_IMAGE, 'sleep', '1000')
  const where = (await docker.ok(ash, 'inspect', '--format', '{{.Node.Name}}', 'peer')).trim()
  const options = ['--quiet', '--network', 'mynet', '--build-arg', `constraint:node==${where}`]
  await docker.ok(ash, 'build', ...options, contextWith(`FROM ${TEST_IMAGE}`, 'RUN ping -c1 -w5 peer'))
  const refusal = await docker.refused(ash, 'build', '--network', 'nosuch', contextWith(`FROM ${TEST_IMAGE}`))
  assert.match(refusal, 'network nosuch not found')
  await docker.ok(ash, 'rm', '--force', 'peer')
  await docker.ok(ash, 'network', 'rm', 'mynet')
})

test('an image that is in no registry is replicated to a second node', async () => {
  await docker.ok(ash, 'build', '--tag', 'kept', contextWith(`FROM ${TEST_IMAGE}`, 'RUN echo kept > /kept'))
  const id = await idOf(ash, 'kept')
  await until('the other engine to have a copy', SOON_MS, async () =>
    engines.every(engine => engine.docker('images', '--quiet', '--no-trunc').includes(id)) ? true : null,
  )
})

test("push and pull use the client's credentials", async () => {
  const image = `${registry.host}/team/app:1`
  await docker.ok(ash, 'tag', TEST_IMAGE, image)
  assert.match(await docker.refused(birch, 'push', image), /no basic auth credentials/)
  const { name, password } = REGISTRY_USER
  await docker.ok(cedar, 'login', '--username', name, '--password', password, registry.host)
  assert.match(await docker.ok(birch, 'push', image), /digest: sha256:/)
  const id = await idOf(ash, image)
  await docker.ok(cedar, 'rmi', image)
  assert.match(await docker.refused(ash, 'image', 'inspect', image), /No such image/)
  assert.match(await docker.ok(cedar, 'pull', image), /Status: Downloaded newer image/)
  assert.is(await idOf(birch, image), id)
  await docker.ok(cedar, 'logout', registry.host)
  assert.match(await docker.refused(ash, 'pull', `${registry.host}/team/app:2`), /no basic auth|unauthorized/)
})

test('rmi removes one tag at a time, and deletes the image with its last tag', async () => {
  const folder = contextWith(`FROM ${TEST_IMAGE}`, 'RUN echo gone > /gone')
  await docker.ok(ash, 'build', '--tag', 'gone:1', '--tag', 'gone:2', folder)
  const id = await idOf(birch, 'gone:1')
  assert.is(await docker.ok(birch, 'rmi', 'gone:1'), 'Untagged: gone:1')
  await docker.ok(birch, 'create', '--name', 'user', 'gone:2', 'true')
  assert.match(await docker.refused(birch, 'rmi', 'gone:2'), /conflict: .* is using its referenced image/)
  await docker.ok(ash, 'rm', 'user')
  assert.match(await docker.ok(birch, 'rmi', 'gone:2'), new RegExp(`Untagged: gone:2\\nDeleted: ${id}`))
  for (const engine of engines)
    assert.not.match(engine.docker('images', '--quiet', '--no-trunc'), new RegExp(id))
})

test('save bundles images from several nodes, and loading a truncated archive changes nothing', async () => {
  const folder = contextWith(`FROM ${TEST_IMAGE}`, 'ARG N', 'RUN echo $N > /n')
  for (const name of ['ash', 'birch'])
    await docker.ok(
      ash,
      'build',
      '--tag',
      `on-${name}`,
      '--build-arg',
      `N=${name}`,
      '--build-arg',
      `constraint:node==${name}`,
      folder,
    )
  const archive = join(directory, 'images.tar')
  await docker.ok(cedar, 'save', '--output', archive, 'on-ash', 'on-birch')
  await docker.ok(cedar, 'rmi', 'on-ash', 'on-birch')
  const half = join(directory, 'half.tar')
  writeFileSync(half, readFileSync(archive).subarray(0, 900_000))
  assert.match(await docker.refused(cedar, 'load', '--input', half), /unexpected EOF/)
  assert.match(await docker.refused(ash, 'image', 'inspect', 'on-ash'), /No such image/)
  assert.match(await docker.ok(birch, 'load', '--input', archive), /Loaded image: on-birch:latest/)
  assert.match(await idOf(ash, 'on-ash'), /^sha256:/)
})

test('a build is cancelled when its client disconnects', async () => {
  const folder = contextWith(`FROM ${TEST_IMAGE}`, 'RUN sleep 1234')
  const running = (): string => engines[1]!.docker('ps', '--no-trunc', '--format', '{{.Command}}')
  const [program = '', ...args] = docker.argv(cedar, [
    'build',
    '--build-arg',
    'constraint:node==birch',
    folder,
  ])
  const build = spawn(program, args, { env: docker.environment, stdio: 'ignore' })
  try {
    await until('the build to run', SOON_MS, async () => (running().includes('sleep 1234') ? true : null))
  } finally {
    build.kill('SIGKILL')
  }
  await until('the build container to stop', SOON_MS, async () =>
    running().includes('sleep 1234') ? null : true,
  )
})

test('older clients can build too', async () => {
  for (const client of older)
    assert.match(await client.ok(birch, 'build', '--quiet', contextWith(`FROM ${TEST_IMAGE}`)), /^sha256:/)
})

test.run()
