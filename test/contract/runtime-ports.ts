/** Runtime contract for runtimes with real sockets: published ports and port forwarding. */
import { connect, createServer, type ListenOptions, type Server } from 'node:net'
import * as assert from 'uvu/assert'
import type { PodPort } from '../../scheduler/index.ts'
import { COMMANDS, failureFrom, prepared, type RuntimeSuite } from './runtime-suite.ts'
import { drain, UNUSED } from './session-suite.ts'

/** Below the ports of pods, and below those that the kernel assigns to clients and to listeners on port 0. */
const FIRST_PORT = 13_000
const LAST_PORT = 19_999
let nextPort = FIRST_PORT

const tryListen = (options: ListenOptions): Promise<Server | null> =>
  new Promise(resolve => {
    const server = createServer()
    server.once('error', () => resolve(null))
    server.listen(options, () => resolve(server))
  })

/**
 * Returns a port that stays free until the caller binds it. An abstract socket reserves the number among all test
 * processes of this network namespace, until this process exits.
 */
export const freePort = async (): Promise<number> => {
  while (nextPort <= LAST_PORT) {
    const port = nextPort++
    const reservation = await tryListen({ path: `\0tutti-test-port-${port}` })
    if (reservation === null) continue
    reservation.unref()
    const probe = await tryListen({ host: '0.0.0.0', port })
    if (probe === null) continue
    await new Promise(resolve => probe.close(resolve))
    return port
  }
  throw new Error(`no port from ${FIRST_PORT} to ${LAST_PORT} is free`)
}

export const responds = (host: string, port: number): Promise<boolean> =>
  new Promise(resolve => {
    const socket = connect({ host, port })
    socket.once('connect', () => socket.write('GET / HTTP/1.0\r\n\r\n'))
    let hasResponded = false
    socket.once('data', () => {
      hasResponded = true
      socket.destroy()
    })
    socket.once('error', () => resolve(false))
    socket.once('close', () => resolve(hasResponded))
  })

export const eventually = async (what: string, check: () => Promise<boolean>): Promise<void> => {
  const deadlineMs = performance.now() + 10_000
  while (!(await check())) {
    if (performance.now() > deadlineMs) throw new Error(`timed out waiting until ${what}`)
    await new Promise(resolve => setTimeout(resolve, 50))
  }
}

export const portNamed = (host: number, container: number): PodPort => ({
  name: 'http',
  owner: 'main',
  container,
  host,
  protocol: 'tcp',
})

export const addPortTests = (contract: RuntimeSuite): void => {
  contract('a port is published on the node’s address, and passed in PORT', async ({ runtime, make }) => {
    const host = await freePort()
    const run = make(['sh', '-c', 'exec busybox httpd -f -p $PORT -h /'], {}, [portNamed(host, 0)])
    const state = await runtime.start(await prepared(runtime, run))
    await eventually('the published port responds', () => responds('127.0.0.1', host))
    const { address, ports } = state.probe
    await eventually('the probe address responds', () => responds(address, ports.http ?? 0))
  })

  contract('a session forwards a connection to a port of the container', async ({ runtime, make }) => {
    const host = await freePort()
    const run = make(['sh', '-c', 'exec busybox httpd -f -p $PORT -h /'], {}, [portNamed(host, 0)])
    await runtime.start(await prepared(runtime, run))
    await eventually('the published port responds', () => responds('127.0.0.1', host))
    const { signal } = new AbortController()
    const forward = (port: number) =>
      runtime.open(run.key, { ...UNUSED, type: 'port-forward', port }, { signal })
    const session = await forward(host)
    const request = Buffer.from('GET /no-such-page HTTP/1.0\r\n\r\n')
    await session.write({ type: 'data', stream: 'stdin', bytes: request })
    await session.write({ type: 'end', stream: 'stdin' })
    const { stdout, frames } = await drain(session)
    assert.match(stdout, /^HTTP\/1\.\d 404/)
    assert.equal(frames.at(-1), { type: 'exit', code: null })
    assert.is((await failureFrom(forward(1))).code, 'E_NOT_FOUND', 'other ports of the host are unreachable')
  })

  contract('a port conflict fails with E_PORT_IN_USE, and leaves no container', async ({ runtime, make }) => {
    const server = createServer()
    const host = await freePort()
    await new Promise<void>(resolve => server.listen(host, '127.0.0.1', resolve))
    try {
      const run = make(COMMANDS.sleep, {}, [portNamed(host, 8080)])
      const failure = await failureFrom(prepared(runtime, run).then(() => runtime.start(run)))
      assert.is(failure.code, 'E_PORT_IN_USE')
      assert.is(failure.facts.port, host)
      assert.equal(
        (await runtime.list()).filter(({ key }) => key.pod === run.key.pod),
        [],
      )
    } finally {
      await new Promise(resolve => server.close(resolve))
    }
  })

  contract(
    'workload variables override node variables, which override port variables',
    async ({ runtime, make }) => {
      const host = await freePort()
      const run = make(COMMANDS.sleep, { env: { TUTTI_NODE: 'mine', GREETING: 'a "b" $c' } }, [
        portNamed(host, 0),
      ])
      await runtime.start(await prepared(runtime, run))
      const result = await runtime.exec(
        run.key,
        ['sh', '-c', 'echo "$TUTTI_NODE|$GREETING|$PORT|$PORT_HTTP"'],
        {
          timeoutMs: 5_000,
        },
      )
      assert.is(result.output.trim(), `mine|a "b" $c|${host}|${host}`)
    },
  )
}
