/**
 * No request stalls a node or exhausts its memory. The leader of a real cluster, under a memory cap, gets oversized and deeply nested bodies
 * on every write route in the routing tables, and real documents with one field grown to just below the limits.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { request } from 'node:http'
import { dirname, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { DIALECTS } from '../../node/dialects/dialects.ts'
import { socketPath } from '../../node/files/paths.ts'
import { closeAll, startApiCluster } from '../harness/api/api-cluster.ts'
import { type TrackedRoute, trackRoutes } from '../harness/api/disconnects/routes.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { LAUNCHER, NODE_LAUNCHER } from '../harness/program/launcher.ts'
import { until } from '../harness/run-command.ts'
import {
  type Body,
  EXCESSIVE,
  grownBodies,
  OTHER_ENCODINGS,
  OVERSIZED,
  PATCHES,
  YAML_BODIES,
} from './costs/bodies.ts'
import { DEPLOYMENT, SAMPLES } from './costs/documents.ts'

const NODES = 3
const RESPONSE_MS_MAX = 1_000
const GROWTH_BYTES_MAX = 200 * 1000 * 1000
/** A node that allocates this much more is killed, so that a failing test cannot exhaust the machine. */
const CAP_BYTES = 3 * GROWTH_BYTES_MAX
const TIMEOUT_MS = 30_000
const MS_PER_TICK = 10

/** This route reads no body, and would start a new term. The query makes it reject the request. */
const QUERIES: Readonly<Record<string, string>> = { '/v2/leader': '?backup=none' }

/** Routes for protobuf and forms. */
const READS_OTHER_ENCODINGS = /\/api\/v1(\/\w+)?$|\/configmaps$|\/reserve$/

let cluster: LocalCluster
let leader: DemoNode
let termBefore: number
let residentBefore: readonly number[]
const slow: string[] = []

const memoryOf = ({ pid }: DemoNode, field: 'VmRSS' | 'VmHWM' | 'VmData'): number =>
  1024 * Number(new RegExp(`${field}:\\s+(\\d+)`).exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])

/** The CPU time of the main thread, in user and system mode. */
const cpuMsOf = ({ pid }: DemoNode): number => {
  const fields = readFileSync(`/proc/${pid}/task/${pid}/stat`, 'utf8').split(') ')[1]!.split(' ')
  return (Number(fields[11]) + Number(fields[12])) * MS_PER_TICK
}

const raftOf = async (node: DemoNode) => (await node.client(AbortSignal.timeout(TIMEOUT_MS)).raft())[0]!

type Result = { readonly status: number; readonly text: string }

/** A node may close the connection while the client is still writing a rejected body. */
const CLOSED: Result = { status: 413, text: '' }

/** Sends the body after `100 Continue`, as curl does with large bodies. */
const exchange = (method: string, path: string, body?: Body): Promise<Result> =>
  new Promise((resolve, reject) => {
    const type =
      body?.type ??
      (method === 'PATCH' && path.startsWith('/api') ? 'application/merge-patch+json' : 'application/json')
    const headers = body && {
      'content-type': type,
      'content-length': body.content.length,
      expect: '100-continue',
    }
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    const sent = request(
      { socketPath: socketPath(leader.directory), method, path, headers, signal, agent: false },
      response => {
        const pieces: Buffer[] = []
        response.on('data', piece => pieces.push(piece))
        response.on('close', () => {
          resolve({ status: response.statusCode ?? 0, text: Buffer.concat(pieces).toString('utf8', 0, 300) })
          sent.destroy()
        })
      },
    )
    sent.on('error', thrown =>
      body === OVERSIZED && !signal.aborted
        ? resolve(CLOSED)
        : reject(new Error(`${method} ${path}, ${body?.name}: ${thrown}`)),
    )
    if (body === undefined) sent.end()
    else sent.on('continue', () => sent.end(body.content))
  })

const send = async (method: string, path: string, body?: Body): Promise<Result> => {
  const [startMs, startCpuMs] = [performance.now(), cpuMsOf(leader)]
  const result = await exchange(method, path, body)
  const [tookMs, cpuMs] = [Math.round(performance.now() - startMs), cpuMsOf(leader) - startCpuMs]
  const what = `${method} ${path}, ${body?.name ?? 'no body'}: ${result.status}`
  if (tookMs > RESPONSE_MS_MAX) slow.push(`${what} after ${tookMs} ms, ${cpuMs} ms of CPU time`)
  assert.is.not(result.status, 500, `${what} ${result.text}`)
  return result
}

const asBody = (document: unknown): Body => ({
  name: 'as it is',
  content: Buffer.from(JSON.stringify(document)),
})

