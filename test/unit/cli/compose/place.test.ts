import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { sendLocalFiles } from '../../../../cli/compose/binds/send.ts'
import { fetchClusterFacts } from '../../../../cli/compose/cluster-facts.ts'
import { placeProject } from '../../../../cli/compose/place.ts'
import { type ComposeProject, readCompose } from '../../../../cli/compose/read-compose.ts'
import { read } from './projects.ts'

type Session = Parameters<typeof fetchClusterFacts>[1]

const NODES = [
  { name: 'ash', state: 'alive', schedulable: true, runtime: 'process', pods: 0 },
  { name: 'birch', state: 'alive', schedulable: true, runtime: 'docker', pods: 5 },
  { name: 'cedar', state: 'alive', schedulable: true, runtime: 'docker', pods: 1 },
  { name: 'doug', state: 'dead', schedulable: true, runtime: 'docker', pods: 0 },
]

/** `current` is the node that the project already runs on. */
const session = (
  connect: string,
  current: string | null = null,
  here = 'birch',
  nodes: readonly object[] = NODES,
): Session => {
  const constraints = current === null ? [] : [{ attribute: 'node.name', operator: '==', values: [current] }]
  const client = {
    status: async () => ({ node: here }),
    nodes: async () => nodes,
    workloads: async () => [{ name: 'shop/db', spec: { place: { constraints }, pod: { containers: [] } } }],
    config: async () => ({}),
    // Like a node of the previous version, which does not report where pods would start.
    apply: async () => ({}),
  }
  return { client, settings: { connect: [connect] } } as unknown as Session
}

const LOCAL = 'unix:/run/tutti.sock'
const REMOTE = 'https://10.0.0.5:7700'

const project = (services: string): ComposeProject =>
  readCompose(new Map([['-', `services:\n${services.replace(/^/gm, '  ')}`]]), {
    projectName: 'shop',
    profiles: [],
    envFiles: [],
    environment: {},
  })

const placed = async (services: string, at: Session): Promise<ComposeProject> => {
  const facts = await fetchClusterFacts('shop', at, { isBound: false })
  return placeProject(sendLocalFiles(project(services), facts, { mayWriteSecrets: true }), facts, at.client)
}

const nodesOf = async (services: string, at: Session): Promise<readonly unknown[]> =>
  (await placed(services, at)).workloads.map(
    ({ place }) =>
      (place as { readonly constraints?: readonly string[] } | undefined)?.constraints?.[0] ?? null,
  )

const TWO = 'web: { image: a }\ndb: { image: b }'

test('services that resolve each other by name share the node with the fewest pods, and stay there', async () => {
  assert.equal(await nodesOf(TWO, session(REMOTE)), ['node.name==cedar', 'node.name==cedar'])
  assert.equal(await nodesOf(TWO, session(REMOTE, 'doug')), ['node.name==doug', 'node.name==doug'])
  assert.equal(await nodesOf('web: { image: a }', session(REMOTE)), [null])
})

test('services run anywhere when the pods of all nodes have addresses of their own', async () => {
  const network = { pods: 'addresses', services: 'kernel' }
  const able = NODES.map(node => (node.runtime === 'docker' ? { ...node, network } : node))
  const on = (nodes: readonly object[], services = TWO) =>
    nodesOf(services, session(LOCAL, 'birch', 'birch', nodes))
  assert.equal(await on(able), [null, null])
  const mounted = 'web: { image: a, volumes: ["./www:/www"] }\ndb: { image: b }'
  assert.equal(await on(able, mounted), ['node.name==birch', null])
  assert.equal(await on([...able.slice(1), NODES[1]!]), ['node.name==birch', 'node.name==birch'])
})

test('a service with its own constraints or in global mode is placed as the file says', async () => {
  const more = `${TWO}
gpu: { image: c, deploy: { placement: { constraints: [node.labels.gpu == yes] } } }
agent: { image: d, deploy: { mode: global } }`
  const expected = ['node.name==cedar', 'node.name==cedar', 'gpu==yes', null]
  assert.equal(await nodesOf(more, session(REMOTE)), expected)
  const { warnings: notes } = await placed(more, session(REMOTE))
  assert.match(notes.join('\n'), /shop\/gpu: has constraints of its own/)
})

test('a bind mount pins a service to the local node, but not over a remote connection', async () => {
  const mounted = 'web: { image: a, volumes: ["./www:/www"] }'
  assert.equal(await nodesOf(mounted, session(LOCAL)), ['node.name==birch'])
  assert.equal(await nodesOf(mounted, session('http://127.0.0.1:7700')), ['node.name==birch'])
  assert.equal(await nodesOf(mounted, session(REMOTE)), [null])
  const socket = 'web: { image: a, volumes: ["/run/docker.sock:/sock"] }'
  assert.equal(await nodesOf(socket, session(REMOTE)), [null])
  assert.equal(await nodesOf(socket, session(LOCAL, null, 'birch')), ['node.name==birch'])
  assert.equal(await nodesOf(socket, session(LOCAL, null, 'ash')), [null], 'ash runs no images')
  const cluster = 'web: { image: a, volumes: ["/var/run/docker.sock:/sock"] }'
  assert.equal(await nodesOf(cluster, session(LOCAL, null, 'birch')), [null], 'each node has the API')
})

test('the mount of a build context is left out only if the image has its files', () => {
  const directory = mkdtempSync(join(tmpdir(), 'compose-'))
  const mountsWith = (Dockerfile: string) => {
    const files = { 'compose.yml': 'services: { web: { build: ., volumes: [".:/app"] } }', Dockerfile }
    const facts = { nodes: null, here: null, stored: new Map() }
    const { workloads } = sendLocalFiles(read(directory, files), facts, { mayWriteSecrets: true })
    return workloads[0]?.pod.containers[0]?.mounts?.length
  }
  try {
    const copies = [
      'COPY --chown=app . /app',
      'ADD [".", "/app"]',
      'COPY --from=other . /app',
      'COPY .env /app',
    ]
    assert.equal(
      copies.map(line => mountsWith(`FROM a\n${line}\n`)),
      [0, 0, 1, 1],
    )
  } finally {
    rmSync(directory, { recursive: true })
  }
})

test.run()
