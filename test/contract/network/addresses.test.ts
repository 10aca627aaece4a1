/** Pods with their own IP addresses: the Docker runtime together with the host network, on a real engine and kernel. */
import { spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ContainerRun, ContainerState, ContainerStats } from '../../../node/runtime/runtime.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { until } from '../../harness/run-command.ts'
import { siblingRun, withSandbox } from '../runtime-pods.ts'
import { portNamed } from '../runtime-ports.ts'
import { COMMANDS, makeRun } from '../runtime-suite.ts'
import { Hosts } from './hosts.ts'
import { isOpen, OWNER, podOf, type RuntimeNode, startRuntime, waitUntilOpen } from './runtime-node.ts'

const HOST = '10.99.1.1'
const WEB = ['httpd', '-f', '-p', '80', '-h', '/etc']

let hosts: Hosts
let engine: DockerEngine
let node: RuntimeNode

const startNode = async (): Promise<void> => {
  node = await startRuntime(1, { place: engine.socket, beside: engine.beside() })
}

const read = async ({ key }: ContainerRun, script: string) =>
  (await node.call<{ output: string }>('exec', key, ['sh', '-c', script], { timeoutMs: 5_000 })).output

const ports = [portNamed(20_001, 80), { ...portNamed(20_002, 80), name: 'local' }]
const plain = makeRun(OWNER, TEST_IMAGE, WEB, {}, ports)
const pod = { ...plain.pod, addresses: { local: '127.0.0.1' } }
const web = withSandbox(
  { ...plain, pod, address: HOST },
  { hostname: 'web.2', hostAliases: { old: '10.1.2.3', node: 'host-gateway' } },
)
const side = siblingRun(web, 'side', { command: ['sleep', '1000'], user: '1000' })
let address = ''
/** The host path of one of the pod's DNS files. */
let dnsFile = ''

test.before(async () => {
  hosts = new Hosts(1)
  engine = await startDockerEngine()
  await startNode()
})
test.after(async () => {
  await node?.end()
  engine?.close()
  hosts?.close()
})

test('a pod has an address that its node and probes can reach, and uses the DNS server of its node', async () => {
  const state = await node.start(web)
  address = state.address ?? ''
  assert.match(address, /^10\.80\.1\.\d+$/)
  assert.equal(state.probe, { address, ports: { http: 80, local: 80 } })
  await waitUntilOpen(hosts, 1, address, 80)
  assert.match(
    await read(web, 'cat /etc/resolv.conf'),
    /^nameserver 10\.80\.1\.1\nnameserver 10\.84\.0\.53\n/m,
  )
  const [seen] = JSON.parse(engine.docker('inspect', state.runtimeId))
  assert.equal(seen.NetworkSettings.Ports, {}, 'the engine publishes nothing')
  const [sandbox] = JSON.parse(
    engine.docker('inspect', seen.HostConfig.NetworkMode.replace('container:', '')),
  )
  assert.ok(
    sandbox.Config.NetworkDisabled,
    'the engine creates no network, which would double the start time',
  )
  const [{ Source }] = sandbox.HostConfig.Mounts
  dnsFile = Source
  assert.is((await node.start(side)).address, address, 'the containers of a pod share its address')
})

test('the containers of a pod share a hostname and an /etc/hosts that root can edit and a mount can replace', async () => {
  assert.is(await read(web, 'hostname -i'), `${address}\n`)
  assert.is(await read(web, 'echo 10.1.2.4 new >> /etc/hosts; hostname; cat /etc/hostname'), 'web.2\nweb.2\n')
  const hosts = await read(side, 'cat /etc/hosts')
  for (const line of ['127.0.0.1\tlocalhost', '10.1.2.3\told', '10.80.1.1\tnode', `${address}\tweb.2`])
    assert.ok(hosts.split('\n').includes(line), `${line} in ${hosts}`)
  assert.match(hosts, /^10\.1\.2\.4 new$/m)
  const other = {
    ...siblingRun(web, 'other', { command: ['sleep', '1000'], security: { readOnlyRootFilesystem: true } }),
    mounts: [{ path: '/etc/hosts', source: { type: 'host', path: '/etc/hostname' } } as const],
  }
  await node.start(other)
  assert.is(await read(other, 'cat /etc/hosts'), readFileSync('/etc/hostname', 'utf8'))
  assert.match(await read(other, 'cat /etc/resolv.conf'), /^nameserver 10\.80\.1\.1$/m)
  assert.match(await read(other, 'echo >> /etc/resolv.conf'), /Read-only/i)
  await node.call('remove', other.key)
})

