/**
 * The network and volume commands of the docker CLI, on three nodes with two engines. Error messages are compared with
 * a real engine's.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { needDockerClients } from '../harness/prerequisites/clients.ts'
import { until } from '../harness/run-command.ts'
import { DockerClient } from './docker-client.ts'

const READY_WITHIN_MS = 60_000
const SLEEP = [TEST_IMAGE, 'sleep', '1000'] as const

const docker = new DockerClient(needDockerClients()[0]!)
const engines: DockerEngine[] = []
let cluster: LocalCluster
/** Ash and birch share an engine, and cedar has its own. */
let [ash, birch, cedar]: DemoNode[] = []

const startNode = async (engine: DockerEngine, first: DemoNode | null): Promise<DemoNode> => {
  process.env.DOCKER_HOST = `unix://${engine.socket}`
  const token = first === null ? null : await cluster.createToken(1)
  const node = cluster.prepare()
  node.start({ runtime: 'docker', join: first?.peerAddress ?? null, token })
  await node.ready(AbortSignal.timeout(READY_WITHIN_MS))
  return node
}

test.before(async () => {
  engines.push(await startDockerEngine(), await startDockerEngine())
  cluster = LocalCluster.create()
  ash = await startNode(engines[0]!, null)
  birch = await startNode(engines[0]!, ash)
  cedar = await startNode(engines[1]!, ash)
})

test.after(async () => {
  docker.close()
  await cluster?.stop()
  for (const engine of engines) engine.close()
})

/** Runs a container on `node`, pinned by a volume that is created there. */
const runOn = async (node: DemoNode, name: string, ...options: readonly string[]): Promise<string> => {
  await docker.ok(ash!, 'volume', 'create', `${node.name}/${name}-home`)
  return docker.ok(cedar!, 'run', '-d', '--name', name, '-v', `${name}-home:/home`, ...options, ...SLEEP)
}

/** Resolves `name` inside the container. Null if it does not resolve. */
const addressFor = async (container: string, name: string): Promise<string | null> => {
  const ping = ['exec', container, 'sh', '-c', `ping -c1 -w1 ${name} 2>&1`]
  const { stdout } = await docker.run(birch!, ping)
  return /^PING \S+ \(([\d.]+)\)/m.exec(stdout)?.[1] ?? null
}

const awaitAddress = (container: string, name: string): Promise<string> =>
  until(`${container} to resolve ${name}`, READY_WITHIN_MS, () => addressFor(container, name))

test('containers in a network resolve each other by name, alias and short id, also after network connect', async () => {
  const id = await docker.ok(ash!, 'network', 'create', '--label', 'app=shop', 'front')
  assert.is(await docker.ok(cedar!, 'network', 'ls', '-q', '--no-trunc', '--filter', 'label=app=shop'), id)
  const web = await runOn(ash!, 'web', '--network', 'front', '--network-alias', 'www')
  await runOn(birch!, 'db')
  for (const name of ['web', 'www'])
    assert.is(await addressFor('db', name), null, `${name} is in another network`)
  await docker.ok(cedar!, 'network', 'connect', '--alias', 'store', 'front', 'db')
  for (const name of ['web', 'www', web.slice(0, 12)]) await awaitAddress('db', name)
  await awaitAddress('web', 'store')
  const inspected = await docker.ok(
    birch!,
    'network',
    'inspect',
    'front',
    '-f',
    '{{range .Containers}}{{.Name}} {{end}}',
  )
  assert.equal(inspected.trim().split(' ').sort(), ['db', 'web'])
  assert.match(await docker.refused(ash!, 'network', 'rm', 'front'), 'has active endpoints')
  await docker.ok(ash!, 'network', 'disconnect', 'front', 'db')
  await until(
    'the name to stop resolving',
    READY_WITHIN_MS,
    async () => (await addressFor('db', 'web')) === null || null,
  )
})

