/** Socket activation with one process per connection, as with inetd. */
import { once } from 'node:events'
import { existsSync, realpathSync } from 'node:fs'
import { connect, type Socket } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { folderOf } from '../../../node/runtime/host/container-folders.ts'
import { createProcessRuntime } from '../../../node/runtime/process/process.ts'
import { EXIT_FILE } from '../../../node/runtime/process/record.ts'
import type { ContainerRun } from '../../../node/runtime/runtime.ts'
import type { ContainerSpec } from '../../../scheduler/index.ts'
import { needRoot } from '../../harness/prerequisites/prerequisite.ts'
import { makeProcessSandbox } from '../../harness/process-sandbox.ts'
import { eventually, freePort, portNamed } from '../runtime-ports.ts'
import { failureFrom, makeRun, prepared } from '../runtime-suite.ts'

// Some of these tests run commands as other users, or chown files to them.
needRoot()

const owner = { cluster: 'connections', node: 'ash' }
const sandbox = makeProcessSandbox()
const environment = { PATH: process.env.PATH }
const options = { owner, directory: sandbox.directory, environment, clock: systemClock(), log: silentLog }
const runtime = createProcessRuntime(options)
const GRACE_MS = 10_000

test.after(async () => {
  for (const { key } of await runtime.list()) {
    await runtime.remove(key)
    await runtime.closePod(key)
  }
  await runtime.close()
  sandbox.close()
})

const started = async (script: string, over: Partial<ContainerSpec> = {}): Promise<ContainerRun> => {
  const spec = { socketActivation: true, startsForEachConnection: true, ...over } as const
  const ports = [portNamed(await freePort(), 0)]
  const run = await prepared(runtime, makeRun(owner, null, ['/bin/sh', '-c', script], spec, ports))
  await runtime.start(run)
  return run
}

const open = async ({ ports }: ContainerRun): Promise<Socket> => {
  const socket = connect(ports[0]!.host, '127.0.0.1')
  await once(socket, 'connect')
  return socket
}

/**
 * Sends `input` and returns the whole reply. A server that closes without reading resets the connection, which returns
 * ''.
 */
const ask = async (run: ContainerRun, input = ''): Promise<string> => {
  const socket = await open(run)
  socket.end(input)
  return text(socket).catch(thrown => {
    if (thrown.code === 'ECONNRESET') return ''
    throw thrown
  })
}

const AS_INPUT = { socketStreams: ['stdin', 'stdout'] } as const

test('each connection is stdin and stdout of its own process, which gets the client address', async () => {
  const script = 'read -r line; echo "$line $REMOTE_ADDR $REMOTE_PORT $' + '{LISTEN_FDS-none}"'
  const run = await started(script, { ...AS_INPUT, user: 'nobody' })
  const first = await open(run)
  const second = await open(run)
  for (const [socket, word] of [
    [second, 'two'],
    [first, 'one'],
  ] as const) {
    const { localPort } = socket
    socket.end(`${word}\n`)
    assert.is(await text(socket), `${word} 127.0.0.1 ${localPort} none\n`)
  }
})

test('without socketStreams, the connection is file descriptor 3', async () => {
  const script = 'echo "$LISTEN_FDS $LISTEN_FDNAMES $((LISTEN_PID == $$))" >&3; cat <&3 >&3'
  assert.is(await ask(await started(script), 'hello'), '1 connection 1\nhello')
})

test('connections above the limits are closed until others finish', async () => {
  for (const limit of [{ connectionsMax: 2 }, { connectionsMaxPerSource: 2 }]) {
    const run = await started('echo ready; cat', { ...AS_INPUT, ...limit })
    const both = [await open(run), await open(run)]
    for (const socket of both) await once(socket, 'data')
    assert.is(await ask(run), '', 'the third connection is closed')
    both[0]!.end()
    await once(both[0]!, 'close')
    // The process has closed the connection, but may not have exited yet.
    await eventually('a free connection slot', async () => (await ask(run, '!')) === 'ready\n!')
    both[1]!.destroy()
  }
})

test('a stop accepts no new connections, and drains the open ones', async () => {
  const run = await started('echo ready; cat; echo bye', AS_INPUT)
  const socket = await open(run)
  await once(socket, 'data')
  const stopping = runtime.stop(run.key, GRACE_MS)
  const folder = folderOf(realpathSync(sandbox.directory), run.key)
  await eventually('the acceptor to exit', async () => existsSync(join(folder, EXIT_FILE)))
  const later = ask(run, 'later')
  socket.end('last words\n')
  assert.is(await text(socket), 'last words\nbye\n')
  await stopping
  await runtime.start(run)
  assert.is(await later, 'ready\nlaterbye\n', 'a connection made after the stop waits for the next start')
})

test('a connection still open after the grace period is closed', async () => {
  const run = await started('echo ready; trap "" TERM; cat', AS_INPUT)
  const socket = await open(run)
  await once(socket, 'data')
  const closed = once(socket, 'close')
  socket.on('error', () => undefined)
  await runtime.stop(run.key, 200)
  await closed
})

test('a node without perl rejects the command with a hint', async () => {
  const abilities = {
    isRoot: false,
    toolPath: '/bin',
    find: () => null,
    canMount: () => Promise.resolve(false),
  }
  const other = createProcessRuntime({ ...options, abilities })
  const spec = { socketActivation: true, startsForEachConnection: true } as const
  const run = makeRun(owner, null, ['/bin/cat'], spec, [portNamed(await freePort(), 0)])
  const failure = await failureFrom(prepared(other, run))
  assert.equal([failure.code, failure.hint], ['E_COMMAND_INVALID', 'install perl on the node'])
  await other.close()
})

test.run()
