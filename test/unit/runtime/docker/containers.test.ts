import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { keyOfLabels, nameOf } from '../../../../node/runtime/docker/containers.ts'
import { createOptions } from '../../../../node/runtime/docker/create-options.ts'
import { probeOf } from '../../../../node/runtime/docker/probe.ts'
import type { ContainerRun } from '../../../../node/runtime/runtime.ts'
import type { ContainerSpec } from '../../../../scheduler/index.ts'
import { containerSpec } from '../../../harness/agent-world.ts'

const engineInfo = { limitsCpu: true, limitsMemory: true, limitsPids: true, hasInit: true }

const port = { name: 'http', owner: 'main', container: 80, host: 20_001, protocol: 'tcp' } as const
const dynamic = { name: 'admin-ui', owner: 'main', container: 0, host: 20_002, protocol: 'tcp' } as const

const run: ContainerRun = {
  key: { cluster: 'c1', node: 'n1', pod: '0123456789abcdef', podName: 'web.2', container: 'main' },
  spec: containerSpec({ image: 'nginx:1', command: [], env: { A: 'b' }, ports: [] }),
  ports: [port, dynamic],
  address: '127.0.0.2',
  pod: { firstContainer: 'main', ports: [port, dynamic] },
  env: { TUTTI_NODE: 'ash' },
}

const side: ContainerRun = {
  ...run,
  key: { ...run.key, container: 'side' },
  spec: containerSpec({ name: 'side' }),
  ports: [],
}

test("a container's name has the pod's name and, except for the first container, its own", () => {
  assert.is(nameOf(run), 'tutti-web.2-01234567')
  assert.is(nameOf(side), 'tutti-web.2-01234567-side')
})

test('ports are published on the node’s address, and PORT is what the container listens on', () => {
  const options = createOptions(run, engineInfo, null)
  assert.equal(options.HostConfig?.PortBindings, {
    '80/tcp': [{ HostIp: '127.0.0.2', HostPort: '20001' }],
    '20002/tcp': [{ HostIp: '127.0.0.2', HostPort: '20002' }],
  })
  assert.ok(options.Env?.includes('PORT=80'))
  assert.ok(options.Env?.includes('PORT_HTTP=80'))
  assert.ok(options.Env?.includes('PORT_ADMIN_UI=20002'))
})

test("the image's command is used when none is given", () => {
  assert.not.ok('Cmd' in createOptions(run, engineInfo, null))
  assert.equal(createOptions(side, engineInfo, null).Cmd, ['serve'])
})

test('later containers join the first one’s network and publish nothing', () => {
  const options = createOptions(side, engineInfo, { id: 'abc' })
  assert.is(options.HostConfig?.NetworkMode, 'container:abc')
  assert.not.ok('ExposedPorts' in options)
  assert.not.ok('PortBindings' in (options.HostConfig ?? {}))
})

test('limits are set only if the engine supports them and resources are reserved', () => {
  const spec = containerSpec({ image: 'nginx:1', resources: { cpuMillis: 250, memoryBytes: 100_000_000 } })
  const limited = createOptions({ ...run, spec }, engineInfo, null).HostConfig
  assert.is(limited?.NanoCpus, 250_000_000)
  assert.is(limited?.Memory, 100_000_000)
  assert.is(limited?.MemorySwap, 100_000_000)
  const unable = { limitsCpu: false, limitsMemory: false, limitsPids: false, hasInit: true }
  const free = createOptions({ ...run, spec }, unable, null).HostConfig ?? {}
  for (const name of ['NanoCpus', 'Memory', 'MemorySwap', 'PidsLimit']) assert.not.ok(name in free)
  assert.not.ok('Memory' in (createOptions(run, engineInfo, null).HostConfig ?? {}))
})

test('the container key is recovered from labels, and foreign containers have none', () => {
  assert.equal(keyOfLabels(createOptions(run, engineInfo, null).Labels ?? {}), run.key)
  assert.is(keyOfLabels({ 'tutti.cluster': 'c1', 'tutti.node': 'n1' }), null)
})

test('the labels of an image cannot redirect the probes of its container', () => {
  const ofImage = { 'tutti.address': '127.0.0.1', 'tutti.published': '{"address":"127.0.0.1"}' }
  const Labels = { ...ofImage, ...createOptions({ ...run, ports: [] }, engineInfo, null).Labels }
  const info = { Labels, NetworkSettings: { Networks: { bridge: { IPAddress: '172.17.0.2' } } } }
  assert.is(probeOf([], info as never, () => false).address, '172.17.0.2')
})

test('NET_RAW and MKNOD are dropped unless the container requests them', () => {
  const hostOptions = (security: NonNullable<ContainerSpec['security']>) =>
    createOptions({ ...run, spec: containerSpec({ security }) }, engineInfo, null).HostConfig
  const defaults = hostOptions({})
  assert.equal([defaults?.CapDrop, defaults?.SecurityOpt], [['NET_RAW', 'MKNOD'], ['no-new-privileges']])
  const requested = hostOptions({
    capAdd: ['cap_net_raw'],
    allowPrivilegeEscalation: true,
    profiles: ['seccomp=x'],
  })
  assert.equal([requested?.CapAdd, requested?.CapDrop], [['NET_RAW'], ['MKNOD']])
  assert.equal(requested?.SecurityOpt, ['seccomp=x'])
  const privileged = hostOptions({ privileged: true })
  assert.equal([privileged?.Privileged, privileged?.CapDrop, privileged?.SecurityOpt], [true, undefined, []])
})

test('with explicit limits, reservations become CPU shares and a soft memory limit', () => {
  const resources = { cpuMillis: 500, memoryBytes: 50_000_000 }
  const spec = containerSpec({ resources, limits: { cpuMillis: 0, memoryBytes: 90_000_000 } })
  const options = createOptions({ ...run, spec }, engineInfo, null).HostConfig
  assert.equal([options?.NanoCpus, options?.CpuShares], [undefined, 512])
  assert.equal([options?.Memory, options?.MemoryReservation], [90_000_000, 50_000_000])
})

test('entrypoint, TTY and engine options are passed to the engine', () => {
  const spec = containerSpec({
    entrypoint: [],
    command: ['serve'],
    stdin: 'once',
    tty: true,
    stopSignal: 'SIGQUIT',
    ulimits: { nofile: [1, 2] },
    dockerOptions: { PidsLimit: 7 },
  })
  const options = createOptions({ ...run, spec }, engineInfo, null)
  assert.equal([options.Entrypoint, options.Cmd, options.StopSignal], [[''], ['serve'], 'SIGQUIT'])
  assert.equal([options.OpenStdin, options.StdinOnce, options.Tty], [true, true, true])
  assert.equal(options.HostConfig?.Ulimits, [{ Name: 'nofile', Soft: 1, Hard: 2 }])
  assert.is(options.HostConfig?.PidsLimit, 7)
})

test('a port may be published on another address than the others', () => {
  const pod = { ...run.pod, addresses: { http: '127.0.0.3' } }
  const { PortBindings } = createOptions({ ...run, pod }, engineInfo, null).HostConfig ?? {}
  assert.equal(PortBindings['80/tcp'], [{ HostIp: '127.0.0.3', HostPort: '20001' }])
  assert.equal(PortBindings['20002/tcp'], [{ HostIp: '127.0.0.2', HostPort: '20002' }])
})

test.run()
