/** `npm start` as a new user runs it: three nodes, a healthy and reachable sample, and a full cleanup after Ctrl-C. */
import { createServer } from 'node:net'
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Client } from '../../cli/client/client.ts'
import { until } from '../harness/run-command.ts'
import { withDemo } from './with-demo.ts'

const HEALTHY_WITHIN_MS = 60_000

const DEMO = {
  program: process.execPath,
  args: ['cli/bin.mjs', 'demo', '--runtime', 'process'],
  directory: fileURLToPath(new URL('../..', import.meta.url)),
}

/** A server that listens on all addresses, like most programs that only read PORT. */
const LISTENER = 'require("node:http").createServer((_, answer) => answer.end()).listen(process.env.PORT)'

const clientOf = (directory: string): Client => {
  const target = { addresses: [`unix:${directory}/ash/tutti.sock`], token: null }
  return new Client({ target, node: null, signal: AbortSignal.timeout(HEALTHY_WITHIN_MS) })
}

/** Checks scale to zero: an idle workload has no pod until a client connects. */
const checkScaleToZero = async (directory: string): Promise<void> => {
  const client = clientOf(directory)
  const container = { command: [process.execPath, '-e', LISTENER] }
  const service = { ports: [{ port: 80, published: true }] }
  const spec = { name: 'idle', count: '0..1', sleepAfter: '1s', service, pod: { containers: [container] } }
  await client.apply({ spec })
  const port = await until('the workload to scale to zero', HEALTHY_WITHIN_MS, async () => {
    const idle = (await client.services()).find(({ name }) => name === 'idle')
    return idle?.isAsleep ? (idle.ports[0]?.nodePort ?? null) : null
  })
  assert.is((await fetch(`http://127.0.0.1:${port}`)).status, 200)
}

const checkPortAllocation = async (directory: string): Promise<void> => {
  const client = clientOf(directory)
  const used = (await client.pods()).flatMap(pod => pod.ports.map(({ host }) => host))
  const next = Math.max(...used) + 1
  const other = createServer()
  await new Promise<void>(resolve => other.listen(next, '127.0.0.1', resolve))
  try {
    const health = { tcp: true, interval: '1s', startPeriod: '20s' }
    const container = { command: [process.execPath, '-e', LISTENER], ports: [80], health }
    await client.apply({ spec: { name: 'four', count: 4, pod: { containers: [container] } } })
    const pods = await until('four healthy pods', HEALTHY_WITHIN_MS, async () => {
      const healthy = (await client.pods({ workload: 'four' })).filter(pod => pod.health === 'healthy')
      return healthy.length === 4 ? healthy : null
    })
    assert.is(
      pods.reduce((sum, pod) => sum + pod.restarts, 0),
      0,
    )
    assert.not(pods.some(pod => pod.ports[0]?.host === next))
  } finally {
    other.close()
  }
}

test('the demo serves its sample on every printed address, and Ctrl-C leaves nothing behind', () =>
  withDemo(DEMO, async ({ directory, urls, output }) => {
    assert.match(output, /^ {3}\.\/cli\/bin\.mjs ps /m, 'the printed commands work in a clone')
    for (const url of urls) {
      const response = await fetch(url)
      assert.is(response.status, 200)
      assert.match(await response.text(), /hello from web\.\d on (ash|birch|cedar)/)
    }
    await checkPortAllocation(directory)
    await checkScaleToZero(directory)
  }))

test('Ctrl-C leaves nothing behind even when a node was killed', () =>
  withDemo(DEMO, async ({ pidOf }) => {
    process.kill(pidOf('birch'), 'SIGKILL')
  }))

test.run()
