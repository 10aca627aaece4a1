/**
 * Typical Docker Compose projects on a real engine: start order, builds, registries, and data that survives a node
 * crash.
 */
import { createHash } from 'node:crypto'
import { copyFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { imageOf } from '../../cli/images/build.ts'
import { readFolder } from '../../cli/run/folder.ts'
import { REGISTRY_USER, startImageRegistry } from '../contract/docker/image-registry.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { until } from '../harness/run-command.ts'

const READY_WITHIN_MS = 60_000
const NO_FLAGS = { list: () => [], text: () => null, pairs: () => ({}) }

const FILE = `
x-image: &image
  image: \${SHOP_IMAGE:-${TEST_IMAGE}}
  restart: unless-stopped
services:
  web:
    <<: *image
    command: sh -c "wget -qO /www/index.html http://db:3306/order && exec httpd -f -p 80 -h /www"
    ports: ["80"]
    tmpfs: /www
    environment: { DB_HOST: db, CACHE: "cache:6379" }
    depends_on:
      db: { condition: service_healthy }
      cache: { condition: service_started }
  db:
    <<: *image
    command:
      - sh
      - -c
      - test -f /data/order || echo "order $$(cat /run/secrets/password) $$(date +%s%N)" > /data/order; exec httpd -f -p 3306 -h /data
    volumes: ["data:/data"]
    secrets: [password]
    healthcheck: { test: [CMD, wget, -qO, /dev/null, "http://127.0.0.1:3306/order"], interval: 1s }
  cache:
    <<: *image
    command: sh -c "echo warm > /tmp/state && exec httpd -f -p 6379 -h /tmp"
volumes: { data: }
secrets:
  password: { file: ./password.txt }
`

let engine: DockerEngine
let cluster: LocalCluster
let ash: DemoNode
let directory: string

const tutti = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(ash, args)
  assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stderr}`)
  return stdout + stderr
}

const fetchFromWeb = (host: string): Promise<string> =>
  tutti('exec', 'shop/web.1', '--', 'wget', '-qO-', `http://${host}`)

/** The first start creates the cluster. */
const startAsh = async (): Promise<void> => {
  ash.start({ runtime: 'docker', join: null, token: null })
  await ash.ready(AbortSignal.timeout(READY_WITHIN_MS))
}

test.before(async () => {
  engine = await startDockerEngine()
  process.env.DOCKER_HOST = `unix://${engine.socket}`
  cluster = LocalCluster.create()
  ash = cluster.prepare()
  directory = join(cluster.directory, 'shop')
  process.env.DOCKER_CONFIG = join(directory, 'docker')
  mkdirSync(process.env.DOCKER_CONFIG, { recursive: true })
  await startAsh()
  writeFileSync(join(directory, 'compose.yaml'), FILE)
  writeFileSync(join(directory, 'password.txt'), 'sesame')
})

test.after(async () => {
  await cluster?.stop()
  engine?.close()
})

test('one command starts a Compose file, and its services resolve each other by name', async () => {
  const output = await tutti('apply', '-f', join(directory, 'compose.yaml'))
  assert.match(output, /shop runs on node ash: services find each other by name on one node/)
  assert.match(await fetchFromWeb('127.0.0.1'), /^order sesame \d+/)
  assert.match(await fetchFromWeb('cache:6379/state'), /^warm/)
})

test('applying an unchanged file changes nothing', async () => {
  const output = await tutti('apply', '-f', join(directory, 'compose.yaml'))
  assert.is(output.match(/no changes/g)?.length, 3, output)
})

test("a volume's data survives a crash and restart of its node", async () => {
  const before = await fetchFromWeb('db:3306/order')
  ash.kill()
  // Simulates a crash of the whole machine, not only of the daemon.
  for (const id of engine.docker('ps', '--quiet').split('\n')) if (id !== '') engine.docker('kill', id)
  await startAsh()
  const after = await until('the database to respond', READY_WITHIN_MS, async () => {
    const { code, stdout } = await cluster.tutti(ash, [
      ...['exec', 'shop/web.1', '--', 'wget', '-qO-', 'http://db:3306/order'],
    ])
    return code === 0 ? stdout : null
  })
  assert.is(after, before)
})

