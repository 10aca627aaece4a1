/** Process pods with their own network namespace, on a real kernel. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ContainerRun, ContainerState } from '../../../node/runtime/runtime.ts'
import { siblingRun, withSandbox } from '../runtime-pods.ts'
import { portNamed } from '../runtime-ports.ts'
import { makeRun } from '../runtime-suite.ts'
import { Hosts } from './hosts.ts'
import { isOpen, OWNER, podOf, type RuntimeNode, startRuntime, waitUntilOpen } from './runtime-node.ts'

const HOST = '10.99.1.1'
const WEB = ['sh', '-c', 'exec busybox httpd -f -p $HOST:$PORT -h /etc']

let hosts: Hosts
let node: RuntimeNode
const directory = mkdtempSync(join(tmpdir(), 'tutti-own-'))

const withOwnNetwork = (run: ContainerRun): ContainerRun =>
  withSandbox(
    { ...run, address: HOST, pod: { ...run.pod, hasOwnNetwork: true } },
    { hostname: run.key.podName, networks: [{ name: 'shop', aliases: ['web'] }] },
  )

const internal = { name: 'admin', container: 81, host: null, protocol: 'tcp', internal: true } as const
const web = withOwnNetwork(makeRun(OWNER, null, WEB, {}, [portNamed(20_001, 80)]))
const admin = siblingRun(web, 'admin', { ports: [internal] })
let address = ''

test.before(async () => {
  hosts = new Hosts(1)
  node = await startRuntime(1, { place: directory })
})
test.after(async () => {
  await node?.end()
  hosts?.close()
  rmSync(directory, { recursive: true, force: true })
})

const exec = async (run: ContainerRun, script: string): Promise<string> => {
  const options = { timeoutMs: 5_000 }
  return (await node.call<{ output: string }>('exec', run.key, ['sh', '-c', script], options)).output.trim()
}

test('the processes of a pod share an address, and listen on their container ports', async () => {
  const state = await node.start(web)
  address = state.address ?? ''
  assert.match(address, /^10\.80\.1\.\d+$/)
  assert.equal(state.probe, { address, ports: { http: 80 } })
  assert.equal((await node.start(admin)).probe, { address, ports: { admin: 81 } })
  await waitUntilOpen(hosts, 1, address, 80)
  await waitUntilOpen(hosts, 1, address, 81)
  await waitUntilOpen(hosts, 1, HOST, 20_001)
  assert.not.ok(isOpen(hosts, 1, HOST, 81))
  assert.is(await node.call('connections', podOf(web), web.ports), 0)
})

test('a process in its own network uses the DNS server of its node, and the host’s resolv.conf is unchanged', async () => {
  assert.match(
    await exec(web, 'cat /etc/resolv.conf'),
    /^nameserver 10\.80\.1\.1\nnameserver 10\.84\.0\.53\n/,
  )
  assert.match(await exec(web, 'ip -o -4 address show eth0'), new RegExp(address))
  assert.not.match(hosts.inside('tk-h1', 'cat /etc/resolv.conf'), /10\.80\.1\.1/)
})

test('a restarted daemon adopts the pod, and a restarted process keeps its address', async () => {
  await node.end()
  node = await startRuntime(1, { place: directory })
  const listed = await node.call<readonly ContainerState[]>('list')
  assert.equal(
    listed.map(state => [state.state, state.address]),
    [
      ['running', address],
      ['running', address],
    ],
  )
  await waitUntilOpen(hosts, 1, HOST, 20_001)
  await node.call('stop', web.key, 1_000)
  assert.is((await node.start(web)).address, address)
  await waitUntilOpen(hosts, 1, address, 80)
})

test('closing a pod removes its link, route and network namespace', async () => {
  for (const { key } of [web, admin]) await node.call('remove', key)
  assert.equal(await node.call('openPods'), [{ ...podOf(web), podName: web.key.pod }])
  await node.call('closePod', podOf(web))
  assert.equal(await node.call('openPods'), [])
  assert.not.match(hosts.inside('tk-h1', 'ip -o link; ip route'), /tutti(?!vx)/)
  assert.not.match(hosts.inside('tk-h1', 'ip netns'), /tutti-[0-9a-f]{16}/)
})

test.run()
