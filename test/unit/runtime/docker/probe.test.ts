import type { NetworkInterfaceInfo } from 'node:os'
import type { ContainerInfo } from 'dockerode'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type EnginePlace, probeOf, reachFrom } from '../../../../node/runtime/docker/probe.ts'

const BRIDGE: NetworkInterfaceInfo = {
  address: '172.17.0.1',
  netmask: '255.255.0.0',
  family: 'IPv4',
  mac: '00:00:00:00:00:00',
  internal: false,
  cidr: '172.17.0.1/16',
}
const PORTS = { http: 80, admin: 9000 }
const PUBLISHED = { http: 20_001, admin: 20_002 }

const canReach = (engine: EnginePlace, address: string): boolean =>
  reachFrom(engine, () => ({ docker0: [BRIDGE] }))(address)

const container = (Id: string, NetworkMode: string, IPAddress: string): ContainerInfo =>
  ({
    Id,
    HostConfig: { NetworkMode },
    NetworkSettings: { Networks: { bridge: { IPAddress } } },
    Labels: {
      'tutti.ports': JSON.stringify(PORTS),
      'tutti.published': JSON.stringify({ address: '10.0.0.5', ports: PUBLISHED }),
    },
  }) as unknown as ContainerInfo

test('a container’s address is reachable when its network is one of this machine’s', () => {
  assert.is(canReach({}, '172.17.0.9'), true)
  assert.is(canReach({}, '10.88.0.2'), false)
  assert.is(canReach({ SecurityOptions: ['name=seccomp', 'name=rootless'] }, '172.17.0.9'), false)
  assert.is(canReach({ Rootless: true }, '172.17.0.9'), false)
  assert.is(canReach({ OperatingSystem: 'Docker Desktop' }, '172.17.0.9'), false)
})

test('a container in a shared network has the address of the first container', () => {
  const first = container('a', 'default', '172.17.0.2')
  const second = container('b', 'container:a', '')
  const addressOf = (listed: readonly ContainerInfo[], info: ContainerInfo) =>
    probeOf(listed, info, () => true)
  assert.equal(addressOf([first, second], second), { address: '172.17.0.2', ports: PORTS })
  assert.equal(addressOf([first, second], first), { address: '172.17.0.2', ports: PORTS })
  const onPodman = container('b', '', '')
  onPodman.Labels['tutti.network'] = 'a'
  assert.equal(addressOf([first, onPodman], onPodman), { address: '172.17.0.2', ports: PORTS })
})

test('checks use the published port where the container’s address is not reachable', () => {
  const info = container('a', 'default', '172.17.0.2')
  const published = { address: '10.0.0.5', ports: PUBLISHED, isProxied: true }
  assert.equal(
    probeOf([info], info, () => false),
    published,
  )
})

test.run()
