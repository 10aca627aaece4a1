/** Builds of Compose projects on real engines. Ash has Docker's classic image store, and birch has containerd's. */
import { chmodSync, mkdirSync, symlinkSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../../harness/docker-engine.ts'
import { busyboxArchive } from '../../harness/engine/busybox-image.ts'
import type { LocalCluster } from '../../harness/local-cluster.ts'
import { DOCKER_ENGINE_26 } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { until } from '../../harness/run-command.ts'
import {
  adminOf,
  buildProject,
  clientOf,
  createTenant,
  folderWith,
  inline,
  startBuildCluster,
  tutti,
  type User,
  WITHIN_MS,
} from './build-cluster.ts'

const dockerd = need(DOCKER_ENGINE_26)
const FROM = `FROM ${TEST_IMAGE}`
const NODES = ['ash', 'birch'] as const

let engines: readonly DockerEngine[]
let cluster: LocalCluster
let admin: User
let empty: string

/** Build arguments that pin the build to a node. */
const on = (node: string): object => ({ args: { 'constraint:node': `=${node}` } })

test.before(async () => {
  engines = await Promise.all([startDockerEngine(), startDockerEngine({ containerdStore: dockerd })])
  cluster = await startBuildCluster(engines)
  admin = adminOf(cluster)
  empty = folderWith(cluster, {})
})

test.after(async () => {
  await cluster?.stop()
  for (const engine of engines ?? []) engine.close()
})

test('an image is built after its base, and rebuilt when the base changes or is reverted', async () => {
  const build = (version: number, more: string) =>
    buildProject(admin, empty, {
      name: 'chain',
      services: {
        copy: inline([FROM, 'COPY --from=files /version /', `RUN cat /version; echo ${more}`], {
          additional_contexts: { files: 'service:app' },
        }),
        app: inline(['ARG BASE=chain-base', 'FROM $BASE', 'RUN sed -i s/base/app/ /version']),
        base: { image: 'chain-base', ...inline([FROM, `RUN echo base ${version} > /version`]) },
      },
    })
  assert.match(
    (await build(1, 'a')).output,
    /building chain\/base[\s\S]*chain\/app[\s\S]*chain\/copy[\s\S]* app 1\n/,
  )
  assert.match((await build(2, 'a')).output, / app 2\n/)
  const { output } = await build(1, 'b')
  assert.equal(output.match(/building \S+/g), ['building chain/copy'])
  assert.match(output, / app 1\n/)
})

test('COPY preserves modes, links and contents, and omits an ignored Dockerfile and .dockerignore', async () => {
  const folder = folderWith(cluster, {
    Dockerfile: `${FROM}\nCOPY . /site\nRUN cd /site && echo = $(find . | sort) $(stat -c %a a/run) $(cat link) $(wc -c < a.big)`,
    '.dockerignore': 'Dockerfile\n.dockerignore\n',
    'a/run': 'text',
    'a.big': 'x'.repeat(700_000),
    'a-empty': '',
  })
  chmodSync(join(folder, 'a/run'), 0o4750)
  symlinkSync('a/run', join(folder, 'link'))
  for (const node of NODES) {
    const services = {
      file: { build: { context: '.', ...on(node) } },
      text: inline([FROM, 'COPY . /site', 'RUN echo + $(ls -A /site)'], on(node)),
    }
    const { output } = await buildProject(admin, folder, { name: `ignored-${node}`, services })
    assert.match(output, '  = . ./a ./a-empty ./a.big ./a/run ./link 4750 text 700000\n')
    assert.match(output, '  + a a-empty a.big link\n')
  }
})

test('a namespaced token builds and runs an image, whose name shadows no image outside the namespace', async () => {
  const tenant = await createTenant(cluster, 'shop')
  const idOfBase = (): string => engines[0]!.docker('image', 'inspect', '--format', '{{.Id}}', TEST_IMAGE)
  const before = idOfBase()
  const services = {
    app: inline([FROM, 'RUN cat /mine']),
    base: { image: TEST_IMAGE, ...inline([FROM, 'RUN echo mine > /mine']) },
  }
  const { images, output } = await buildProject(tenant, empty, { name: 'shop', services })
  assert.match(output, '  mine\n', "within the project, the name refers to the project's image")
  assert.match(images.get(TEST_IMAGE)!, /^tutti\.internal\/shop\/busybox:latest-\w{12}$/)
  assert.is(idOfBase(), before)
  const folder = folderWith(cluster, { Dockerfile: `${FROM}\nRUN echo hello > /text\nCMD ["cat", "/text"]` })
  await tutti(tenant, 'run', '--name', 'hello', '--batch', '--constraint', 'node.name==ash', folder)
  await until('the pod to succeed', WITHIN_MS, async () => {
    const pods = await clientOf(tenant).pods({ all: true })
    return pods.find(({ state }) => state === 'succeeded') ?? null
  })
})

test('namespaces share neither cache mounts nor cached steps', async () => {
  const users = { red: await createTenant(cluster, 'red'), blue: await createTenant(cluster, 'blue'), admin }
  for (const node of NODES)
    for (const [name, user] of Object.entries(users)) {
      const folder = folderWith(cluster, { '.dockerignore': 'who', who: `${name}\n` })
      const mounts = '--mount=type=cache,id=npm,target=/cache --mount=type=secret,id=who'
      const lines = [FROM, `RUN ${mounts} cat /run/secrets/who >> /cache/all && echo seen $(cat /cache/all)`]
      const { output } = await buildProject(user, folder, {
        name: `${name}-${node}`,
        services: { web: inline(lines, { secrets: ['who'], ...on(node) }) },
        secrets: { who: { file: './who' } },
      })
      assert.match(output, `  seen ${name}\n`)
    }
})

test("a tenant's build can neither use the host network nor ADD a URL through it", async () => {
  const tenant = await createTenant(cluster, 'green')
  const server = createServer((_request, response) => response.end('only for the node'))
  await new Promise<void>(done => server.listen(0, '127.0.0.1', done))
  try {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/page`
    const directory = join(cluster.directory, 'trigger')
    mkdirSync(directory)
    const archive = busyboxArchive(directory)
    for (const [position, node] of NODES.entries()) {
      engines[position]!.docker('import', '--change', `ONBUILD ADD ${url} /page`, archive, 'trigger')
      for (const [lines, refusal] of [
        [['FROM trigger', 'RUN cat /page'], /may not ADD from a URL/],
        [
          [FROM, `RUN --network=host wget -qO- ${url}`],
          /network\.host is not allowed|[Uu]nknown flag: network/,
        ],
      ] as const) {
        const project = { name: 'green', services: { web: inline(lines, on(node)) } }
        const message = await buildProject(tenant, empty, project).then(
          ({ output }) => output,
          thrown => thrown.message,
        )
        assert.match(message, refusal)
        assert.not.match(message, 'only for the node')
      }
    }
  } finally {
    server.close()
  }
})

test.run()
