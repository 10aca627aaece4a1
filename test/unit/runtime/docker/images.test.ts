import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createPullProgress } from '../../../../node/runtime/docker/images/pull.ts'
import { createImages } from '../../../../node/runtime/docker/images/store.ts'
import { type Engine, EngineRefusal } from '../../../../node/runtime/engine/client.ts'
import { findImageDirectory } from '../../../../node/runtime/engine/store-directory.ts'
import { findAuth } from '../../../../node/runtime/images/credentials.ts'
import { digestFor, exactName, isFromRegistry, registryOf } from '../../../../node/runtime/images/name.ts'

const story = suite<{ directory: string }>('images')

story.before.each(context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-images-'))
})
story.after.each(({ directory }) => rmSync(directory, { recursive: true, force: true }))

const auth = (text: string): { readonly auth: string } => ({ auth: Buffer.from(text).toString('base64') })

const find = (
  directory: string,
  image: string,
  config: object | string,
  more: Record<string, string> = {},
) => {
  const text = typeof config === 'string' ? config : JSON.stringify(config)
  writeFileSync(join(directory, 'config.json'), text)
  return findAuth(image, { DOCKER_CONFIG: directory, PATH: '/nowhere', ...more })
}

story('the registry is the first part of a name if that is a host', () => {
  const hub = 'https://index.docker.io/v1/'
  for (const [image, registry] of [
    ['nginx', hub],
    ['library/nginx:1', hub],
    ['docker.io/library/nginx', hub],
    ['ghcr.io/a/b:1', 'ghcr.io'],
    ['localhost/a', 'localhost'],
    ['registry:5000/a@sha256:00', 'registry:5000'],
  ] as const)
    assert.is(registryOf(image), registry, image)
})

story('credentials in config.json are found by host or by legacy URL', async ({ directory }) => {
  const config = {
    auths: {
      'https://ghcr.io/v1/': auth('ann:se:same'),
      'https://index.docker.io/v1/': { identitytoken: 'abc' },
      'empty.example': {},
    },
  }
  const ann = { serveraddress: 'ghcr.io', username: 'ann', password: 'se:same' }
  assert.equal(await find(directory, 'ghcr.io/a', config), { auth: ann, lookupError: null })
  const hub = { serveraddress: 'https://index.docker.io/v1/', identitytoken: 'abc' }
  assert.equal(await find(directory, 'nginx', config), { auth: hub, lookupError: null })
  for (const image of ['empty.example/a', 'quay.io/a'])
    assert.equal(await find(directory, image, config), { auth: null, lookupError: null })
  const DOCKER_AUTH_CONFIG = JSON.stringify({ auths: { 'ghcr.io': auth('bob:x') } })
  assert.is((await find(directory, 'ghcr.io/a', config, { DOCKER_AUTH_CONFIG })).auth?.username, 'bob')
})

story('a digest is found however the engine spells the repository', () => {
  const digests = ['ghcr.io/a/nginx@sha256:00', 'docker.io/library/nginx@sha256:01']
  for (const image of [
    'nginx',
    'nginx:1',
    'library/nginx',
    'docker.io/nginx:1',
    'index.docker.io/library/nginx',
  ])
    assert.is(digestFor(image, digests), 'sha256:01', image)
  assert.is(digestFor('localhost:5000/nginx:1', ['localhost:5000/nginx@sha256:02']), 'sha256:02')
  assert.is(digestFor('quay.io/nginx', digests), null)
  assert.ok(
    isFromRegistry('fedora', ['registry.fedoraproject.org/fedora@sha256:00']),
    'Podman has short names',
  )
  assert.not.ok(isFromRegistry('built:1', digests), 'a local name of a pulled image')
  assert.is(exactName('registry:5000/a:1', 'sha256:00'), 'registry:5000/a:1@sha256:00')
})

