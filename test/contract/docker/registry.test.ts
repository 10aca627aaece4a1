/** A real engine pulls images from a registry that requires authentication. */
import { chmodSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { createDockerRuntime } from '../../../node/runtime/docker/docker.ts'
import type { HeldImage, ImageStore } from '../../../node/runtime/image-store.ts'
import { findAuth } from '../../../node/runtime/images/credentials.ts'
import { digestFromRegistry } from '../../../node/runtime/images/registry.ts'
import type { ContainerRun, Runtime } from '../../../node/runtime/runtime.ts'
import type { ContainerSpec } from '../../../scheduler/index.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { COMMANDS, failureFrom, makeRun } from '../runtime-suite.ts'
import { type ImageRegistry, REGISTRY_USER, startImageRegistry } from './image-registry.ts'

const OWNER = { cluster: 'c', node: 'ash' }
const { name, password } = REGISTRY_USER

type World = {
  directory: string
  engine: DockerEngine
  registry: ImageRegistry
  runtime: Runtime
  image: string
}

const story = suite<World>('images from a registry')
const { DOCKER_CONFIG, PATH } = process.env

const configure = (directory: string, config: object): void => {
  const folder = join(directory, 'config')
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'config.json'), JSON.stringify(config))
  process.env.DOCKER_CONFIG = folder
}

const authsFor = (host: string) => ({
  auths: { [host]: { auth: Buffer.from(`${name}:${password}`).toString('base64') } },
})

const idOf = ({ engine }: World, image: string): string =>
  engine.docker('image', 'inspect', '--format', '{{.Id}}', image).trim()

/** Pushes a different image under the same tag. The engine's local tag keeps pointing to the old image. */
const pushAnother = (world: World, text: string): { readonly old: string; readonly pushed: string } => {
  const { engine, image, directory, registry } = world
  const old = idOf(world, image)
  engine.docker(
    'import',
    '--message',
    text,
    '--change',
    `LABEL text=${text}`,
    join(directory, 'image.tar'),
    image,
  )
  const pushed = idOf(world, image)
  configure(directory, authsFor(registry.host))
  engine.docker('push', image)
  engine.docker('tag', old, image)
  return { old, pushed }
}

const prepare = (world: World, over: Partial<ContainerRun> = {}): Promise<string | undefined> => {
  const run = { ...makeRun(OWNER, world.image, COMMANDS.sleep), ...over }
  return world.runtime.prepare(run, { signal: new AbortController().signal, progress() {} })
}

story.before(async context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-registry-'))
  context.engine = await startDockerEngine()
  context.registry = await startImageRegistry(join(context.directory, 'registry'))
  context.image = `${context.registry.host}/app:1`
  context.runtime = await createDockerRuntime({
    owner: OWNER,
    socket: context.engine.socket,
    clock: systemClock(),
  })
  const { directory, engine, image, registry } = context
  const container = engine.docker('create', TEST_IMAGE, 'true').trim()
  engine.docker('export', '-o', join(directory, 'image.tar'), container)
  engine.docker('rm', container)
  configure(directory, authsFor(registry.host))
  engine.docker('tag', TEST_IMAGE, image)
  engine.docker('push', image)
})

story.after(async ({ directory, engine, registry, runtime }) => {
  process.env.PATH = PATH
  if (DOCKER_CONFIG === undefined) delete process.env.DOCKER_CONFIG
  else process.env.DOCKER_CONFIG = DOCKER_CONFIG
  await runtime?.close()
  await registry?.stop()
  engine?.close()
  rmSync(directory, { recursive: true, force: true })
})

story('without credentials, pulling a private image fails with the registry’s error', async world => {
  world.engine.docker('rmi', world.image)
  configure(world.directory, {})
  const failure = await failureFrom(prepare(world))
  assert.is(failure.code, 'E_IMAGE_MISSING')
  assert.match(failure.why ?? '', /no basic auth credentials/)
  assert.match(failure.hint ?? '', /docker login/)
})

story('the credentials stored by docker login are used', async world => {
  configure(world.directory, authsFor(world.registry.host))
  await prepare(world)
  assert.match(idOf(world, world.image), /^sha256:/)
})

story('a credential helper is used, from credHelpers or credsStore', async world => {
  const answer = JSON.stringify({ ServerURL: world.registry.host, Username: name, Secret: password })
  const helper = join(world.directory, 'docker-credential-test')
  const script = `#!/bin/sh\nread -r host; [ "$1 $host" = "get ${world.registry.host}" ] && echo '${answer}'\n`
  writeFileSync(helper, script)
  chmodSync(helper, 0o755)
  process.env.PATH = `${world.directory}:${PATH}`
  for (const config of [{ credHelpers: { [world.registry.host]: 'test' } }, { credsStore: 'test' }]) {
    world.engine.docker('rmi', world.image)
    configure(world.directory, config)
    await prepare(world)
    assert.match(idOf(world, world.image), /^sha256:/)
  }
})

