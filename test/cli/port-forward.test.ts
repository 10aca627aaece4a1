/** `tutti port-forward` and published ports, through a node that does not run the pod. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../harness/local-cluster.ts'
import { LAUNCHER } from '../harness/program/launcher.ts'
import { until } from '../harness/run-command.ts'

/** A server that responds with the number of bytes received, once the client has half-closed. */
const COUNT = `require('net').createServer({ allowHalfOpen: true }, socket => {
  let bytes = 0
  socket.on('data', chunk => (bytes += chunk.length))
  socket.on('end', () => socket.end(process.env.TUTTI_POD + ' ' + bytes))
  socket.on('error', () => {})
}).listen(process.env.PORT, process.env.HOST)`
const WITHIN_MS = 20_000
/** The port that is published on every node. It is outside the range that the cluster allocates from. */
const PUBLISHED = 18_737

let cluster: LocalCluster
const running: ChildProcess[] = []

test.before(async () => {
  cluster = await LocalCluster.start(2)
  const container = { command: [process.execPath, '-e', COUNT], ports: [{ name: 'http', container: 80 }] }
  const service = { ports: [`${PUBLISHED}:80`] }
  const file = JSON.stringify({ name: 'web', count: 2, service, pod: { containers: [container] } })
  const { code, stderr } = await cluster.tutti(cluster.node(0), ['apply', '-f', '-'], file)
  assert.is(code, 0, stderr)
})
test.after.each(async () => {
  for (const child of running.splice(0)) {
    child.kill('SIGINT')
    if (child.exitCode === null) await once(child, 'exit')
  }
})
test.after(() => cluster.stop())

const forward = (...words: string[]) => {
  const child = spawn(process.execPath, [LAUNCHER, 'port-forward', ...words], {
    env: { ...process.env, TUTTI_CONNECT: cluster.node(0).connection, NO_COLOR: '1' },
  })
  running.push(child)
  const output = { out: '', err: '' }
  child.stdout.on('data', chunk => (output.out += chunk))
  child.stderr.on('data', chunk => (output.err += chunk))
  const ports = (count: number) =>
    until(
      `${count} ports`,
      WITHIN_MS,
      () => {
        const found = [...output.out.matchAll(/^localhost:(\d+)/gm)].map(([, port]) => Number(port))
        return found.length === count ? found : null
      },
      () => output.err,
    )
  return { child, output, ports }
}

const readAll = async (socket: Socket): Promise<string> => {
  let text = ''
  for await (const chunk of socket) text += chunk
  return text
}

/** Sends this many bytes, half-closes, and returns the response. */
const count = (port: number, bytes: number, host = '127.0.0.1'): Promise<string> => {
  const socket = connect({ port, host, allowHalfOpen: true })
  socket.end(Buffer.alloc(bytes))
  return readAll(socket)
}

test('a published port routes to all pods, on each node and on localhost', async () => {
  for (const host of ['127.0.0.1', ...cluster.nodes.map(({ address }) => address)]) {
    const responses = new Set<string>()
    await until(`both pods to respond at ${host}`, WITHIN_MS, async () => {
      responses.add(await count(PUBLISHED, 5, host).catch(thrown => String(thrown)))
      return responses.has('web.1 5') && responses.has('web.2 5') ? true : null
    })
  }
})

test('concurrent connections reach a pod on another node, and half-close works', async () => {
  for (const pod of ['web.1', 'web.2']) {
    const { output, ports } = forward(pod, ':80', ':http')
    const [byNumber = 0, byName = 0] = await ports(2)
    assert.match(output.out, new RegExp(`localhost:${byNumber} → port \\d+ of ${pod} on \\w+`))
    const sizes = Array.from({ length: 40 }, (_, at) => at * 10_007)
    const responses = await Promise.all(
      sizes.map((size, at) => count(at % 2 === 0 ? byNumber : byName, size)),
    )
    assert.equal(
      responses,
      sizes.map(size => `${pod} ${size}`),
    )
    assert.is(output.err, '')
  }
})

test('forwarding to a workload continues with the next pod, and forwarding to one pod exits with it', async () => {
  const [pod] = await cluster.node(0).client(AbortSignal.timeout(WITHIN_MS)).pods({ workload: 'web' })
  const [whole, single] = [forward('web', ':80'), forward(pod?.id ?? '', ':80')]
  const [port = 0] = await whole.ports(1)
  await single.ports(1)
  assert.match(await count(port, 5), /^web\.\d 5$/)
  assert.is((await cluster.tutti(cluster.node(0), ['restart', 'web'])).code, 0)
  assert.match(await count(port, 7), /^web\.\d 7$/)
  await until('the forwarding to one pod to exit', WITHIN_MS, () =>
    single.child.exitCode === null ? null : true,
  )
  assert.match(single.output.err, /has terminated[\s\S]*names this one pod/)
  await until('the notice about the new pod', WITHIN_MS, () =>
    /new connections go to web\.\d/.test(whole.output.err) ? true : null,
  )
})

test('an invalid forwarding is rejected before a port opens', async () => {
  const cli = (...words: string[]) => cluster.tutti(cluster.node(0), ['port-forward', ...words])
  const { ports } = forward('web', ':80')
  const [taken] = await ports(1)
  for (const [words, code, why] of [
    [['web', `${taken}:80`], 1, /another program listens there/],
    [['web', ':80', '--address', '192.0.2.1'], 2, /192\.0\.2\.1:0 cannot be listened on/],
    [['web', '80:80:80'], 2, /format is \[LOCAL:\]REMOTE/],
    [['web', '70000'], 2, /is not a valid port mapping/],
    [['web', 'https'], 3, /no port "https"[\s\S]*http/],
    [['wbe', '80'], 3, /did you mean "web"/],
    [['web'], 2, /ports/],
  ] as const) {
    const refused = await cli(...words)
    assert.match(refused.stderr, why)
    assert.is(refused.code, code, words.join(' '))
    assert.is(refused.stdout, '')
  }
})

test.run()