story('pull progress sums the downloaded bytes of all layers', () => {
  const progress = createPullProgress()
  const layer = (id: string, status: string, current?: number, total?: number) =>
    progress.add({ id, status, progressDetail: total === undefined ? {} : { current: current ?? 0, total } })
  progress.add({ status: 'Pulling from library/nginx' })
  assert.is(progress.text(), 'pulling from library/nginx')
  layer('a', 'Already exists')
  layer('b', 'Downloading', 1_000_000, 30_000_000)
  layer('c', 'Downloading', 2_000_000, 90_000_000)
  assert.is(progress.text(), '3.0 of 120 MB')
  layer('b', 'Download complete')
  assert.is(progress.text(), '32 of 120 MB')
  layer('c', 'Extracting', 5, 90_000_000)
  assert.is(progress.text(), 'unpacking')
})

story('a credential lookup error does not contain the credentials', async ({ directory }) => {
  const broken = await find(directory, 'nginx', '{"auths": {"x": {"auth": "c2VjcmV0"}')
  assert.match(broken.lookupError ?? '', /config\.json is not valid JSON$/)
  const lost = await find(directory, 'nginx', { credsStore: 'lost' })
  assert.match(lost.lookupError ?? '', /docker-credential-lost .* not on the PATH/)
  assert.equal(await findAuth('nginx', { DOCKER_CONFIG: '/nowhere' }), { auth: null, lookupError: null })
})

/** An engine without the image, whose pulls print these lines. */
const pulling = (...lines: readonly object[]): Engine => {
  const text = lines.map(line => `${JSON.stringify(line)}\r\n`).join('')
  const refuse = async (what: string) => {
    if (what === 'list images') return []
    throw new EngineRefusal(404, 'no such image')
  }
  return { call: refuse, stream: async () => Readable.from([text]) } as unknown as Engine
}

story('a pull that fails midway reports the detail of its error', async () => {
  const options = { signal: new AbortController().signal, progress() {}, revision: null }
  for (const [line, reason] of [
    [{ errorDetail: { message: 'toomanyrequests' } }, 'toomanyrequests'],
    [{ errorDetail: { code: 1, message: 'the detail' }, error: 'in short' }, 'the detail'],
    [{ error: 'of an old engine' }, 'of an old engine'],
  ] as const) {
    const ensured = createImages(pulling({ status: 'Pulling' }, line)).ensure(
      { image: 'nowhere.example/a' },
      options,
    )
    const failure = await ensured.catch(thrown => thrown)
    assert.equal([failure.code, failure.why], ['E_IMAGE_MISSING', reason])
  }
})

story(
  'a pull that fills the disk is retried if space was freed, and otherwise reports the full disk',
  async () => {
    const name = 'nowhere.example/a'
    const options = { signal: new AbortController().signal, progress() {}, revision: null }
    for (const canFreeSpace of [true, false]) {
      let pulls = 0
      let isHere = false
      const full = pulling({ errorDetail: { message: 'write /var/lib: no space left on device' } })
      const images = createImages({
        async call(what: string) {
          if (what === 'list images') return []
          if (isHere) return { Id: 'sha256:1' }
          throw new EngineRefusal(404, 'no such image')
        },
        async stream() {
          if (++pulls === 1) return full.stream({ what: 'pull', withinMs: 0 }, undefined as never)
          isHere = true
          return Readable.from([])
        },
      } as unknown as Engine)
      const cleanups: boolean[] = []
      images.connect({
        copyOf: async () => null,
        async freeSpace({ isFull }) {
          cleanups.push(isFull)
          return isFull && canFreeSpace
        },
        variantsOf: () => null,
        measureDisk: async () => null,
        isBuilt: () => false,
      })
      const failure = await images.ensure({ image: name }, options).catch(thrown => thrown)
      assert.equal(cleanups, [false, true])
      if (canFreeSpace) assert.equal([failure, pulls], [undefined, 2])
      else assert.is(failure.message, `The disk for images is full, so ${name} cannot be pulled.`)
    }
  },
)