test('each host port of a pod listens only on its configured address', async () => {
  const areOpen = (port: number) => [HOST, '127.0.0.1'].map(address => isOpen(hosts, 1, address, port))
  assert.equal(areOpen(20_001), [true, false])
  assert.equal(areOpen(20_002), [false, true])
  const other = withSandbox({
    ...makeRun(OWNER, TEST_IMAGE, WEB, {}, [portNamed(20_001, 80)]),
    address: HOST,
  })
  await node.call('prepare', other)
  const refusal = await node.call('start', other).catch(String)
  assert.match(String(refusal), /E_PORT_IN_USE/)
  await node.call('closePod', podOf(other))
})

test('the connections and resource usage of a pod are measured', async () => {
  const count = () => node.call<number | null>('connections', podOf(web), web.ports)
  assert.is(await count(), 0)
  const client = spawn('nsenter', [
    '--net=/run/netns/tk-h1',
    'bash',
    '-c',
    `exec 3<>/dev/tcp/${address}/80; printf 'GET /' >&3; read`,
  ])
  await until('one connection', 5_000, async () => ((await count()) === 1 ? true : null))
  client.kill()
  await until('the connection to close', 5_000, async () => ((await count()) === 0 ? true : null))
  const stats = await node.call<readonly ContainerStats[]>('stats')
  assert.ok(stats.some(({ receivedBytes }) => (receivedBytes ?? 0) > 0))
  for (const { key, cpuMs, memoryBytes, memoryLimitBytes, readBytes, processes } of stats) {
    const use = [cpuMs, memoryBytes, memoryLimitBytes, processes]
    assert.ok(
      use.every(each => (each ?? 0) > 0),
      `${key.container} uses ${use}`,
    )
    assert.type(readBytes, 'number')
  }
})

test('a restarted daemon adopts pods with their addresses, even after an engine restart', async () => {
  await node.end()
  engine.kill()
  await engine.revive()
  await waitUntilOpen(hosts, 1, address, 80)
  await startNode()
  const listed = await node.call<readonly ContainerState[]>('list')
  assert.equal(listed.map(state => [state.key.container, state.state, state.address]).sort(), [
    ['main', 'running', address],
    ['side', 'running', address],
  ])
  await node.call('stop', side.key, 0)
  assert.is((await node.start(side)).address, address)
  assert.match(await read(side, 'cat /etc/resolv.conf'), /^nameserver 10\.80\.1\.1$/m)
  assert.ok(isOpen(hosts, 1, HOST, 20_001))
  const other = withSandbox({ ...makeRun(OWNER, TEST_IMAGE, WEB), address: HOST })
  assert.is.not((await node.start(other)).address, address)
  await node.call('remove', other.key)
  await node.call('closePod', podOf(other))
  await waitUntilOpen(hosts, 1, address, 80)
})

test('a killed sandbox is recreated', async () => {
  engine.docker('kill', engine.docker('ps', '-q', '--filter', `name=${web.key.pod.slice(0, 8)}.pod`).trim())
  const state = await node.start(web)
  await waitUntilOpen(hosts, 1, state.address ?? '', 80)
})

test('a pod in the host network has no address of its own', async () => {
  const run = makeRun(OWNER, TEST_IMAGE, COMMANDS.sleep)
  const state = await node.start(withSandbox({ ...run, address: HOST }, { hostNamespaces: ['network'] }))
  assert.is(state.address, undefined)
  await node.call('remove', run.key)
  await node.call('closePod', podOf(run))
})

test('closing a pod removes its links, routes and DNS files', async () => {
  for (const { key } of [web, side]) await node.call('remove', key)
  assert.ok(existsSync(dnsFile))
  await node.call('closePod', podOf(web))
  assert.not.match(hosts.inside('tk-h1', 'ip -o link; ip route'), /tutti(?!vx)/)
  assert.equal(await node.call('openPods'), [])
  assert.not.ok(existsSync(join(dnsFile, '../../../..')), 'the DNS files are removed from tmpfs')
})

test.run()
