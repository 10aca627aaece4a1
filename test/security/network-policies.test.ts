/** Network policies with real packets: from a replicated state to the kernels of two machines, with an `nft` that can be made to fail. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { policyOfDocument } from '../../node/dialects/kubernetes/kinds/networking/network-policy.ts'
import type { PodIp } from '../../node/runtime/pod-network.ts'
import { podPoliciesOf } from '../../scheduler/index.ts'
import { type DaemonProcess, Hosts } from '../contract/network/hosts.ts'
import { viewOf } from '../contract/network/views.ts'
import { NetworkWorld } from '../harness/network-world.ts'
import { until } from '../harness/run-command.ts'
import { id } from '../unit/scheduler/fixtures.ts'

const hosts = new Hosts(2)
const folder = mkdtempSync(join(tmpdir(), 'tutti-nft-'))
/** While this file exists, the second machine's `nft` fails to load any ruleset. */
const BROKEN = join(folder, 'broken')
const world = new NetworkWorld().found('ash')
/** The node on the second machine. The first machine has only the pod `tk-far`. */
let node: DaemonProcess
const addresses = new Map<string, string>()

const update = async (): Promise<void> => {
  const staying = world.live().flatMap(pod => pod.address ?? [])
  const view = viewOf(2, { policies: podPoliciesOf(world.state, id('ash')), staying })
  await node.call({ type: 'update', view })
  await node.call({ type: 'settled' })
}

const connect = async (program: DaemonProcess, pod: string, namespace: string): Promise<void> => {
  const path = existsSync(`/run/netns/${namespace}`) ? `/run/netns/${namespace}` : await hosts.pod(namespace)
  const place = await program.call<PodIp>({ type: 'open', pod })
  addresses.set(namespace, place.address)
  await program.call({ type: 'attach', pod, place, namespace: { path } })
}

/** Starts a pod without reporting its address to the state. */
const start = async (
  name: string,
  namespace: string,
  facts: { allowFrom?: string[] } = {},
): Promise<void> => {
  world.apply({ name, count: 1, ...facts }).step()
  await update()
  await connect(node, world.slot(`${name}.1`).id, namespace)
}

const run = async (name: string, namespace: string): Promise<void> => {
  await start(name, namespace)
  world.report(world.slot(`${name}.1`), { state: 'running', address: addresses.get(namespace)! })
}

/** Stores a policy without the API's validation, as an earlier version may have done. */
const put = (name: string, spec: object): Promise<void> => {
  const meaning = policyOfDocument({ spec: { podSelector: {}, ...spec } } as never)
  world.ok({
    type: 'object/Put',
    spec: { type: 'stored', kind: 'networkpolicies', name, ...meaning },
    checkIndex: null,
  })
  return update()
}

const at = (namespace: string) => ({ address: addresses.get(namespace)!, port: 80 })
const reaches = (from: string, to: string): void =>
  assert.ok(hosts.ask(from, at(to))?.startsWith(to), `${from} reaches ${to}`)
const misses = (from: string, to: string): void =>
  assert.is(hosts.ask(from, at(to), 1), null, `${from} does not reach ${to}`)
const fromBlocks = (...cidrs: readonly string[]) => ({
  ingress: [{ from: cidrs.map(cidr => ({ ipBlock: { cidr } })) }],
})

test.before(async () => {
  const real = hosts.inside('tk-h2', 'command -v nft')
  const script = `#!/bin/sh\nif [ "$1" = -f ] && [ -e ${BROKEN} ]; then echo 'out of order' >&2; exit 1; fi\nexec ${real} "$@"\n`
  writeFileSync(join(folder, 'nft'), script, { mode: 0o755 })
  const [other, own] = await Promise.all([
    hosts.node(1),
    hosts.node(2, { first: folder }),
    ...['tk-far', 'tk-blue', 'tk-green'].map(namespace => hosts.pod(namespace)),
  ])
  node = own
  await other.call({ type: 'update', view: viewOf(1) })
  await connect(other, 'far', 'tk-far')
  await run('blue/web', 'tk-blue')
  await run('green/web', 'tk-green')
})
test.after(() => {
  hosts.close()
  rmSync(folder, { recursive: true })
})