story(
  'a node with another version of the image tries the registry, which sends less, before peers',
  async () => {
    const image = 'nowhere.example/a:1'
    for (const [known, expected] of [
      ['nowhere.example/a@sha256:00', ['pull', 'copy, waiting']],
      ['nowhere.example/b@sha256:00', ['copy', 'pull']],
    ] as const) {
      const steps: string[] = []
      const refusing = pulling({ error: 'away' })
      const images = createImages({
        async call(what: string) {
          if (what === 'list images') return [{ RepoDigests: [known] }]
          if (what === 'get its version') return { Os: 'linux', Arch: 'amd64' }
          throw new EngineRefusal(404, 'no such image')
        },
        stream(...call: Parameters<Engine['stream']>) {
          steps.push('pull')
          return refusing.stream(...call)
        },
      } as unknown as Engine)
      images.connect({
        async copyOf(_, { waits }) {
          steps.push(waits ? 'copy, waiting' : 'copy')
          return null
        },
        freeSpace: async () => false,
        variantsOf: () => null,
        measureDisk: async () => null,
        isBuilt: () => false,
      })
      const options = { signal: new AbortController().signal, progress() {}, revision: null }
      const failure = await images
        .ensure({ image, imageDigest: 'sha256:01' }, options)
        .catch(thrown => thrown)
      assert.equal([failure.code, steps], ['E_IMAGE_MISSING', expected])
    }
  },
)

story('the remark after a failed refresh of an image names the cause briefly', async () => {
  const ensured = async (message: string): Promise<string | undefined> => {
    const present = async (what: string) =>
      what === 'list images' ? [] : { RepoDigests: ['registry.example/a@sha256:00'] }
    const engine = { ...pulling({ errorDetail: { message } }), call: present } as unknown as Engine
    const options = { signal: new AbortController().signal, progress() {}, revision: 'web/1/1' }
    return createImages(engine).ensure({ image: 'registry.example/a:1' }, options)
  }
  assert.is(
    await ensured('Get "https://registry.example/v2/": dial tcp 10.0.0.1:443: connect: connection refused'),
    'may run an older image: connection refused',
  )
  assert.ok(((await ensured(`toomanyrequests: ${'very '.repeat(100)}`)) ?? '').length <= 100)
})

story('an image that was built in the cluster is never pulled from a registry', async () => {
  const steps: string[] = []
  const images = createImages({
    async call(what: string) {
      steps.push(what)
      if (what === 'get its version') return { Os: 'linux', Arch: 'amd64' }
      throw new EngineRefusal(404, 'no such image')
    },
    stream: () => void steps.push('pull'),
  } as unknown as Engine)
  images.connect({
    copyOf: async () => null,
    freeSpace: async () => false,
    variantsOf: () => null,
    measureDisk: async () => null,
    isBuilt: image => image === 'shop-web:1',
  })
  const options = { signal: new AbortController().signal, progress() {}, revision: null }
  for (const wanted of [
    { image: 'shop-web:1', imageDigest: 'sha256:01' },
    { image: 'tutti.internal/shop/web:1', pullPolicy: 'always' },
  ] as const)
    assert.match(
      (await images.ensure(wanted, options).catch(thrown => thrown)).message,
      'no node could send a copy',
    )
  assert.is(await images.digestOf('tutti.internal/shop/web:1', { ...options, registryConfigs: [] }), null)
  assert.equal(new Set(steps), new Set(['find an image', 'get its version']))
})

story(
  "the watched disk is that of the system's containerd, if the engine keeps images there",
  ({ directory }) => {
    const config = join(directory, 'config.toml')
    const classic = { DockerRootDir: directory, Containerd: { Address: '/run/containerd/containerd.sock' } }
    const system = { ...classic, DriverStatus: [['driver-type', 'io.containerd.snapshotter.v1']] }
    const own = { ...system, Containerd: { Address: '/var/run/docker/containerd/containerd.sock' } }
    const found = () => [classic, system, own].map(info => findImageDirectory(info, config))
    assert.equal(found(), [directory, '/var/lib/containerd', directory])
    writeFileSync(config, '#root = "/no"\nroot = "/mnt/images"\n[plugins.other]\n  root = "/no"\n')
    assert.equal(found(), [directory, '/mnt/images', directory])
  },
)

story.run()