test('service_completed_successfully starts a service after its dependency succeeds, and never after it fails', async () => {
  const applied = (code: number) => {
    const file = join(directory, `migrate-${code}.yaml`)
    writeFileSync(
      file,
      `
name: migrate-${code}
services:
  migrate: { image: ${TEST_IMAGE}, command: sh -c 'sleep 4; echo migrated; exit ${code}', restart: "no" }
  app:
    image: ${TEST_IMAGE}
    command: sh -c 'echo begun; exec sleep 1000'
    depends_on: { migrate: { condition: service_completed_successfully } }
`,
    )
    return cluster.tutti(ash, ['apply', '-f', file])
  }
  const good = await applied(0)
  assert.is(good.code, 0, good.stderr)
  assert.match(good.stderr, /migrate-0\/migrate 1\/1 succeeded[\s\S]*migrate-0\/app 1\/1 running/)
  const bad = await applied(3)
  assert.is.not(bad.code, 0, 'a failed migration fails the command')
  assert.match(bad.stderr, /migrate-3\/migrate\.1 failed on ash[\s\S]*exited with code 3/)
  assert.match(
    await tutti('ps', 'migrate-3/app'),
    /pending .* it waits for migrate-3\/migrate, which has failed/,
  )
})

test('a folder with a Dockerfile is built, and rebuilt only when it changes', async () => {
  const folder = join(directory, 'built')
  for (const name of ['page', 'clock']) {
    mkdirSync(join(folder, name), { recursive: true })
    writeFileSync(
      join(folder, name, 'Dockerfile'),
      `FROM ${TEST_IMAGE}\nARG TEXT\nCOPY index.html /www/\nRUN echo $TEXT >> /www/index.html\nCMD ["httpd", "-f", "-p", "80", "-h", "/www"]\n`,
    )
    writeFileSync(join(folder, name, 'index.html'), `${name} 1\n`)
  }
  writeFileSync(
    join(folder, 'compose.yaml'),
    `
services:
  page: { build: { context: page, args: { TEXT: built } }, ports: ["8602:80"] }
  clock: { build: ./clock }
`,
  )
  const apply = () => tutti('apply', '-f', join(folder, 'compose.yaml'))
  const fetchPage = async () => (await fetch(`http://${ash.address}:8602/`)).text()
  assert.match(await apply(), /building built\/page[\s\S]*building built\/clock/)
  assert.is(await fetchPage(), 'page 1\nbuilt\n')
  const again = await apply()
  assert.not.match(again, /building/)
  assert.is(again.match(/no changes/g)?.length, 2, again)
  writeFileSync(join(folder, 'page', 'index.html'), 'page 2\n')
  const changed = await apply()
  assert.match(changed, /building built\/page/)
  assert.not.match(changed, /building built\/clock/)
  assert.is(changed.match(/no changes/g)?.length, 1, changed)
  assert.is(await fetchPage(), 'page 2\nbuilt\n')
  const run = await tutti(
    'run',
    '--name',
    'alone',
    '-p',
    '8603:80',
    '--build-arg',
    'TEXT=alone',
    join(folder, 'page'),
  )
  assert.match(run, /building alone/)
  assert.is(await (await fetch(`http://${ash.address}:8603/`)).text(), 'page 2\nalone\n')
  writeFileSync(join(folder, 'page', 'Dockerfile'), `FROM ${TEST_IMAGE}\nRUN exit 3\n`)
  const { code, stderr } = await cluster.tutti(ash, ['apply', '-f', join(folder, 'compose.yaml')])
  assert.is.not(code, 0)
  assert.match(stderr, /built\/page cannot be built[\s\S]*exit code: 3/)
  assert.is(await fetchPage(), 'page 2\nbuilt\n', 'a failed build leaves the previous version running')
})

test('a build supports secrets, cache mounts and a Dockerfile outside its context', async () => {
  const folder = join(directory, 'hidden')
  mkdirSync(join(folder, 'files'), { recursive: true })
  writeFileSync(join(folder, 'token.txt'), 'sesame')
  writeFileSync(
    join(folder, 'web.Dockerfile'),
    `FROM ${TEST_IMAGE} AS unused
RUN exit 3
FROM ${TEST_IMAGE}
RUN --mount=type=cache,target=/cache echo once >> /cache/runs
COPY . /files/
RUN --mount=type=secret,id=token md5sum < /run/secrets/token > /sum
RUN --mount=type=secret,id=other,target=/other cat /other >> /sum && ls /run/secrets /files >> /sum
CMD ["sleep", "1000"]
`,
  )
  writeFileSync(join(folder, 'files', 'a'), 'a')
  writeFileSync(join(folder, 'files', 'b'), 'b')
  writeFileSync(join(folder, 'web.Dockerfile.dockerignore'), 'b\n')
  writeFileSync(
    join(folder, 'compose.yaml'),
    `
services:
  web:
    build: { context: files, dockerfile: ../web.Dockerfile, secrets: [token, { source: more, target: other }] }
secrets:
  token: { file: ./token.txt }
  more: { environment: MORE }
`,
  )
  writeFileSync(join(folder, '.env'), 'MORE=more\n')
  const output = await tutti('apply', '-f', join(folder, 'compose.yaml'))
  assert.match(output, /RUN --mount=type=cache/)
  const sum = createHash('md5').update('sesame').digest('hex')
  const written = await tutti('exec', 'hidden/web.1', '--', 'cat', '/sum')
  assert.match(written, new RegExp(`^${sum} +-\nmore`))
  assert.not.match(written, /^b$/m)
  const flags = ['--build-secret', `id=token,src=${join(folder, 'absent')}`]
  const path = ['--dockerfile', '../web.Dockerfile', join(folder, 'files')]
  const { code, stderr } = await cluster.tutti(ash, ['run', '--name', 'none', ...flags, ...path])
  assert.is.not(code, 0)
  assert.match(stderr, /secret token of the build cannot be read/)
})