story('a re-pushed tag is pulled only for a new revision', async world => {
  const { old, pushed } = pushAnother(world, 'second')
  await prepare(world)
  assert.is(idOf(world, world.image), old, 'there is no new revision')
  const ran = makeRun(OWNER, world.image, COMMANDS.sleep)
  await world.runtime.start(ran)
  await prepare(world, { key: ran.key, revision: 'app/1/1' })
  assert.is(idOf(world, world.image), old, 'the container has run before')
  await world.runtime.remove(ran.key)
  assert.is(await prepare(world, { revision: 'app/1/1' }), undefined)
  assert.is(idOf(world, world.image), pushed)
  world.engine.docker('tag', old, world.image)
  await prepare(world, { revision: 'app/1/1' })
  assert.is(idOf(world, world.image), old, 'the revision was already pulled')
})

const withSpec = (world: World, over: Partial<ContainerSpec>): Partial<ContainerRun> => ({
  spec: { ...makeRun(OWNER, world.image, COMMANDS.sleep).spec, ...over },
})

const digestOf = (world: World, image = world.image): Promise<string | null> | undefined =>
  world.runtime.images?.digestOf(image, { registryConfigs: [], signal: new AbortController().signal })

story('an image pinned by digest is pulled and run even after its tag has moved', async world => {
  const { engine, image } = world
  const { pushed } = pushAnother(world, 'of-a-digest')
  const imageDigest = (await digestOf(world)) ?? ''
  assert.match(imageDigest, /^sha256:[0-9a-f]{64}$/)
  pushAnother(world, 'of-its-tag')
  assert.is.not(await digestOf(world), imageDigest, 'the tag resolves to the new digest')
  engine.docker('rmi', '--force', pushed)
  const run = { ...makeRun(OWNER, image, COMMANDS.sleep), ...withSpec(world, { imageDigest }) }
  const messages: string[] = []
  await world.runtime.prepare(run, {
    signal: new AbortController().signal,
    progress: text => messages.push(text),
  })
  assert.is(messages[0], `pulling ${image}`)
  const { runtimeId } = await world.runtime.start(run)
  assert.is(engine.docker('inspect', '--format', '{{.Image}}', runtimeId).trim(), pushed)
  await world.runtime.remove(run.key)
})

story('querying the registry directly returns the same digest as the engine', async world => {
  const { auth } = await findAuth(world.image)
  const { signal } = new AbortController()
  assert.is(await digestFromRegistry(world.image, auth, signal), await digestOf(world))
  const refusal = (image: string, by: typeof auth) =>
    digestFromRegistry(image, by, signal).catch((thrown: Error) => thrown.message)
  assert.is(await refusal(`${world.registry.host}/app:nosuch`, auth), 'manifest unknown')
  assert.is(await refusal(world.image, null), 'the registry responded with status 401')
})

story('a locally built image has no digest, and resolving an unknown image fails', async world => {
  assert.is(await digestOf(world, TEST_IMAGE), null)
  assert.ok(await failureFrom(Promise.resolve(digestOf(world, `${world.registry.host}/nosuch:1`))))
})

story('the pull policy decides whether the registry is contacted', async world => {
  const { old, pushed } = pushAnother(world, 'for-policies')
  await prepare(world, { ...withSpec(world, { pullPolicy: 'never' }), revision: 'app/7/1' })
  assert.is(idOf(world, world.image), old)
  await prepare(world, withSpec(world, { pullPolicy: 'always' }))
  assert.is(idOf(world, world.image), pushed, '"always" pulls without a new revision')
  const absent = withSpec(world, { pullPolicy: 'never', image: `${world.registry.host}/absent:1` })
  const failure = await failureFrom(prepare(world, absent))
  assert.equal([failure.code, failure.why], ['E_IMAGE_MISSING', 'its pull policy is "never"'])
})

