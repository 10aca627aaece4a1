/**
 * A Compose file in the style of Traefik's manual. It runs with Traefik, which reads the cluster through the Docker
 * socket, and without Traefik.
 */
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { basename, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { TRAEFIK } from '../harness/prerequisites/catalog.ts'
import { need } from '../harness/prerequisites/prerequisite.ts'
import { must, until } from '../harness/run-command.ts'

const READY_WITHIN_MS = 60_000

const DOCKER = '/usr/bin/docker'

const PROXY = `
  proxy:
    image: traefik-here
    command: traefik --providers.docker --providers.docker.exposedbydefault=false --entrypoints.web.address=:80 --entrypoints.web.http.middlewares=signed@docker
    ports: ["80:80"]
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]
    labels:
      - traefik.enable=true
      - traefik.http.middlewares.signed.headers.customresponseheaders.server=traefik`

const fileWith = (more: string, names: readonly string[] = ['hello']) => `
name: web
services:${more}
${names
  .map(
    name => `
  ${name}:
    image: ${TEST_IMAGE}
    command: sh -c "echo ${name} > /index.html && exec httpd -f -p 8000 -h /"
    labels:
      - traefik.enable=true
      - traefik.http.routers.${name}.rule=Host(\`${name}.example.com\`)
      - traefik.http.routers.${name}.entrypoints=web
      - traefik.http.services.${name}.loadbalancer.server.port=8000`,
  )
  .join('')}
`

let engine: DockerEngine
let cluster: LocalCluster
let ash: DemoNode
let directory: string

const startAsh = async (): Promise<void> => {
  ash.start({ runtime: 'docker', join: null, token: null })
  await ash.ready(AbortSignal.timeout(READY_WITHIN_MS))
}

test.before(async () => {
  engine = await startDockerEngine()
  process.env.DOCKER_HOST = `unix://${engine.socket}`
  cluster = LocalCluster.create()
  ash = cluster.prepare()
  directory = join(cluster.directory, 'web')
  mkdirSync(directory, { recursive: true })
  await startAsh()
})
test.after(async () => {
  await cluster?.stop()
  engine?.close()
})

const tutti = async (...args: readonly string[]): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(ash, args)
  assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stderr}`)
  return stdout + stderr
}

const apply = (content: string): Promise<string> => {
  writeFileSync(join(directory, 'compose.yaml'), content)
  return tutti('apply', '--remove-orphans', '-f', join(directory, 'compose.yaml'))
}

type Page = { readonly status: number; readonly body: string; readonly server: unknown }

const visit = (host: string, auth: string | null = null): Promise<Page | null> =>
  new Promise(resolve => {
    const outgoing = request(
      { host: ash.address, port: 80, headers: { host }, auth, agent: false },
      async response =>
        resolve({
          status: response.statusCode ?? 0,
          body: await text(response),
          server: response.headers.server,
        }),
    )
    outgoing.on('error', () => resolve(null))
    outgoing.end()
  })

const awaitPage = (name: string): Promise<Page> =>
  until(`${name} to respond`, READY_WITHIN_MS, async () => {
    const page = await visit(`${name}.example.com`)
    return page?.status === 200 ? page : null
  })

/** Builds an image with one program from this machine. The program may depend only on the C library. */
const buildImageWith = (name: string, program: string): void => {
  const folder = join(directory, name)
  const libraries = must('ldd', [DOCKER]).match(/\/lib\S+/g) ?? []
  mkdirSync(folder, { recursive: true })
  for (const file of [program, ...libraries]) copyFileSync(file, join(folder, basename(file)))
  const copies = libraries.map(file => `COPY ${basename(file)} ${file}`)
  const lines = [`FROM ${TEST_IMAGE}`, ...copies, `COPY ${basename(program)} /bin/`]
  writeFileSync(join(folder, 'Dockerfile'), lines.join('\n'))
  engine.docker('build', '--tag', name, folder)
}

test("a Docker client in a container sees the cluster, not its node's engine", async () => {
  buildImageWith('docker-client', DOCKER)
  const client = `
  client:
    image: docker-client
    command: sleep 1000
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro"]`
  await apply(fileWith(client))
  const listed = await tutti('exec', 'web/client.1', '--', 'docker', 'ps', '--format', '{{.Names}}')
  assert.equal(listed.trim().split(/\s+/).toSorted(), ['web/client.1', 'web/hello.1'])
})

test('Traefik routes to the services of its file, also after the daemon restarts', async () => {
  buildImageWith('traefik-here', need(TRAEFIK))
  await apply(fileWith(PROXY))
  assert.equal(await awaitPage('hello'), { status: 200, body: 'hello\n', server: 'traefik' })
  ash.kill()
  // Waits for the exit, which releases the ports.
  await ash.stop()
  await startAsh()
  await apply(fileWith(PROXY, ['hello', 'later']))
  assert.equal(await awaitPage('later'), { status: 200, body: 'later\n', server: 'traefik' })
})

test("without Traefik, the node's own proxy serves the site", async () => {
  await apply(fileWith(''))
  // Traefik responds until its container has stopped.
  const { body } = await until('a page that is not from Traefik', READY_WITHIN_MS, async () => {
    const page = await awaitPage('hello')
    return page.server === 'traefik' ? null : page
  })
  assert.is(body, 'hello\n')
})

test('without Traefik, the node enforces basic auth from labels and from a Compose secret', async () => {
  const user = 'me:{SHA}qUqP5cyxm6YcTAhz05Hph5gvu9M='
  writeFileSync(join(directory, 'htpasswd'), `${user}\n`)
  const guarded = `${fileWith('')}
      - traefik.http.routers.hello.middlewares=pw
      - traefik.http.middlewares.pw.basicauth.users=${user}
    x-tutti-sites:
      - { host: staff.example.com, port: 8000, basicAuth: { secret: staff } }
      - { host: www.example.com, redirect: hello.example.com }
secrets:
  staff: { file: ./htpasswd }
`
  await apply(guarded)
  for (const host of ['staff.example.com', 'hello.example.com']) {
    await until(
      `${host} to admit the user`,
      READY_WITHIN_MS,
      async () => (await visit(host, 'me:test'))?.status === 200 || null,
    )
    assert.is((await visit(host, 'me:wrong'))?.status, 401, host)
  }
  assert.is((await visit('www.example.com'))?.status, 308)
  const listed = await tutti('sites')
  assert.match(listed, /staff\.example\.com.*basic-auth/)
  assert.not.match(listed, 'qUqP5')
})

test.run()
