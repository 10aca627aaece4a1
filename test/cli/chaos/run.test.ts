/** `tutti chaos run` on real nodes. Its report is compared with the test's own measurements. */
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { createServer, request as httpRequest, type Server } from 'node:http'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Checker } from '../../../cli/chaos/checker.ts'
import { CONFIG, recordedWrites, watchAll } from '../../../cli/chaos/traffic.ts'
import { Client } from '../../../cli/client/client.ts'
import type { ChaosReport } from '../../../cli/commands/chaos/run.ts'
import type { AuditRecord } from '../../../scheduler/index.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'

const story = suite('chaos')
let cluster: LocalCluster
let token: string

story.before(async () => {
  cluster = await LocalCluster.start(3)
  const local = cluster.node(0).client(AbortSignal.timeout(30_000))
  token = (await local.createToken({ kind: 'api', role: 'admin' })).token
})

story.after(() => cluster?.stop())

const clientOf = (address: string, withinMs: number): Client =>
  new Client({ target: { addresses: [address], token }, node: null, signal: AbortSignal.timeout(withinMs) })

const addresses = (): readonly string[] => cluster.nodes.map(({ address }) => `http://${address}:7700`)

/** Writes until the signal aborts. Returns the longest time between two accepted writes. */
const longestGap = async (signal: AbortSignal): Promise<number> => {
  let [lastMs, longestMs] = [performance.now(), 0]
  await clientOf(addresses()[0]!, 5_000).putConfig('config', { name: 'seen', create: true })
  while (!signal.aborted) {
    const data = { value: Buffer.from(randomUUID()).toString('base64') }
    for (const address of addresses()) {
      const done = await clientOf(address, 2_000)
        .putConfig('config', { name: 'seen', data })
        .catch(() => null)
      if (done === null) continue
      longestMs = Math.max(longestMs, performance.now() - lastMs)
      lastMs = performance.now()
      break
    }
  }
  return longestMs
}

/** Returns the faults in the cluster's audit trail. */
const recordedFaults = async (): Promise<readonly string[]> => {
  const records: AuditRecord[] = []
  for await (const line of clientOf(addresses()[1]!, 10_000).audit({ follow: false }))
    if (line.type === 'record') records.push(JSON.parse(line.text))
  return records
    .filter(({ action }) => action.startsWith('chaos '))
    .sort((a, b) => a.atMs - b.atMs)
    .map(({ action, target }) => `${action.slice('chaos '.length)} ${target.slice('node/'.length)}`)
}

story("the chaos report agrees with the audit trail and with the test's own writes", async () => {
  const file = join(cluster.directory, 'report.json')
  const over = new AbortController()
  const seen = longestGap(over.signal)
  const flags = ['--for', '36s', '--every', '12s', '--seed', '3', '--report', file]
  const ran = await cluster.tutti(cluster.node(0), [
    'chaos',
    'run',
    ...flags,
    '--fault',
    'kill',
    '--fault',
    'cut-off',
  ])
  over.abort()
  const gapMs = await seen
  assert.is(ran.code, 0, ran.stdout + ran.stderr)
  const report = JSON.parse(readFileSync(file, 'utf8')) as ChaosReport
  assert.equal(
    report.faults.map(({ fault, node }) => `${fault} ${node}`),
    await recordedFaults(),
  )
  assert.is(report.faults.length, 3)
  assert.equal(report.writes.lost, [])
  assert.ok(report.writes.tries > 20 && report.writes.failures < report.writes.tries / 2, ran.stdout)
  // Both writers waited for the same elections, but each loses some time on unresponsive nodes.
  assert.ok(
    Math.abs(report.writes.longestGapMs - gapMs) < 5_000,
    `${report.writes.longestGapMs} and ${gapMs} ms`,
  )
})

/** A proxy to a node that acknowledges the third write without forwarding it. */
const lyingNode = async (): Promise<Server> => {
  let writes = 0
  const server = createServer((incoming, outgoing) => {
    const isWrite = incoming.method === 'POST' && incoming.url === '/tutti/v1/configs'
    if (isWrite && ++writes === 3) {
      incoming.resume()
      return void outgoing.end(JSON.stringify({ index: 1, changed: true, message: 'done' }))
    }
    const { method, url, headers } = incoming
    const on = { host: cluster.node(0).address, port: 7700, method, path: url, headers }
    incoming.pipe(
      httpRequest(on, answer => {
        outgoing.writeHead(answer.statusCode ?? 500, answer.headers)
        answer.pipe(outgoing)
      }),
    )
  })
  await new Promise<void>(done => server.listen(7_799, '127.0.0.1', done))
  return server
}

story('the checker reports an acknowledged write that no node has as lost', async () => {
  const server = await lyingNode()
  const nodes = [{ name: 'liar', client: clientOf('http://127.0.0.1:7799', 30_000) }]
  await nodes[0]!.client.putConfig('config', { name: CONFIG, create: true })
  const checker = new Checker(performance.now())
  const over = new AbortController()
  const watching = watchAll({ nodes, checker, assertions: [], load: null, signal: over.signal })
  while (checker.verdict(new Set(), performance.now()).writes.tries < 6)
    await new Promise(done => setTimeout(done, 50))
  over.abort()
  await watching
  const verdict = checker.verdict((await recordedWrites(nodes)) ?? new Set(), performance.now())
  assert.equal([verdict.writes.lost.length, verdict.isGood], [1, false])
  server.closeAllConnections()
  server.close()
})

story.run()