test('a built image is pushed to a private registry, and serves as a base image from there', async () => {
  const registry = await startImageRegistry(join(directory, 'registry'))
  const { name, password } = REGISTRY_USER
  const auths = { [registry.host]: { auth: Buffer.from(`${name}:${password}`).toString('base64') } }
  const settings = join(directory, 'docker', 'config.json')
  try {
    const folder = join(directory, 'sent')
    mkdirSync(folder)
    writeFileSync(
      join(folder, 'Dockerfile'),
      `FROM ${TEST_IMAGE}\nRUN echo sent > /text\nCMD ["sleep", "1000"]\n`,
    )
    const push = ['--push', `${registry.host}/sent:2`]
    const refused = await cluster.tutti(ash, ['run', '--name', 'sent', ...push, folder])
    assert.is.not(refused.code, 0)
    assert.match(refused.stderr, /sent:2-\w+ cannot be pushed[\s\S]*docker login 127/)
    writeFileSync(settings, JSON.stringify({ auths }))
    assert.match(await tutti('run', '--name', 'sent', ...push, folder), /pushing 127.*sent:2\n/)
    engine.docker('rmi', `${registry.host}/sent:2`)
    writeFileSync(join(folder, 'Dockerfile'), `FROM ${registry.host}/sent:2\nRUN cat /text\n`)
    assert.match(await tutti('run', '--name', 'next', folder), /RUN cat \/text\n[\s\S]*sent\n/)
  } finally {
    rmSync(settings, { force: true })
    await registry.stop()
  }
})

test('an image is built for several platforms, and a node runs the one for its architecture', async () => {
  const registry = await startImageRegistry(join(directory, 'registry'))
  const { name, password } = REGISTRY_USER
  const auth = Buffer.from(`${name}:${password}`).toString('base64')
  const settings = join(directory, 'docker', 'config.json')
  writeFileSync(settings, JSON.stringify({ auths: { [registry.host]: { auth } } }))
  const folder = join(directory, 'kinds')
  mkdirSync(folder)
  copyFileSync('/bin/busybox', join(folder, 'busybox'))
  const lines = ['FROM scratch', 'ARG TARGETARCH', 'ENV KIND=$TARGETARCH', 'COPY busybox /bin/']
  writeFileSync(join(folder, 'Dockerfile'), [...lines, 'CMD ["/bin/busybox", "sleep", "1000"]'].join('\n'))
  const build = 'build: { context: ., platforms: [linux/amd64, linux/arm64] }'
  const file = join(folder, 'compose.yaml')
  writeFileSync(file, `services: { web: { image: "${registry.host}/kinds:1", ${build} } }\n`)
  try {
    const output = await tutti('apply', '--push', '-f', file)
    assert.match(output, /building kinds\/web for linux\/amd64[\s\S]*building kinds\/web for linux\/arm64/)
    const machine = { x64: 'amd64' }[process.arch as string] ?? process.arch
    assert.match(await tutti('exec', 'kinds/web.1', '--', '/bin/busybox', 'env'), `KIND=${machine}\n`)
    assert.not.match(await tutti('apply', '-f', file), /building/)
    const list = await fetch(`http://${registry.host}/v2/kinds/manifests/1`, {
      headers: {
        authorization: `Basic ${auth}`,
        accept: 'application/vnd.docker.distribution.manifest.list.v2+json',
      },
    })
    const { manifests } = (await list.json()) as {
      manifests: { platform: { architecture: string } }[]
    }
    assert.equal(
      manifests.map(({ platform }) => platform.architecture),
      ['amd64', 'arm64'],
    )
  } finally {
    rmSync(settings, { force: true })
    await registry.stop()
  }
})

