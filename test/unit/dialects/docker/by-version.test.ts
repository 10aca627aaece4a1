/** What later versions of Docker's API add, remove and change. Each client gets responses in its own API version. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { create, type DockerCluster, startDockerCluster } from './cluster.ts'

let cluster: DockerCluster

test.before(async () => {
  cluster = await startDockerCluster()
  await cluster.call('/networks/create', { method: 'POST', body: { Name: 'front' } })
  await create(cluster, 'db', {
    HostConfig: { NetworkMode: 'front', Annotations: { team: 'a' } },
    NetworkingConfig: {
      EndpointsConfig: { front: { Aliases: ['store'], IPAMConfig: { IPv4Address: '10.9.0.4' } } },
    },
  })
})

test.after(closeAll)

/** Asserts which of the field `names` the response has in each version. `of` selects the object with those fields. */
const assertFields = async (
  path: string,
  of: (reply: JsonMap) => unknown,
  names: string,
  cases: Readonly<Record<string, string>>,
): Promise<void> => {
  for (const [version, expected] of Object.entries(cases)) {
    const part = of(await cluster.get(`${version === '' ? '' : `/v${version}`}${path}`)) as JsonMap
    const found = names.split(' ').filter(name => Object.hasOwn(part, name))
    assert.is(found.join(' '), expected, `${path} of version ${version || 'none'}`)
  }
}

const first = (reply: JsonMap): unknown => (reply as unknown as readonly unknown[])[0]
const mapIn = (name: string) => (reply: JsonMap) => reply[name]

test('the image list has the fields of the requested API version', async () => {
  await assertFields('/images/json', first, 'VirtualSize', {
    '1.43': 'VirtualSize',
    '1.44': '',
    '': 'VirtualSize',
  })
  const tagsFor = async (version: string) =>
    (await cluster.get<readonly JsonMap[]>(`/v${version}/images/json`)).map(({ RepoTags }) => RepoTags)
  assert.equal(await tagsFor('1.42'), [['busybox:latest'], ['<none>:<none>']])
  assert.equal(await tagsFor('1.43'), [['busybox:latest'], []])
  const [image] = await cluster.get<readonly JsonMap[]>('/v1.51/images/json')
  assert.ok(Number(image?.Containers) >= 0, 'since 1.51, containers are counted')
})

test('image inspect has the fields of the requested API version', async () => {
  const names = 'VirtualSize Container ContainerConfig Parent Comment Author'
  await assertFields('/images/busybox/json', reply => reply, names, {
    '1.41': names,
    '': names,
    '1.44': 'Container ContainerConfig Parent Comment Author',
    '1.45': 'Parent Comment Author',
    '1.52': 'Comment',
  })
  await assertFields('/images/busybox/json', mapIn('Config'), 'Hostname Tty User Cmd Volumes', {
    '1.49': 'Hostname Tty User Cmd Volumes',
    '1.50': 'User Cmd Volumes',
    '1.52': 'Cmd',
    '': 'Hostname Tty User Cmd Volumes',
  })
})

test('since 1.49, image inspect honours the requested platform', async () => {
  const statusFor = async (platform: object, version = '1.49') => {
    const query = new URLSearchParams({ platform: JSON.stringify(platform) })
    return (await cluster.call(`/v${version}/images/busybox/json?${query}`)).status
  }
  assert.is(await statusFor({ os: 'linux', architecture: 'amd64' }), 200)
  assert.is(await statusFor({ os: 'linux', architecture: 'arm64' }), 404)
  assert.is(await statusFor({ os: 'linux' }), 400)
  assert.is(await statusFor({ os: 'linux', architecture: 'arm64' }, '1.48'), 200)
})

test('container inspect has the fields of the requested API version', async () => {
  const names = 'Bridge IPAddress SandboxID Networks'
  await assertFields('/containers/db/json', mapIn('NetworkSettings'), names, {
    '1.41': names,
    '1.51': names,
    '1.52': 'SandboxID Networks',
    '': names,
  })
  await assertFields('/containers/db/json', mapIn('HostConfig'), 'KernelMemory Annotations', {
    '1.41': 'KernelMemory',
    '1.42': '',
    '1.43': 'Annotations',
    '': 'KernelMemory Annotations',
  })
  await assertFields('/containers/db/json', mapIn('Config'), 'OnBuild Image', {
    '1.51': 'OnBuild Image',
    '1.52': 'Image',
  })
})

