/** Socket activation with UDP ports, Unix sockets and FIFOs. */
import { spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { chownSync, existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createProcessRuntime } from '../../../node/runtime/process/process.ts'
import type { ContainerRun } from '../../../node/runtime/runtime.ts'
import type { ContainerSpec, PodPort, SocketFile } from '../../../scheduler/index.ts'
import { makeProcessSandbox } from '../../harness/process-sandbox.ts'
import { eventually, freePort, portNamed } from '../runtime-ports.ts'
import { failureFrom, makeRun, prepared } from '../runtime-suite.ts'

const owner = { cluster: 'files', node: 'ash' }
const sandbox = makeProcessSandbox()
const PERL = '/usr/bin/perl'
const folder = mkdtempSync(join(tmpdir(), 'tutti-sockets-'))
const environment = { PATH: process.env.PATH }
const options = { owner, directory: sandbox.directory, environment, clock: systemClock(), log: silentLog }
const runtime = createProcessRuntime(options)

const end = async ({ key }: Pick<ContainerRun, 'key'>): Promise<void> => {
  await runtime.remove(key)
  await runtime.closePod(key)
}

test.after(async () => {
  for (const run of await runtime.list()) await end(run)
  await runtime.close()
  sandbox.close()
  rmSync(folder, { recursive: true, force: true })
})

/** Reads one datagram from each file descriptor in turn, and prints it. */
const RECEIVE = `
for my $file (3 .. 2 + $ENV{LISTEN_FDS}) {
  open(my $socket, '+<&=', $file) or die;
  my $ready = ''; vec($ready, $file, 1) = 1; select($ready, undef, undef, undef);
  sysread $socket, my $text, 1000;
  $| = 1;
  print "$ENV{LISTEN_FDNAMES} $text\\n";
}
`
const ECHO = `
use Socket;
open(my $listener, '+<&=', 3) or die;
while (1) {
  my $ready = ''; vec($ready, 3, 1) = 1; select($ready, undef, undef, undef);
  accept(my $client, $listener) or next;
  print $client "$$ ", <$client>;
}
`

const makeListener = (
  script: string,
  socketFiles: Readonly<Record<string, SocketFile>>,
  over: Partial<ContainerSpec> = {},
  ports: readonly PodPort[] = [],
): Promise<ContainerRun> =>
  prepared(
    runtime,
    makeRun(
      owner,
      null,
      ['perl', '-e', script],
      { socketActivation: 'all', startsOnConnection: true, socketFiles, ...over },
      ports,
    ),
  )

const printed = async (run: ContainerRun): Promise<string> => {
  const lines: string[] = []
  const options = { follow: false, tail: null, signal: new AbortController().signal }
  for await (const { line } of runtime.logs(run.key, options)) lines.push(line)
  return lines.join('|')
}

const ask = async (path: string, input: string): Promise<string> => {
  const socket = connect(path)
  await once(socket, 'connect')
  socket.end(input)
  return text(socket)
}

/** Uses Perl, because Node.js has no Unix datagram sockets. */
const send = (path: string, input: string): void => {
  const script = `use Socket; socket(my $s, AF_UNIX, SOCK_DGRAM, 0); send($s, $ARGV[1], 0, pack_sockaddr_un($ARGV[0])) or die "$!"`
  const { status, stderr } = spawnSync(PERL, ['-e', script, path, input], { encoding: 'utf8' })
  assert.is(status, 0, stderr)
}

test('a datagram starts the command and is delivered, even if it arrives between two runs', async () => {
  const port = { ...portNamed(await freePort(), 0), protocol: 'udp' } as const
  const run = await makeListener(RECEIVE, {}, {}, [port])
  const client = createSocket('udp4')
  await runtime.start(run)
  client.send('one', port.host, '127.0.0.1')
  await eventually('the first datagram', async () => (await printed(run)) === 'http one')
  await runtime.stop(run.key, 1_000)
  client.send('two', port.host, '127.0.0.1')
  await runtime.start(run)
  await eventually('the second datagram', async () => (await printed(run)) === 'http two')
  client.close()
})

test('datagram sockets, FIFOs and ports are passed in the configured order', async () => {
  const [socket, pipe] = [join(folder, 'log.sock'), join(folder, 'log.pipe')]
  const port = { ...portNamed(await freePort(), 0), protocol: 'udp' } as const
  const files = { [socket]: { type: 'datagram', position: 0 }, [pipe]: { type: 'fifo' } } as const
  const run = await makeListener(RECEIVE, files, {}, [port])
  for (const word of ['first', 'second']) {
    await runtime.start(run)
    send(socket, word)
    const client = createSocket('udp4')
    client.send(word, port.host, '127.0.0.1', () => client.close())
    writeFileSync(pipe, word)
    const line = `log.sock:http:log.pipe ${word}`
    await eventually(word, async () => (await printed(run)) === [line, line, line].join('|'))
    await runtime.stop(run.key, 1_000)
  }
  await end(run)
})

test('a stream socket has the configured permissions, and stays open between two runs', async () => {
  const path = join(folder, 'deep/er/shop.sock')
  const isRoot = process.getuid?.() === 0
  const settings = { mode: 0o620, directoryMode: 0o710, ...(isRoot ? { user: 'nobody' } : {}) }
  const run = await makeListener(ECHO, { [path]: settings })
  await runtime.start(run)
  const { mode, uid } = statSync(path)
  assert.equal([mode & 0o777, statSync(join(folder, 'deep')).mode & 0o777], [0o620, 0o710])
  if (isRoot) assert.is.not(uid, 0)
  assert.match(await ask(path, 'hello'), /^\d+ hello$/)
  await runtime.stop(run.key, 1_000)
  const held = ask(path, 'again')
  await runtime.start(run)
  assert.match(await held, /^\d+ again$/)
  await end(run)
})

test('with blockingSockets, a command can block in accept', async () => {
  const path = join(folder, 'wait.sock')
  const script = `
use Socket;
open(my $listener, '+<&=', 3) or die;
while (accept(my $client, $listener)) { print $client "$$ ", <$client> }
`
  const port = portNamed(await freePort(), 0)
  for (const startsOnConnection of [true, undefined] as const) {
    const spec = { blockingSockets: true, ...(startsOnConnection ? { startsOnConnection } : {}) } as const
    const argv = ['perl', '-e', script]
    const files = { socketActivation: true, socketFiles: { [path]: { position: 0 } }, ...spec } as const
    const run = await prepared(runtime, makeRun(owner, null, argv, files, [port]))
    await runtime.start(run)
    const replies = [await ask(path, 'one'), await ask(path, 'two')].map(reply => reply.split(' '))
    assert.equal(replies, [
      [replies[0]![0], 'one'],
      [replies[0]![0], 'two'],
    ])
    await end(run)
  }
})

test('a command can start for each connection to a Unix socket', async () => {
  const path = join(folder, 'each.sock')
  const over = { startsForEachConnection: true, socketStreams: ['stdin', 'stdout'] } as const
  const run = await makeListener('print scalar <STDIN>, $ENV{REMOTE_ADDR} // "local"', { [path]: {} }, over)
  await runtime.start(run)
  assert.equal(await Promise.all([ask(path, 'a '), ask(path, 'b ')]), ['a local', 'b local'])
  await end(run)
})

test('a stale socket file is replaced, and removed on stop only with removeOnStop', async () => {
  for (const removeOnStop of [undefined, true] as const) {
    const path = join(folder, `left-${removeOnStop}.sock`)
    // Leaves a stale socket file, as a killed daemon would.
    spawnSync(PERL, [
      '-e',
      'use Socket; socket(my $s, AF_UNIX, SOCK_STREAM, 0); bind($s, pack_sockaddr_un($ARGV[0]))',
      path,
    ])
    assert.ok(existsSync(path), 'the stale file exists')
    const run = await makeListener(ECHO, { [path]: removeOnStop ? { removeOnStop } : {} })
    await runtime.start(run)
    assert.match(await ask(path, 'hello'), /hello/)
    await end(run)
    const isClosed = () =>
      ask(path, 'gone').then(
        () => false,
        thrown => thrown.code === (removeOnStop ? 'ENOENT' : 'ECONNREFUSED'),
      )
    await eventually('the socket to close', isClosed)
  }
})

test('a socket in use, a regular file and the socket of another user are never replaced', async () => {
  const [used, file, foreign] = ['used.sock', 'file', 'foreign.sock'].map(name => join(folder, name)) as [
    string,
    string,
    string,
  ]
  const server = createServer(client => client.end('mine'))
  await new Promise<void>(resolve => server.listen(used, resolve))
  writeFileSync(file, 'mine')
  const refusalOf = async (path: string, type?: SocketFile['type']) => {
    const run = await makeListener(ECHO, { [path]: type === undefined ? {} : { type } })
    const failure = await failureFrom(runtime.start(run))
    return `${failure.code} ${failure.message} ${failure.why}`
  }
  for (const type of [undefined, 'datagram'] as const)
    assert.match(await refusalOf(used, type), /^E_PORT_IN_USE .*used\.sock.*another program listens/)
  assert.is(await ask(used, ''), 'mine')
  for (const type of [undefined, 'fifo'] as const)
    assert.match(await refusalOf(file, type), /^E_COMMAND_INVALID .*another kind of file/)
  if (process.getuid?.() === 0) {
    spawnSync(PERL, [
      '-e',
      'use Socket; socket(my $s, AF_UNIX, SOCK_STREAM, 0); bind($s, pack_sockaddr_un($ARGV[0]))',
      foreign,
    ])
    chownSync(foreign, 65_534, 65_534)
    assert.match(await refusalOf(foreign), /^E_COMMAND_INVALID .*belongs to another user/)
  }
  await new Promise(resolve => server.close(resolve))
})

test('a second pod cannot use the socket of the first until that pod is closed', async () => {
  const path = join(folder, 'one.sock')
  const first = await makeListener(ECHO, { [path]: {} })
  await runtime.start(first)
  const second = await makeListener(ECHO, { [path]: {} })
  assert.is((await failureFrom(runtime.start(second))).code, 'E_PORT_IN_USE')
  assert.match(await ask(path, 'hello'), /hello/)
  await end(first)
  assert.is((await runtime.start(second)).state, 'running')
  await end(second)
})

test.run()