story('a workload’s registry credentials are used when the host has none', async world => {
  configure(world.directory, {})
  const wanted = { ...withSpec(world, { pullPolicy: 'always' }) }
  const without = prepare(world, { ...wanted, registryConfigs: [{ name: 'login', text: null }] })
  assert.match(
    (await failureFrom(without)).why ?? '',
    /no basic auth credentials \(tried without credentials: there is no config or secret "login" with/,
  )
  await prepare(world, {
    ...wanted,
    registryConfigs: [{ name: 'login', text: JSON.stringify(authsFor(world.registry.host)) }],
  })
  configure(world.directory, authsFor(world.registry.host))
})

story('when the registry is down, the local image is used with a warning', async world => {
  const { old } = pushAnother(world, 'third')
  await world.registry.stop()
  const warning = await prepare(world, { revision: 'app/1/2' })
  assert.match(warning ?? '', /^may run an older image: /)
  assert.is(idOf(world, world.image), old)
  assert.is(await prepare(world, { revision: 'app/1/2' }), undefined, 'the pull is tried once per revision')
  assert.match((await digestOf(world)) ?? '', /^sha256:/, 'the digest of the local image is known')
})

/** Returns the local image as another node would offer it: its metadata and its archive. */
const copyOfImage = async ({ runtime, image }: World, digest: string | null) => {
  const images = runtime.images as ImageStore
  const held = await images.find(image, digest)
  assert.ok(held, 'the image exists locally')
  const chunks: Uint8Array[] = []
  for await (const chunk of images.save(image, digest, new AbortController().signal)) chunks.push(chunk)
  const archive = async function* (isWhole = true) {
    yield* isWhole ? chunks : chunks.slice(0, 1)
    if (!isWhole) throw new Error('the connection broke')
  }
  return { ...(held as HeldImage), from: 'birch', archive }
}

story('when the registry is down, the identical image is copied from another node', async world => {
  const { engine, image, runtime } = world
  const imageDigest = (await digestOf(world)) ?? ''
  const { archive, ...held } = await copyOfImage(world, imageDigest)
  const versions = engine.docker('images', '--quiet', '--no-trunc', `${world.registry.host}/app`)
  engine.docker('rmi', '--force', ...new Set(versions.trim().split('\n')))
  // One of the removed images also had this tag.
  engine.docker('import', join(world.directory, 'image.tar'), TEST_IMAGE)
  const requests: unknown[] = []
  let copies: readonly ('busy' | 'broken' | 'whole')[] = ['broken']
  runtime.images?.connect({
    async copyOf(wanted, { waits }) {
      assert.is(wanted.platform, held.platform)
      requests.push([wanted.image, wanted.digest, waits])
      const [next, ...others] = copies
      copies = others
      if (next === undefined) return null
      return next === 'busy' ? next : { ...held, archive: archive(next === 'whole') }
    },
    freeSpace: async () => false,
    variantsOf: () => null,
    measureDisk: async () => null,
    isBuilt: () => false,
  })
  const run = { ...makeRun(OWNER, image, COMMANDS.sleep), ...withSpec(world, { imageDigest }) }
  const messages: string[] = []
  const options = { signal: new AbortController().signal, progress: (text: string) => messages.push(text) }
  assert.is((await failureFrom(runtime.prepare(run, options))).code, 'E_IMAGE_MISSING')
  copies = ['busy', 'whole']
  requests.length = 0
  await runtime.prepare(run, options)
  assert.equal(requests, [
    [image, imageDigest, false],
    [image, imageDigest, true],
  ])
  assert.is(messages.at(-1), `copying ${image} from birch`)
  const { runtimeId } = await runtime.start(run)
  assert.is(engine.docker('inspect', '--format', '{{.Image}}', runtimeId).trim(), held.id)
  requests.length = 0
  await runtime.prepare(run, options)
  assert.equal(requests, [], 'the image is now local')

  const unused = { isWanted: () => false, isEnough: async () => false }
  const name = `${image}@${imageDigest}`
  assert.not.ok((await runtime.images?.removeUnused(unused))?.includes(name), 'a container uses it')
  await runtime.remove(run.key)
  assert.equal(await runtime.images?.removeUnused({ ...unused, isWanted: () => true }), [])
  assert.equal(await runtime.images?.removeUnused(unused), [name])
  assert.match(idOf(world, TEST_IMAGE), /^sha256:/, 'an image created by a user is not removed')
})

story('an image built on another node is copied with its tag', async world => {
  const { engine, runtime } = world
  engine.docker('tag', TEST_IMAGE, 'built:1')
  const built = { ...world, image: 'built:1' }
  const { archive, ...held } = await copyOfImage(built, null)
  engine.docker('rmi', 'built:1')
  runtime.images?.connect({
    copyOf: async () => ({ ...held, archive: archive() }),
    freeSpace: async () => false,
    variantsOf: () => null,
    measureDisk: async () => null,
    isBuilt: () => false,
  })
  await prepare(built)
  assert.is(idOf(built, 'built:1'), idOf(built, TEST_IMAGE))
})

story.run()