const assertUnharmed = async (): Promise<void> => {
  assert.equal(slow.splice(0), [], `each response arrives within ${RESPONSE_MS_MAX} ms`)
  for (const [position, node] of cluster.nodes.entries()) {
    const growth = memoryOf(node, 'VmHWM') - residentBefore[position]!
    assert.ok(growth <= GROWTH_BYTES_MAX, `${node.name} has grown by ${Math.round(growth / 1e6)} MB`)
    assert.is((await raftOf(node)).term, termBefore, `the term of ${node.name}`)
  }
}

const writeRoutes = async (): Promise<readonly TrackedRoute[]> => {
  const tracked = trackRoutes(DIALECTS)
  await startApiCluster(['ash'], {}, tracked.factories)
  const routes = await tracked.all()
  await closeAll()
  // Deletions come last, so that the other routes find their objects.
  return routes
    .filter(({ method }) => method !== 'GET' && method !== 'HEAD')
    .toSorted((a, b) => Number(a.method === 'DELETE') - Number(b.method === 'DELETE'))
}

const pathOf = ({ path }: TrackedRoute): string =>
  path
    .replace(/v:apiVersion[^/]*/, 'v1.41')
    .replace('/:namespace/', '/default/')
    .replace(/:[^/]+|\*/g, 'big') + (QUERIES[path] ?? '')

/**
 * Starts the nodes through `bin.mjs`, as when installed, because it configures the C library's allocator. The launcher
 * of other system tests does not.
 */
const startCluster = async (): Promise<void> => {
  const launcher = NODE_LAUNCHER === LAUNCHER ? LAUNCHER : join(dirname(NODE_LAUNCHER), 'cli', 'bin.mjs')
  cluster = LocalCluster.create()
  for (let position = 0; position < NODES; position++) {
    const node = cluster.prepare()
    const [peer, token] =
      position === 0 ? [null, null] : [cluster.node(0).peerAddress, await cluster.createToken(1)]
    node.start({ runtime: 'process', join: peer, token, launcher })
    await node.ready(AbortSignal.timeout(TIMEOUT_MS))
  }
  await until('all nodes to vote', TIMEOUT_MS, async () =>
    (await raftOf(cluster.node(0))).voters.length === NODES ? true : null,
  )
}

test.before(async () => {
  await startCluster()
  const views = await Promise.all(cluster.nodes.map(raftOf))
  leader = cluster.node(views.findIndex(({ role }) => role === 'leader'))
  // The first request of each API loads its code.
  for (const { method, path, document, created } of SAMPLES) {
    const { status, text } = await exchange(method, path, asBody(document))
    // Nodes without an engine translate a container, and then reject it.
    assert.ok(status < 300 || path.includes('/containers/'), `${path} accepts its sample: ${text}`)
    await exchange('DELETE', created)
  }
  termBefore = (await raftOf(leader)).term
  residentBefore = cluster.nodes.map(node => memoryOf(node, 'VmRSS'))
  for (const node of cluster.nodes)
    execFileSync('prlimit', [`--pid=${node.pid}`, `--data=${memoryOf(node, 'VmData') + CAP_BYTES}`])
})

test.after(() => cluster?.stop())

test('the Kubernetes API responds quickly to costly YAML and patches', async () => {
  assert.is((await send('POST', DEPLOYMENT.path, asBody(DEPLOYMENT.document))).status, 201)
  for (const body of PATCHES) await send('PATCH', DEPLOYMENT.created, body)
  const configMaps = '/api/v1/namespaces/default/configmaps'
  // The first YAML body loads the parser.
  await exchange('POST', configMaps, { name: 'YAML', content: Buffer.from('a: b'), type: 'application/yaml' })
  for (const body of YAML_BODIES) {
    await send('POST', configMaps, { ...body, type: 'application/yaml' })
    await send('PATCH', `${configMaps}/yaml?fieldManager=test&force=true`, {
      ...body,
      type: 'application/apply-patch+yaml',
    })
    await send('DELETE', `${configMaps}/yaml`)
  }
  await assertUnharmed()
})

test('every write route of every API responds quickly to oversized and deeply nested bodies', async () => {
  const routes = await writeRoutes()
  assert.ok(new Set(routes.map(({ dialect }) => dialect)).size >= DIALECTS.length - 1, 'all APIs but metrics')
  for (const route of routes) {
    const isEncoded = route.method === 'POST' && READS_OTHER_ENCODINGS.test(route.path)
    for (const body of [...EXCESSIVE, ...(isEncoded ? OTHER_ENCODINGS : [])])
      await send(route.method, pathOf(route), body)
  }
  await assertUnharmed()
})

test('every API responds quickly to a document with one huge string, list or map', async () => {
  for (const { method, path, document, created, dryRun } of SAMPLES)
    for (const body of grownBodies(document)) {
      const { status } = await send(method, `${path}${dryRun ?? ''}`, body)
      assert.is.not(status, 409, `${path}, ${body.name}: no conflict with an earlier object`)
      if (status < 300 && dryRun === undefined) await send('DELETE', created)
    }
  await assertUnharmed()
})

test.run()
