import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { keyOfLabels, nameOf } from '../../../../node/runtime/docker/containers.ts'
import { createOptions } from '../../../../node/runtime/docker/create-options.ts'
import { probeOf } from '../../../../node/runtime/docker/probe.ts'
import type { ContainerRun } from '../../../../node/runtime/runtime.ts'
import type { ContainerSpec } from '../../../../scheduler/index.ts'
import { containerSpec } from '../../../harness/agent-world.ts'

const able = { limitsCpu: true, limitsMemory: true, limitsPids: true, hasInit: true }

const port = { name: 'http', owner: 'main', container: 80, host: 20_001, protocol: 'tcp' } as const
const told = { name: 'admin-ui', owner: 'main', container: 0, host: 20_002, protocol: 'tcp' } as const

const run: ContainerRun = {
  key: { cluster: 'c1', node: 'n1', pod: '0123456789abcdef', podName: 'web.2', container: 'main' },
  spec: containerSpec({ image: 'nginx:1', command: [], env: { A: 'b' }, ports: [] }),
  ports: [port, told],
  address: '127.0.0.2',
  pod: { firstContainer: 'main', ports: [port, told] },
  env: { TUTTI_NODE: 'ash' },
}

const side: ContainerRun = {
  ...run,
  key: { ...run.key, container: 'side' },
  spec: containerSpec({ name: 'side' }),
  ports: [],
}

test('names say the pod, and all but the first container say themselves', () => {
  assert.is(nameOf(run), 'tutti-web.2-01234567')
  assert.is(nameOf(side), 'tutti-web.2-01234567-side')
})

test('ports are published on the node’s address, and PORT is what the container listens on', () => {
  const options = createOptions(run, able, null)
  assert.equal(options.HostConfig?.PortBindings, {
    '80/tcp': [{ HostIp: '127.0.0.2', HostPort: '20001' }],
    '20002/tcp': [{ HostIp: '127.0.0.2', HostPort: '20002' }],
  })
  assert.ok(options.Env?.includes('PORT=80'))
  assert.ok(options.Env?.includes('PORT_HTTP=80'))
  assert.ok(options.Env?.includes('PORT_ADMIN_UI=20002'))
})

test('the image’s own command stands where none is given', () => {
  assert.not.ok('Cmd' in createOptions(run, able, null))
  assert.equal(createOptions(side, able, null).Cmd, ['serve'])
})

test('later containers join the first one’s network and publish nothing', () => {
  const options = createOptions(side, able, { id: 'abc' })
  assert.is(options.HostConfig?.NetworkMode, 'container:abc')
  assert.not.ok('ExposedPorts' in options)
  assert.not.ok('PortBindings' in (options.HostConfig ?? {}))
})

test('limits are asked for only where the engine has them and something was reserved', () => {
  const spec = containerSpec({ image: 'nginx:1', resources: { cpuMillis: 250, memoryBytes: 100_000_000 } })
  const limited = createOptions({ ...run, spec }, able, null).HostConfig
  assert.is(limited?.NanoCpus, 250_000_000)
  assert.is(limited?.Memory, 100_000_000)
  assert.is(limited?.MemorySwap, 100_000_000)
  const unable = { limitsCpu: false, limitsMemory: false, limitsPids: false, hasInit: true }
  const free = createOptions({ ...run, spec }, unable, null).HostConfig ?? {}
  for (const name of ['NanoCpus', 'Memory', 'MemorySwap', 'PidsLimit']) assert.not.ok(name in free)
  assert.not.ok('Memory' in (createOptions(run, able, null).HostConfig ?? {}))
})

test('labels lead back to the key, and strangers have none', () => {
  assert.equal(keyOfLabels(createOptions(run, able, null).Labels ?? {}), run.key)
  assert.is(keyOfLabels({ 'tutti.cluster': 'c1', 'tutti.node': 'n1' }), null)
})

test('the labels of an image cannot direct the probes of its container', () => {
  const ofImage = { 'tutti.address': '127.0.0.1', 'tutti.published': '{"address":"127.0.0.1"}' }
  const Labels = { ...ofImage, ...createOptions({ ...run, ports: [] }, able, null).Labels }
  const info = { Labels, NetworkSettings: { Networks: { bridge: { IPAddress: '172.17.0.2' } } } }
  assert.is(probeOf([], info as never, () => false).address, '172.17.0.2')
})

test('containers do without raw sockets and device files unless they ask for them', () => {
  const hostOptions = (security: NonNullable<ContainerSpec['security']>) =>
    createOptions({ ...run, spec: containerSpec({ security }) }, able, null).HostConfig
  const usual = hostOptions({})
  assert.equal([usual?.CapDrop, usual?.SecurityOpt], [['NET_RAW', 'MKNOD'], ['no-new-privileges']])
  const asking = hostOptions({
    capAdd: ['cap_net_raw'],
    allowPrivilegeEscalation: true,
    profiles: ['seccomp=x'],
  })
  assert.equal([asking?.CapAdd, asking?.CapDrop], [['NET_RAW'], ['MKNOD']])
  assert.equal(asking?.SecurityOpt, ['seccomp=x'])
  const privileged = hostOptions({ privileged: true })
  assert.equal([privileged?.Privileged, privileged?.CapDrop, privileged?.SecurityOpt], [true, undefined, []])
})

test('a limit replaces what is reserved, which then only counts on a busy machine', () => {
  const resources = { cpuMillis: 500, memoryBytes: 50_000_000 }
  const spec = containerSpec({ resources, limits: { cpuMillis: 0, memoryBytes: 90_000_000 } })
  const options = createOptions({ ...run, spec }, able, null).HostConfig
  assert.equal([options?.NanoCpus, options?.CpuShares], [undefined, 512])
  assert.equal([options?.Memory, options?.MemoryReservation], [90_000_000, 50_000_000])
})

test('an entrypoint, a terminal and options of the engine are handed on', () => {
  const spec = containerSpec({
    entrypoint: [],
    command: ['serve'],
    stdin: 'once',
    tty: true,
    stopSignal: 'SIGQUIT',
    ulimits: { nofile: [1, 2] },
    dockerOptions: { PidsLimit: 7 },
  })
  const options = createOptions({ ...run, spec }, able, null)
  assert.equal([options.Entrypoint, options.Cmd, options.StopSignal], [[''], ['serve'], 'SIGQUIT'])
  assert.equal([options.OpenStdin, options.StdinOnce, options.Tty], [true, true, true])
  assert.equal(options.HostConfig?.Ulimits, [{ Name: 'nofile', Soft: 1, Hard: 2 }])
  assert.is(options.HostConfig?.PidsLimit, 7)
})

test('a port may be published on another address than the others', () => {
  const pod = { ...run.pod, addresses: { http: '127.0.0.3' } }
  const { PortBindings } = createOptions({ ...run, pod }, able, null).HostConfig ?? {}
  assert.equal(PortBindings['80/tcp'], [{ HostIp: '127.0.0.3', HostPort: '20001' }])
  assert.equal(PortBindings['20002/tcp'], [{ HostIp: '127.0.0.2', HostPort: '20002' }])
})

test.run()
