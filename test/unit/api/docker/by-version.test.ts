/** What later versions of Docker's API add, remove and change. Each client gets the replies of the version that it speaks. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { create, type DockerHouse, dockerHouse } from './house.ts'

let one: DockerHouse

test.before(async () => {
  one = await dockerHouse()
  await one.call('/networks/create', { method: 'POST', body: { Name: 'front' } })
  await create(one, 'db', {
    HostConfig: { NetworkMode: 'front', Annotations: { team: 'a' } },
    NetworkingConfig: {
      EndpointsConfig: { front: { Aliases: ['store'], IPAMConfig: { IPv4Address: '10.9.0.4' } } },
    },
  })
})

test.after(closeAll)

/** For each version, which of the names the reply has. `of`: the part with the names. */
const has = async (
  path: string,
  of: (reply: JsonMap) => unknown,
  names: string,
  cases: Readonly<Record<string, string>>,
): Promise<void> => {
  for (const [version, expected] of Object.entries(cases)) {
    const part = of(await one.get(`${version === '' ? '' : `/v${version}`}${path}`)) as JsonMap
    const found = names.split(' ').filter(name => Object.hasOwn(part, name))
    assert.is(found.join(' '), expected, `${path} of version ${version || 'none'}`)
  }
}

const first = (reply: JsonMap): unknown => (reply as unknown as readonly unknown[])[0]
const mapIn = (name: string) => (reply: JsonMap) => reply[name]

test('an image is listed with the fields of the version', async () => {
  await has('/images/json', first, 'VirtualSize', { '1.43': 'VirtualSize', '1.44': '', '': 'VirtualSize' })
  const tagsFor = async (version: string) =>
    (await one.get<readonly JsonMap[]>(`/v${version}/images/json`)).map(({ RepoTags }) => RepoTags)
  assert.equal(await tagsFor('1.42'), [['busybox:latest'], ['<none>:<none>']])
  assert.equal(await tagsFor('1.43'), [['busybox:latest'], []])
  const [image] = await one.get<readonly JsonMap[]>('/v1.51/images/json')
  assert.ok(Number(image?.Containers) >= 0, 'since 1.51, containers are counted')
})

test('an inspected image has the fields of the version', async () => {
  const names = 'VirtualSize Container ContainerConfig Parent Comment Author'
  await has('/images/busybox/json', reply => reply, names, {
    '1.41': names,
    '': names,
    '1.44': 'Container ContainerConfig Parent Comment Author',
    '1.45': 'Parent Comment Author',
    '1.52': 'Comment',
  })
  await has('/images/busybox/json', mapIn('Config'), 'Hostname Tty User Cmd Volumes', {
    '1.49': 'Hostname Tty User Cmd Volumes',
    '1.50': 'User Cmd Volumes',
    '1.52': 'Cmd',
    '': 'Hostname Tty User Cmd Volumes',
  })
})

test('since 1.49, an image is inspected for the platform that the client asks for', async () => {
  const statusFor = async (platform: object, version = '1.49') => {
    const query = new URLSearchParams({ platform: JSON.stringify(platform) })
    return (await one.call(`/v${version}/images/busybox/json?${query}`)).status
  }
  assert.is(await statusFor({ os: 'linux', architecture: 'amd64' }), 200)
  assert.is(await statusFor({ os: 'linux', architecture: 'arm64' }), 404)
  assert.is(await statusFor({ os: 'linux' }), 400)
  assert.is(await statusFor({ os: 'linux', architecture: 'arm64' }, '1.48'), 200)
})

test('an inspected container has the fields of the version', async () => {
  const names = 'Bridge IPAddress SandboxID Networks'
  await has('/containers/db/json', mapIn('NetworkSettings'), names, {
    '1.41': names,
    '1.51': names,
    '1.52': 'SandboxID Networks',
    '': names,
  })
  await has('/containers/db/json', mapIn('HostConfig'), 'KernelMemory Annotations', {
    '1.41': 'KernelMemory',
    '1.42': '',
    '1.43': 'Annotations',
    '': 'KernelMemory Annotations',
  })
  await has('/containers/db/json', mapIn('Config'), 'OnBuild Image', {
    '1.51': 'OnBuild Image',
    '1.52': 'Image',
  })
})

test('a listed container has the fields of the version', async () => {
  await has('/containers/json?all=1', first, 'Health Mounts', { '1.51': 'Mounts', '1.52': 'Health Mounts' })
  const annotations = (reply: JsonMap) => (first(reply) as JsonMap).HostConfig
  await has('/containers/json?all=1', annotations, 'Annotations', { '1.45': '', '1.46': 'Annotations' })
})