test('old builds are pruned, except for the last eleven of a name and tags that users created', async () => {
  const folder = join(directory, 'often')
  mkdirSync(folder)
  writeFileSync(join(folder, 'Dockerfile'), `FROM ${TEST_IMAGE}\nCOPY text /\n`)
  engine.docker('tag', TEST_IMAGE, 'often:0123456789ab')
  const session = { client: ash.client(AbortSignal.timeout(60_000)), terminal: { note: () => undefined } }
  const build = readFolder({ args: [folder], flags: NO_FLAGS } as never)!.build
  const images: string[] = []
  for (let version = 0; version < 13; version++) {
    writeFileSync(join(folder, 'text'), `${version}`)
    images.push(await imageOf(build, session as never, { what: 'often', isDryRun: false }))
  }
  const retained = engine
    .docker('image', 'ls', '--format', '{{.Repository}}:{{.Tag}}', 'often')
    .trim()
    .split('\n')
  // Engines report build times in whole seconds, so any two of the earliest builds may be the pruned ones.
  assert.is(retained.length, 13, retained.join(' '))
  for (const name of ['often:0123456789ab', 'often:latest', ...images.slice(-5)])
    assert.ok(retained.includes(name), name)
})

test('a renamed service takes over the published port only when it is ready', async () => {
  const file = join(directory, 'renamed.yaml')
  const apply = (name: string, command: string) => {
    writeFileSync(
      file,
      `
name: renamed
services:
  ${name}: { image: ${TEST_IMAGE}, command: sh -c '${command}', ports: ["8601:80"] }
`,
    )
    return cluster.tutti(ash, ['apply', '-f', file, '--remove-orphans'])
  }
  const serving = (text: string) => `echo ${text} > /tmp/name; exec httpd -f -p 80 -h /tmp`
  const fetchPage = async () => (await fetch(`http://${ash.address}:8601/name`)).text()
  assert.is((await apply('web', serving('old'))).code, 0)
  assert.is(await fetchPage(), 'old\n')
  const failed = await apply('broken', 'no-such-program')
  assert.is.not(failed.code, 0, 'the new service does not start')
  assert.match(failed.stderr, /renamed\/web keeps running/)
  assert.is(await fetchPage(), 'old\n')
  const renamed = await apply('frontend', serving('new'))
  assert.is(renamed.code, 0, renamed.stderr)
  assert.match(renamed.stderr, /renamed\/web removed/)
  assert.is(await fetchPage(), 'new\n')
})

test('local bind mounts, network_mode service:NAME and internal networks work on a real engine', async () => {
  const folder = join(directory, 'parts')
  mkdirSync(join(folder, 'bin'), { recursive: true })
  const serve = '#!/bin/sh\necho $1 > /tmp/index.html; exec httpd -f -p $2 -h /tmp\n'
  writeFileSync(join(folder, 'bin', 'serve'), serve, { mode: 0o755 })
  const base = `image: ${TEST_IMAGE}, user: "65534", tmpfs: /tmp, volumes: ["./bin:/opt:ro"]`
  writeFileSync(
    join(folder, 'compose.yaml'),
    `
services:
  web: { ${base}, command: /opt/serve web 80, networks: [front, back], ports: ["8604:80"] }
  helper: { ${base}, command: /opt/serve helper 81, network_mode: "service:web" }
  db: { ${base}, command: /opt/serve db 80, networks: [back] }
networks: { front: , back: { internal: true } }
`,
  )
  await tutti('apply', '-f', join(folder, 'compose.yaml'))
  const run = (pod: string, script: string) => tutti('exec', `parts/${pod}.1`, '--', 'sh', '-c', script)
  assert.is(await run('web', 'wget -qO- http://127.0.0.1:81/ http://db/'), 'helper\ndb\n')
  assert.is(await (await fetch(`http://${ash.address}:8604/`)).text(), 'web\n')
  assert.match(engine.docker('network', 'ls', '--format', '{{.Name}} {{.Internal}}'), /parts-back true/)
})

test('a service that is deleted from the file keeps running until --remove-orphans', async () => {
  const cache = FILE.slice(FILE.indexOf('  cache:\n'), FILE.indexOf('volumes: { data: }'))
  const rest = FILE.replace(cache, '').replace('      cache: { condition: service_started }\n', '')
  writeFileSync(join(directory, 'compose.yaml'), rest)
  const file = ['apply', '-f', join(directory, 'compose.yaml'), '--detach']
  assert.match(await tutti(...file), /shop\/cache is no longer in the file: it keeps running/)
  assert.match(await tutti(...file, '--remove-orphans'), /shop\/cache removed/)
})

test.run()