test('a container that is disconnected and reconnected before its start resolves by its new alias', async () => {
  await docker.ok(ash!, 'volume', 'create', 'ash/api-home')
  await docker.ok(ash!, 'create', '--name', 'api', '--network', 'front', '-v', 'api-home:/home', ...SLEEP)
  await docker.ok(birch!, 'network', 'disconnect', 'front', 'api')
  await docker.ok(cedar!, 'network', 'connect', '--alias', 'service', 'front', 'api')
  await docker.ok(cedar!, 'start', 'api')
  await awaitAddress('web', 'service')
  await docker.ok(cedar!, 'rm', '-f', 'api')
})

test('a volume keeps its files on one node, cannot be removed while in use, and can be removed afterwards', async () => {
  const home = await docker.ok(cedar!, 'volume', 'inspect', 'web-home', '-f', '{{.Mountpoint}}')
  assert.match(home, /\/volumes\/.*\/_data$/)
  await docker.ok(birch!, 'exec', 'web', 'sh', '-c', 'echo kept > /home/file')
  assert.match(await docker.refused(cedar!, 'volume', 'rm', 'web-home'), 'volume is in use - [')
  await docker.ok(cedar!, 'rm', '-f', 'web')
  const read = ['run', '-d', '--name', 'reader', '-v', 'web-home:/data', '-v', '/scratch', ...SLEEP]
  await docker.ok(birch!, ...read)
  assert.is(await docker.ok(ash!, 'exec', 'reader', 'cat', '/data/file'), 'kept')
  const listVolumes = (): Promise<string> => docker.ok(ash!, 'volume', 'ls', '-q', '--filter', 'name=')
  const before = (await listVolumes()).split('\n').filter(name => name.length === 64)
  assert.is(before.length, 1, 'there is one anonymous volume')
  await docker.ok(ash!, 'rm', '-f', '-v', 'reader')
  assert.not.match(await listVolumes(), before[0]!)
  await docker.ok(birch!, 'volume', 'rm', 'web-home')
  assert.not.match(await listVolumes(), 'web-home')
})

test('network and volume events are reported by a node other than the one that handled the request', async () => {
  const listEvents = async (...filters: readonly string[]): Promise<readonly string[]> => {
    const options = ['--since', '10m', '--until', '0s', '--format', '{{.Type}} {{.Action}}']
    const chosen = filters.flatMap(filter => ['--filter', filter])
    return (await docker.ok(birch!, 'events', ...options, ...chosen)).split('\n')
  }
  assert.equal((await listEvents('network=front')).slice(0, 2), ['network create', 'network connect'])
  assert.equal((await listEvents('volume=web-home')).slice(0, 2), ['volume create', 'volume mount'])
})

test("invalid network and volume commands fail with a real engine's messages", async () => {
  // Not compared: for newer clients, a real engine creates a duplicate network, and then finds neither by name.
  assert.match(
    await docker.refused(ash!, 'network', 'create', 'front'),
    'network with name front already exists',
  )
  const real = `unix://${engines[1]!.socket}`
  for (const host of [ash!, real]) {
    await docker.ok(host, 'network', 'create', 'taken')
    await docker.ok(host, 'run', '-d', '--name', 'user', '--network', 'taken', ...SLEEP)
  }
  const withoutIds = (text: string): string => text.replace(/[0-9a-f]{64}/g, 'ID')
  for (const command of [
    'network create bridge',
    'network create -d host other',
    'network create -d nosuch other',
    'network rm nope',
    'network rm bridge',
    'network rm taken',
    'network inspect nope',
    'network connect nope user',
    'network connect taken nope',
    'network connect taken user',
    'network connect host user',
    'network connect none user',
    'network disconnect bridge user',
    'volume rm nope',
    'volume inspect nope',
    'volume create a',
    'volume create -d nosuch other',
    'volume create -o foo=bar other',
    'volume create -o type=nfs other',
  ]) {
    const [fromCluster, fromEngine] = await Promise.all(
      [ash!, real].map(host => docker.refused(host, ...command.split(' '))),
    )
    assert.is(withoutIds(fromCluster!), withoutIds(fromEngine!), command)
  }
})

test.run()