test('since 1.45, the aliases of a container are those that its client gave it', async () => {
  const endpointFor = async (version: string) => {
    const { NetworkSettings } = await one.get<{
      readonly NetworkSettings: { readonly Networks: { readonly front: JsonMap } }
    }>(`/v${version}/containers/db/json`)
    return NetworkSettings.Networks.front
  }
  const { Aliases, DNSNames, IPAMConfig, GwPriority } = await endpointFor('1.48')
  assert.equal([Aliases, GwPriority, IPAMConfig], [['store'], 0, { IPv4Address: '10.9.0.4' }])
  assert.equal((DNSNames as readonly string[]).slice(0, 2), ['db', 'store'])
  assert.is((await endpointFor('1.43')).DNSNames, undefined)
})

test('info has the fields of the version, whichever the engine speaks', async () => {
  const names = 'KernelMemory KernelMemoryTCP BridgeNfIptables Containerd FirewallBackend'
  await has('/info', reply => reply, names, {
    '1.41': 'KernelMemory KernelMemoryTCP BridgeNfIptables',
    '1.46': 'KernelMemoryTCP BridgeNfIptables Containerd',
    '1.49': 'KernelMemoryTCP BridgeNfIptables Containerd FirewallBackend',
    '1.52': 'Containerd FirewallBackend',
  })
  await has('/info', mapIn('RuncCommit'), 'ID Expected', { '1.48': 'ID Expected', '1.49': 'ID' })
})

test('since 1.52, system df has sums, and the items only on request', async () => {
  const names = 'LayersSize Images BuilderSize ImageUsage ContainerUsage'
  await has('/system/df', reply => reply, names, {
    '1.41': 'LayersSize Images BuilderSize',
    '1.51': 'LayersSize Images',
    '1.52': 'LayersSize Images ImageUsage ContainerUsage',
    '': names,
  })
  await has('/system/df?verbose=1&type=image', reply => reply, names, { '1.52': 'ImageUsage' })
  const { ImageUsage } = await one.get<{ readonly ImageUsage: JsonMap }>('/v1.52/system/df?verbose=1')
  assert.equal([ImageUsage.TotalCount, ImageUsage.TotalSize], [1, 2_000])
  assert.is((ImageUsage.Items as readonly unknown[]).length, 1)
  assert.is((await one.call('/v1.42/system/df?type=nothing')).status, 400)
})

test('networks have the fields of the version', async () => {
  await has('/networks/bridge', reply => reply, 'EnableIPv4 Status', {
    '1.43': '',
    // Engines have it in all versions since 1.48, and clients of 1.44 know it.
    '1.44': 'EnableIPv4',
    '1.52': 'EnableIPv4 Status',
  })
})

test('events lose their old fields in 1.52, and have a type of their own', async () => {
  const read = async (version: string, accept?: string) => {
    const headers = accept === undefined ? {} : { accept }
    const answer = await one.call(`${version}/events?since=1&until=1767225660`, { headers })
    return [
      answer.headers['content-type'],
      answer.text.slice(0, 1),
      answer.text.includes('"status":"create"'),
    ]
  }
  assert.equal(await read('/v1.51'), ['application/json', '{', true])
  assert.equal(await read(''), ['application/json', '{', true])
  assert.equal(await read('/v1.52'), ['application/x-ndjson', '{', false])
  assert.equal(await read('/v1.52', 'application/json-seq'), ['application/json-seq', '\u001e', false])
})

test('a new container is checked by the rules of the version', async () => {
  const refusalOf = async (version: string, body: object): Promise<string> => {
    const sent = { method: 'POST', body: { Image: 'busybox', ...body } }
    const answer = await one.call(`/v${version}/containers/create`, sent)
    return answer.status === 201 ? '' : answer.json<{ readonly message: string }>().message
  }
  const mount = { Type: 'bind', Source: '/srv', Target: '/srv', VolumeOptions: {} }
  assert.is(await refusalOf('1.41', { HostConfig: { Mounts: [mount] } }), '')
  assert.match(
    await refusalOf('1.42', { HostConfig: { Mounts: [mount] } }),
    'VolumeOptions must not be specified',
  )
  assert.is(await refusalOf('1.51', { MacAddress: '02:42:ac:11:00:02' }), '')
  assert.match(
    await refusalOf('1.52', { MacAddress: '02:42:ac:11:00:02' }),
    'use endpoint-specific MAC address',
  )
})

test('a port with an empty list of bindings gets any port of the node', async () => {
  await create(one, 'open', { HostConfig: { PortBindings: { '80/tcp': [] } } })
  const port = one.world.log.state.workloads.get('open')?.spec.pod.containers[0]?.ports[0]
  assert.equal([port?.container, port?.host, port?.internal], [80, null, undefined])
})

test.run()