test('the container list has the fields of the requested API version', async () => {
  await assertFields('/containers/json?all=1', first, 'Health Mounts', {
    '1.51': 'Mounts',
    '1.52': 'Health Mounts',
  })
  const annotations = (reply: JsonMap) => (first(reply) as JsonMap).HostConfig
  await assertFields('/containers/json?all=1', annotations, 'Annotations', {
    '1.45': '',
    '1.46': 'Annotations',
  })
})

test('since 1.45, Aliases has only the aliases that the client set', async () => {
  const endpointFor = async (version: string) => {
    const { NetworkSettings } = await cluster.get<{
      readonly NetworkSettings: { readonly Networks: { readonly front: JsonMap } }
    }>(`/v${version}/containers/db/json`)
    return NetworkSettings.Networks.front
  }
  const { Aliases, DNSNames, IPAMConfig, GwPriority } = await endpointFor('1.48')
  assert.equal([Aliases, GwPriority, IPAMConfig], [['store'], 0, { IPv4Address: '10.9.0.4' }])
  assert.equal((DNSNames as readonly string[]).slice(0, 2), ['db', 'store'])
  assert.is((await endpointFor('1.43')).DNSNames, undefined)
})

test("info has the fields of the requested API version, regardless of the engine's version", async () => {
  const names = 'KernelMemory KernelMemoryTCP BridgeNfIptables Containerd FirewallBackend'
  await assertFields('/info', reply => reply, names, {
    '1.41': 'KernelMemory KernelMemoryTCP BridgeNfIptables',
    '1.46': 'KernelMemoryTCP BridgeNfIptables Containerd',
    '1.49': 'KernelMemoryTCP BridgeNfIptables Containerd FirewallBackend',
    '1.52': 'Containerd FirewallBackend',
  })
  await assertFields('/info', mapIn('RuncCommit'), 'ID Expected', { '1.48': 'ID Expected', '1.49': 'ID' })
})

test('since 1.52, system df has totals, and lists items only if verbose', async () => {
  const names = 'LayersSize Images BuilderSize ImageUsage ContainerUsage'
  await assertFields('/system/df', reply => reply, names, {
    '1.41': 'LayersSize Images BuilderSize',
    '1.51': 'LayersSize Images',
    '1.52': 'LayersSize Images ImageUsage ContainerUsage',
    '': names,
  })
  await assertFields('/system/df?verbose=1&type=image', reply => reply, names, { '1.52': 'ImageUsage' })
  const { ImageUsage } = await cluster.get<{ readonly ImageUsage: JsonMap }>('/v1.52/system/df?verbose=1')
  assert.equal([ImageUsage.TotalCount, ImageUsage.TotalSize], [1, 2_000])
  assert.is((ImageUsage.Items as readonly unknown[]).length, 1)
  assert.is((await cluster.call('/v1.42/system/df?type=nothing')).status, 400)
})

test('network inspect has the fields of the requested API version', async () => {
  await assertFields('/networks/bridge', reply => reply, 'EnableIPv4 Status', {
    '1.43': '',
    // Since 1.48, engines return the field in all API versions, and 1.44 clients know it.
    '1.44': 'EnableIPv4',
    '1.52': 'EnableIPv4 Status',
  })
})

test('since 1.52, events omit the legacy fields and have their own content type', async () => {
  const read = async (version: string, accept?: string) => {
    const headers = accept === undefined ? {} : { accept }
    const response = await cluster.call(`${version}/events?since=1&until=1767225660`, { headers })
    return [
      response.headers['content-type'],
      response.text.slice(0, 1),
      response.text.includes('"status":"create"'),
    ]
  }
  assert.equal(await read('/v1.51'), ['application/json', '{', true])
  assert.equal(await read(''), ['application/json', '{', true])
  assert.equal(await read('/v1.52'), ['application/x-ndjson', '{', false])
  assert.equal(await read('/v1.52', 'application/json-seq'), ['application/json-seq', '\u001e', false])
})

test('container create is validated by the rules of the requested API version', async () => {
  const refusalOf = async (version: string, body: object): Promise<string> => {
    const sent = { method: 'POST', body: { Image: 'busybox', ...body } }
    const response = await cluster.call(`/v${version}/containers/create`, sent)
    return response.status === 201 ? '' : response.json<{ readonly message: string }>().message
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

test('a port with an empty list of bindings gets a dynamic host port', async () => {
  await create(cluster, 'open', { HostConfig: { PortBindings: { '80/tcp': [] } } })
  const port = cluster.world.log.state.workloads.get('open')?.spec.pod.containers[0]?.ports[0]
  assert.equal([port?.container, port?.host, port?.internal], [80, null, undefined])
})

test.run()
