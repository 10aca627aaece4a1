/**
 * Repeated deploys under load, on a node whose image disk has only 1 GB. Ash has that disk, and birch has a large one.
 */
import { rmSync, statfsSync, writeFileSync } from 'node:fs'
import { Agent, get } from 'node:http'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import type { LocalCluster } from '../../harness/local-cluster.ts'
import { must } from '../../harness/run-command.ts'
import {
  addNode,
  adminOf,
  buildProject,
  clientOf,
  folderWith,
  inline,
  startBuildCluster,
  tutti,
  type User,
} from './build-cluster.ts'

const MEGABYTE = 1_000_000
const DEPLOYS = 20
/** Twenty such layers are 1.4 GB, more than the disk holds. */
const LAYER_MEGABYTES = 70
const SITES = { one: 1, three: 3 } as const
const CLIENTS_PER_SITE = 2
/** The pause between the requests of one client. */
const PACE_MS = 40

const engines: DockerEngine[] = []
let cluster: LocalCluster
let admin: User

test.before(async () => {
  engines.push(await startDockerEngine({ dataBytes: 1_000 * MEGABYTE }))
  cluster = await startBuildCluster(engines)
  admin = adminOf(cluster)
})

test.after(async () => {
  await cluster?.stop()
  for (const engine of engines) engine.close()
})

/** Busybox's httpd forks for each request. On SIGTERM, this script waits for the requests in flight. */
const SERVE =
  'httpd -f -p 80 -h /www & trap "kill $!; while pidof httpd > /dev/null; do sleep 0.1; done; exit" TERM; wait'

const composeFile = (version: number): string => {
  const build = inline([
    `FROM ${TEST_IMAGE}`,
    `RUN mkdir /www && echo ${version} > /www/index.html && dd if=/dev/zero of=/app bs=1M count=${LAYER_MEGABYTES}`,
    `CMD ${JSON.stringify(['sh', '-c', SERVE])}`,
  ])
  const services = Object.entries(SITES).map(([name, replicas], position) => [
    name,
    {
      image: 'daily',
      ...(position === 0 ? build : {}),
      'x-tutti-sites': [{ host: `${name}.example.test`, https: 'off' }],
      healthcheck: { test: ['CMD', 'wget', '-qO', '/dev/null', 'http://127.0.0.1/'], interval: '10s' },
      deploy: { replicas, update_config: { monitor: '100ms' } },
    },
  ])
  return JSON.stringify({ name: 'daily', services: Object.fromEntries(services) })
}

/** Returns the status and body, or the error. */
const fetchPage = (site: string, agent: Agent): Promise<string> =>
  new Promise(done => {
    const options = { host: cluster.node(0).address, headers: { host: `${site}.example.test` }, agent }
    get(options, response =>
      response.toArray().then(
        chunks => done(`${response.statusCode} ${chunks.join('').trim()}`),
        thrown => done(String(thrown)),
      ),
    ).on('error', thrown => done(String(thrown)))
  })

test('twenty deploys in a row succeed with no failed request, with one replica and with three', async () => {
  const file = join(folderWith(cluster, {}), 'compose.yaml')
  const agent = new Agent({ keepAlive: true })
  const failures: string[] = []
  let requests = 0
  let version = 0
  const deploy = async (): Promise<void> => {
    writeFileSync(file, composeFile(version))
    await tutti(admin, 'apply', '-f', file)
    for (const site of Object.keys(SITES))
      assert.is(await fetchPage(site, agent), `200 ${version}`, `${site} is up to date`)
  }
  await deploy()
  const ended = new AbortController()
  const load = async (site: string): Promise<void> => {
    for (; !ended.signal.aborted; requests++) {
      const page = await fetchPage(site, agent)
      if (!/^200 \d+$/.test(page)) failures.push(`${site} during deploy ${version}: ${page}`)
      await pause(PACE_MS)
    }
  }
  const clients = Object.keys(SITES).flatMap(site =>
    Array.from({ length: CLIENTS_PER_SITE }, () => load(site)),
  )
  try {
    for (version = 1; version <= DEPLOYS; version++) await deploy()
  } finally {
    ended.abort()
    await Promise.all(clients)
    agent.destroy()
  }
  assert.equal(failures, [])
  assert.ok(requests > 10 * DEPLOYS, `only ${requests} requests`)
  const before = (await clientOf(admin).images()).filter(({ rollbacks }) => rollbacks.length > 0)
  assert.ok(before.length >= 1, 'the rollback target is retained')
})

test('another node builds when eviction cannot free enough disk space, and tutti doctor names the full node', async () => {
  engines.push(await startDockerEngine())
  await addNode(cluster, engines[1]!)
  const { data } = engines[0]!
  const folder = folderWith(cluster, {})
  const build = async (name: string, megabytes: number): Promise<{ output: string; nodes: unknown }> => {
    const web = inline([`FROM ${TEST_IMAGE}`, `RUN fallocate -l ${megabytes}M /large && rm /large`])
    const { output } = await buildProject(admin, folder, { name, services: { web } })
    return { output, nodes: engines.map(engine => engine.docker('images', '--quiet', `${name}-web`) !== '') }
  }
  const tooLarge = await build('large', 1_100)
  assert.match(
    tooLarge.output,
    /the disk of ash is full: building again[\s\S]*the disk of ash is full: building on another node/,
  )
  assert.equal(tooLarge.nodes, [false, true])

  const { bavail, bsize } = statfsSync(data)
  const filler = join(data, 'filler')
  must('fallocate', ['-l', String(bavail * bsize - 120 * MEGABYTE), filler])
  try {
    const small = await build('small', 1)
    assert.not.match(small.output, 'is full', 'the build does not start on ash')
    assert.equal(small.nodes, [false, true])
    const disks = (await clientOf(adminOf(cluster, 1)).doctor()).find(({ check }) => check === 'disks')
    assert.match(JSON.stringify(disks), /ash: the disk for images is 8\d % full/)
  } finally {
    rmSync(filler)
  }
})

test.run()
