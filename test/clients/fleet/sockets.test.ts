/** Socket activation with systemd socket units, on real nodes. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdirSync, statSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { killOrphans } from '../../../cli/demo/orphans.ts'
import { readUnitFile } from '../../../node/dialects/fleet/units/syntax/file.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { clientOf } from '../api-client.ts'

const SOON_MS = 30_000

let cluster: LocalCluster
test.before(async () => {
  cluster = await LocalCluster.start(3)
})
test.after(() => cluster?.stop())

/** Applies the units of one service, and returns the address of the node that runs it. */
const apply = async (name: string, units: Readonly<Record<string, string>>): Promise<string> => {
  const [ash] = cluster.nodes
  const folder = join(cluster.directory, name)
  mkdirSync(folder)
  for (const [file, lines] of Object.entries(units)) writeFileSync(join(folder, file), lines)
  const { code, stderr } = await cluster.tutti(ash!, ['apply', '-f', folder])
  assert.is(code, 0, stderr)
  return awaitNodeAddress(name)
}

const awaitNodeAddress = async (name: string): Promise<string> => {
  const client = cluster.node(0).client(AbortSignal.timeout(SOON_MS))
  const node = await until(`a pod of ${name}`, SOON_MS, async () => {
    const pods = await client.pods()
    return pods.find(({ workload, state }) => workload === name && state === 'running')?.node ?? null
  })
  return cluster.nodes.find(each => each.name === node)!.address
}

const send = (host: string, port: number, input: string): Promise<string> => {
  const socket = connect(port, host)
  socket.end(input)
  return text(socket)
}

test('a socket with Accept=yes starts its service for each connection', async () => {
  const host = await apply('upper', {
    'upper.socket': '[Socket]\nListenStream=8621\nAccept=yes\nService=upper.service',
    'upper.service': '[Service]\nExecStart=/usr/bin/tr a-z A-Z\nStandardInput=socket',
  })
  const input = Array.from({ length: 30 }, (_, at) => `call ${at}`)
  assert.equal(
    await Promise.all(input.map(each => send(host, 8621, each))),
    input.map(each => each.toUpperCase()),
  )
})

test('a service template starts for each connection, both with tutti apply and through the fleet API', async () => {
  const service = '[Service]\nExecStart=/usr/bin/tr a-z A-Z\nStandardInput=socket'
  const host = await apply('shout', {
    'shout.socket': '[Socket]\nListenStream=8623\nAccept=yes',
    'shout@.service': service,
  })
  assert.is(await send(host, 8623, 'hello'), 'HELLO')
  const client = await clientOf(cluster)
  const put = (name: string, file: string, desiredState: string) =>
    client.send('PUT', `/fleet/v1/units/${name}`, { name, desiredState, options: readUnitFile(file) })
  const socket = '[Socket]\nListenStream=8624\nAccept=yes'
  assert.is((await put('call.socket', socket, 'launched')).status, 409, 'the service template is missing')
  assert.is((await put('call@.service', service, 'inactive')).status, 201)
  assert.is((await put('call.socket', socket, 'launched')).status, 201)
  const node = await awaitNodeAddress('call')
  assert.is(await send(node, 8624, 'hello'), 'HELLO')
  assert.is((await client.send('DELETE', '/fleet/v1/units/call.socket')).status, 204)
  const ash = cluster.node(0).client(AbortSignal.timeout(SOON_MS))
  await until('the pod of call to stop', SOON_MS, async () =>
    (await ash.pods()).some(({ workload, state }) => workload === 'call' && state === 'running')
      ? null
      : true,
  )
})

const DATAGRAMS = `
use Socket;
open(my $socket, '+<&=', 3) or die;
while (1) {
  my $ready = ''; vec($ready, 3, 1) = 1; select($ready, undef, undef, undef);
  my $client = recv($socket, my $text, 1000, 0) or next;
  send($socket, uc $text, 0, $client);
}
`

test('a socket with ListenDatagram=PORT passes the UDP socket to its service', async () => {
  const script = join(cluster.directory, 'datagrams.pl')
  writeFileSync(script, DATAGRAMS)
  const host = await apply('datagrams', {
    'datagrams.socket': '[Socket]\nListenDatagram=8622',
    'datagrams.service': `[Service]\nExecStart=/usr/bin/perl ${script}`,
  })
  const client = createSocket('udp4')
  for (const word of ['one', 'two']) {
    client.send(word, 8622, host)
    const [response] = await once(client, 'message')
    assert.is(String(response), word.toUpperCase())
  }
  client.close()
})

/** A server that exits after its first client. */
const ONCE = `
const server = require('node:net').createServer(client => client.end(String(process.pid), () => process.exit(0)))
server.listen({ fd: 3 })`

test('a Unix socket reactivates its service for each client, also after failover to another node', async () => {
  const script = join(cluster.directory, 'once.js')
  writeFileSync(script, ONCE)
  const path = join(cluster.directory, 'run/once.sock')
  const host = await apply('once', {
    'once.socket': `[Socket]\nListenStream=${path}\nSocketMode=0600`,
    'once.service': `[Service]\nExecStart=${process.execPath} ${script}`,
  })
  const fetchPid = (): Promise<string> => text(connect(path))
  const pids = [await fetchPid(), await fetchPid(), await fetchPid()]
  assert.is(new Set(pids).size, 3, 'each client is served by a new process')
  assert.is(statSync(path).mode & 0o777, 0o600)
  const victim = cluster.nodes.find(({ address }) => address === host)!
  // The other nodes are frozen, so that none takes the socket over before the assertion.
  const others = cluster.nodes.filter(node => node !== victim)
  for (const { pid } of others) process.kill(pid!, 'SIGSTOP')
  try {
    victim.kill()
    await killOrphans(victim.directory)
    assert.is(await fetchPid().catch(thrown => thrown.code), 'ECONNREFUSED', 'the stale socket file remains')
  } finally {
    for (const { pid } of others) process.kill(pid!, 'SIGCONT')
  }
  await until('another node to listen on the socket', SOON_MS, () => fetchPid().catch(() => null))
})

test.run()