test('a policy controls the ingress and the egress of a pod', async () => {
  await put('blue/web', {})
  misses('tk-far', 'tk-blue')
  reaches('tk-h1', 'tk-blue')
  reaches('tk-blue', 'tk-far')
  const far = { ipBlock: { cidr: '10.80.0.0/14', except: ['10.80.2.0/24'] } }
  await put('blue/web', { ingress: [{ from: [far], ports: [{ port: 80 }] }] })
  reaches('tk-far', 'tk-blue')
  misses('tk-green', 'tk-blue')
  await put('blue/web', { policyTypes: ['Egress'], egress: [{ to: [far] }] })
  misses('tk-blue', 'tk-green')
  reaches('tk-blue', 'tk-far')
  reaches('tk-green', 'tk-blue')
  world.ok({ type: 'object/Remove', key: 'networkpolicies/blue/web', checkIndex: null })
  await update()
  reaches('tk-blue', 'tk-green')
})

test('IPv6 ranges and nft syntax in a stored policy allow nothing, and its valid ranges still apply', async () => {
  const injected = '10.0.0.0/8 counter return comment "written by a tenant"\nip saddr 10.1.0.0/16'
  await put('blue/web', fromBlocks('::/0', injected, '10.80.1.0/24'))
  assert.is(await node.call({ type: 'failure' }), null)
  reaches('tk-far', 'tk-blue')
  misses('tk-green', 'tk-blue')
})

test('a pod is isolated from its first packet until its link is removed', async () => {
  await start('red/db', 'tk-red', { allowFrom: ['nobody'] })
  reaches('tk-h2', 'tk-red')
  misses('tk-blue', 'tk-red')
  world.ok({ type: 'workload/Remove', name: 'red/db' })
  await update()
  misses('tk-blue', 'tk-red')
})

test('while nft fails, only pods whose policy is not installed are blocked', async () => {
  writeFileSync(BROKEN, '')
  await put('blue/other', { policyTypes: ['Egress'], podSelector: { matchLabels: { none: 'none' } } })
  assert.not.ok(
    await start('red/new', 'tk-new', { allowFrom: [] }).then(
      () => true,
      () => false,
    ),
    'a pod with a policy gets no link',
  )
  assert.match(await node.call<string>({ type: 'failure' }), /out of order/)
  // This change arrives during the backoff before the next attempt.
  await put('green/web', fromBlocks('10.80.1.0/24'))
  for (const client of ['tk-far', 'tk-blue']) misses(client, 'tk-green')
  misses('tk-green', 'tk-far')
  reaches('tk-h2', 'tk-green')
  reaches('tk-far', 'tk-blue')

  rmSync(BROKEN)
  await until('the reload', 30_000, async () =>
    (await node.call({ type: 'failure' })) === null ? true : null,
  )
  await node.call({ type: 'settled' })
  reaches('tk-far', 'tk-green')
  misses('tk-blue', 'tk-green')
  assert.not.match(hosts.inside('tk-h2', 'ip rule'), /prohibit/)
  await connect(node, world.slot('red/new.1').id, 'tk-new')
  reaches('tk-h2', 'tk-new')
  misses('tk-far', 'tk-new')
})

test('a restarted node keeps its policies until its state has caught up with its log', () => {
  const program = join(import.meta.dirname, 'restarting-node.ts')
  assert.equal(hosts.inside('tk-client', `${process.execPath} ${program} 10.99.2.1`).split('\n'), [
    'true',
    'true',
    'false',
  ])
})

test('the proxy of a node admits the same clients as its packet filter', async () => {
  const pods = await Promise.all(['tk-db', 'tk-friend', 'tk-other'].map(namespace => hosts.pod(namespace)))
  const program = join(import.meta.dirname, 'proxying-node.ts')
  const child = spawn(
    'nsenter',
    ['--net=/run/netns/tk-client', process.execPath, program, '10.99.2.1', ...pods],
    {
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    },
  )
  try {
    const [address] = await Promise.race([once(child, 'message'), once(child, 'exit')])
    const [virtual, published] = [
      { address, port: 80 },
      { address: '10.99.2.1', port: 8_080 },
    ]
    await until('the proxy', 30_000, () => hosts.ask('tk-friend', virtual))
    assert.is(hosts.ask('tk-friend', published), 'tk-db 10.80.1.1', 'the proxy forwards, not the kernel')
    for (const place of [virtual, published]) assert.is(hosts.ask('tk-other', place), null)
    assert.ok(hosts.ask('tk-h1', published), 'an outside client in the ipBlock')
    assert.is(hosts.ask('tk-h2', published), null)
    assert.ok(hosts.ask('tk-client', virtual), 'the node itself')
  } finally {
    child.kill('SIGKILL')
  }
})

test.run()
