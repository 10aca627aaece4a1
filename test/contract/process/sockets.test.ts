/** Socket activation: commands inherit their listening TCP sockets. */
import { get } from 'node:http'
import { createServer } from 'node:net'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createProcessRuntime } from '../../../node/runtime/process/process.ts'
import type { ContainerSpec } from '../../../scheduler/index.ts'
import { needRoot } from '../../harness/prerequisites/prerequisite.ts'
import { makeProcessSandbox } from '../../harness/process-sandbox.ts'
import { eventually, freePort, portNamed } from '../runtime-ports.ts'
import { failureFrom, makeRun, prepared } from '../runtime-suite.ts'

// Some of these tests run commands as other users, or chown files to them.
needRoot()

const owner = { cluster: 'sockets', node: 'ash' }
const sandbox = makeProcessSandbox()
const environment = { PATH: process.env.PATH }
const options = { owner, directory: sandbox.directory, environment, clock: systemClock(), log: silentLog }
const runtime = createProcessRuntime(options)

test.after(async () => {
  for (const { key } of await runtime.list()) {
    await runtime.remove(key)
    await runtime.closePod(key)
  }
  await runtime.close()
  sandbox.close()
})

/** A server that responds with its LISTEN_* variables, and shuts down gracefully. */
const SERVER = `
const { LISTEN_PID, LISTEN_FDS, LISTEN_FDNAMES } = process.env
const server = require('node:http').createServer((_, answer) => {
  answer.setHeader('connection', 'close')
  answer.end([process.pid === Number(LISTEN_PID), LISTEN_FDS, LISTEN_FDNAMES, process.argv[1]].join(' '))
})
server.listen({ fd: 2 + Number(process.argv[1]) })
process.on('SIGTERM', () => server.close(() => process.exit(0)))
`

const serverRun = async (number: number, over: Partial<ContainerSpec> = {}) => {
  const ports = [portNamed(await freePort(), 0), { ...portNamed(await freePort(), 0), name: 'admin' }]
  const command = [process.execPath, '-e', SERVER, String(number)]
  return prepared(runtime, makeRun(owner, null, command, { socketActivation: true, ...over }, ports))
}

const ask = (port: number): Promise<string> =>
  new Promise((resolve, reject) => {
    const request = get({ host: '127.0.0.1', port, agent: false, timeout: 20_000 }, async response =>
      resolve(Buffer.concat(await response.toArray()).toString()),
    )
    request.on('timeout', () => request.destroy(new Error('no response')))
    request.on('error', reject)
  })

test('a command gets its sockets as sd_listen_fds(3) specifies, as any user', async () => {
  const first = await serverRun(1)
  await runtime.start(first)
  assert.is(await ask(first.ports[0]!.host), 'true 2 http:admin 1')
  const second = await serverRun(2, { user: 'nobody', ulimits: { nofile: [512, 512] } })
  await runtime.start(second)
  assert.is(await ask(second.ports[1]!.host), 'true 2 http:admin 2')
})

test('no connection is refused during a restart, and closing the pod closes the port', async () => {
  const run = await serverRun(1)
  const port = run.ports[0]!.host
  await runtime.start(run)
  let isOver = false
  let count = 0
  const clients = Array.from({ length: 3 }, async () => {
    for (; !isOver; count++) assert.match(await ask(port), /^true/)
  })
  for (let restart = 0; restart < 2; restart++) {
    const before = count
    while (count < before + 5) await ask(port)
    await runtime.stop(run.key, 10_000)
    const held = ask(port)
    await runtime.start(run)
    assert.match(await held, /^true/, 'a client that connected while no command ran is served')
  }
  isOver = true
  await Promise.all(clients)
  await runtime.remove(run.key)
  await runtime.closePod(run.key)
  const isRefused = () =>
    ask(port).then(
      () => false,
      thrown => thrown.code === 'ECONNREFUSED',
    )
  await eventually('the port to be closed', isRefused)
})

test('with startsOnConnection, the first connection starts the command and is served', async () => {
  const printed = async (): Promise<string> => {
    const lines: string[] = []
    const options = { follow: false, tail: null, signal: new AbortController().signal }
    for await (const { line } of runtime.logs(run.key, options)) lines.push(line)
    return lines.join()
  }
  const run = await serverRun(1, { startsOnConnection: true, user: 'nobody' })
  const [program, flag, script = ''] = run.spec.command
  const command = [program!, flag!, `${script}\nconsole.log('began')`, '1']
  await runtime.start({ ...run, spec: { ...run.spec, command } })
  assert.is(await printed(), '')
  assert.is(await ask(run.ports[0]!.host), 'true 2 http:admin 1')
  assert.is(await printed(), 'began')
  await runtime.remove(run.key)
  await runtime.closePod(run.key)
})

test('a replacement pod inherits the sockets, and an unrelated pod can use their ports immediately', async () => {
  const run = await serverRun(1)
  const port = run.ports[0]!.host
  const follower = (pod: string, podName: string) => ({ ...run, key: { ...run.key, pod, podName } })
  await runtime.start(run)
  await runtime.stop(run.key, 10_000)
  await runtime.remove(run.key)
  await runtime.closePod(run.key)
  const held = ask(port)
  const next = follower('next', run.key.podName)
  await runtime.start(next)
  assert.match(await held, /^true/, 'a client that connected between the two pods is served')
  await runtime.stop(next.key, 10_000)
  await runtime.remove(next.key)
  await runtime.closePod(next.key)
  const other = follower('other', 'other.1')
  const { socketActivation: _, ...spec } = other.spec
  await runtime.start({ ...other, spec })
  await runtime.remove(other.key)
  await runtime.closePod(other.key)
})

test('a port held by another process fails the start with its number', async () => {
  const run = await serverRun(1)
  const server = createServer()
  await new Promise<void>(resolve => server.listen(run.ports[1]!.host, '127.0.0.1', resolve))
  const failure = await failureFrom(runtime.start(run))
  assert.equal([failure.code, failure.facts.port], ['E_PORT_IN_USE', run.ports[1]!.host])
  await new Promise(resolve => server.close(resolve))
  assert.is((await runtime.start(run)).state, 'running')
})

test.run()
