/**
 * Property S7: a secret's value is in its containers and nowhere else. Checked on real nodes, with host processes and
 * with Docker containers.
 */
import { createHash, randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { socketPath } from '../../node/files/paths.ts'
import { ROUTES } from '../harness/api/api-cluster.ts'
import { ask } from '../harness/api/client.ts'
import { type DockerEngine, startDockerEngine, TEST_IMAGE } from '../harness/docker-engine.ts'
import { contains, encodingsOf, filesWith, processesWith } from '../harness/find-value.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { until } from '../harness/run-command.ts'

const test = suite('secrets on real nodes')

/** The test never passes the value on a command line, so any occurrence there is a leak by the cluster. */
const VALUE = randomBytes(24).toString('hex')
const HASH = createHash('sha256').update(VALUE).digest('hex')
const FORMS = encodingsOf(VALUE)
/** Prints hashes, which prove that the pod has the value without revealing it. */
const SCRIPT = 'printf %s "$PASSWORD" | sha256sum; sha256sum < "$FILE"; exec sleep 54321'

let engine: DockerEngine
let cluster: LocalCluster
/** Ash runs host processes, and birch runs containers. */
let ash: DemoNode
let birch: DemoNode

const tutti = async (args: readonly string[], input?: string): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(ash, args, input)
  assert.is(code, 0, `tutti ${args.join(' ')} fails: ${stderr}`)
  return stdout
}

const workload = (
  name: string,
  { image, path }: { readonly image?: string; readonly path: string },
): string =>
  JSON.stringify({
    name,
    pod: {
      stopGrace: '1s',
      containers: [
        {
          ...(image === undefined ? {} : { image }),
          command: ['sh', '-c', SCRIPT],
          env: { FILE: `${path}/content` },
          envFrom: [{ name: 'PASSWORD', config: 'db', key: 'content' }],
          mounts: [{ path, config: 'db' }],
        },
      ],
    },
  })

test.before(async () => {
  engine = await startDockerEngine()
  cluster = await LocalCluster.start(1)
  ash = cluster.node(0)
  const token = await cluster.createToken(1)
  birch = cluster.prepare()
  process.env.DOCKER_HOST = `unix://${engine.socket}`
  birch.start({ runtime: 'docker', join: ash.peerAddress, token })
  await birch.ready(AbortSignal.timeout(60_000))
  await tutti(['secret', 'create', 'db', '-'], VALUE)
  await tutti(['apply', '-f', '-'], workload('command', { path: 'secrets' }))
  await tutti(['apply', '-f', '-'], workload('image', { image: TEST_IMAGE, path: '/run/secrets' }))
})

test.after(async () => {
  await cluster?.stop()
  engine?.close()
})

test('containers get the secret as an environment variable and as a file', async () => {
  for (const name of ['command', 'image'])
    await until(`${name} to print both hashes`, 30_000, async () =>
      (await tutti(['logs', name])).split(HASH).length === 3 ? true : null,
    )
})

test('no file of a node or an engine contains the secret', () => {
  assert.equal(filesWith(cluster.directory, FORMS), [])
  assert.equal(filesWith(dirname(engine.socket), FORMS), [])
})

test("no process outside the secret's containers has it in its arguments or environment", () => {
  assert.equal([...processesWith('cmdline', FORMS).values()], [])
  const owners = [...processesWith('environ', FORMS).values()]
  assert.ok(owners.length >= 2, 'the search finds the secret in both containers')
  for (const command of owners) assert.match(command, 'sleep 54321')
})

test('no API response contains the secret, and only a backup contains its ciphertext', async () => {
  const sealed = Buffer.from('VFMx')
  const paths = ROUTES.filter(({ method }) => method === 'GET').map(({ path }) => `/tutti/v1${path}`)
  const own = ['secrets/db', 'workloads/command', 'explain/image', 'logs/image'].map(
    path => `/tutti/v1/${path}`,
  )
  for (const node of [ash, birch])
    for (const path of [...paths, ...own, '/containers/json?all=1', '/containers/image.1/json', '/info']) {
      const { text } = await ask({ socketPath: socketPath(node.directory) }, path)
      assert.not.ok(contains(Buffer.from(text), FORMS), `${node.name}: ${path}`)
      if (!path.endsWith('/backup')) assert.not.ok(text.includes(String(sealed)), `${node.name}: ${path}`)
    }
})

test('docker inspect, docker events and a backup do not contain the plaintext', async () => {
  const ids = engine.docker('ps', '-aq').trim().split('\n')
  assert.not.ok(contains(Buffer.from(engine.docker('inspect', ...ids)), FORMS), 'docker inspect')
  assert.not.ok(
    contains(Buffer.from(engine.docker('events', '--since', '1h', '--until', '0s')), FORMS),
    'events',
  )
  const file = join(cluster.directory, 'all.tutti')
  await tutti(['backup', file])
  assert.not.ok(contains(readFileSync(file), FORMS), 'the backup')
})

test('changing a secret replaces the pods that use it, and no process keeps the old value', async () => {
  const next = randomBytes(24).toString('hex')
  await tutti(['secret', 'set', 'db', '-'], next)
  const hash = createHash('sha256').update(next).digest('hex')
  for (const name of ['command', 'image'])
    await until(`${name} to print the new hash`, 60_000, async () =>
      (await tutti(['logs', name])).includes(hash) ? true : null,
    )
  await until('the old processes to exit', 30_000, async () =>
    processesWith('environ', FORMS).size === 0 ? true : null,
  )
  assert.equal(filesWith(cluster.directory, encodingsOf(next)), [])
})

test('secret mounts of Kubernetes pods are updated in place, also after the node restarts', async () => {
  const send = async (method: string, path: string, body: object): Promise<void> => {
    const headers = {
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    }
    const { status, text } = await ask({ socketPath: socketPath(ash.directory) }, path, {
      method,
      body,
      headers,
    })
    assert.ok(status < 300, text)
  }
  const [core, apps] = ['/api/v1/namespaces/default', '/apis/apps/v1/namespaces/default']
  await send('POST', `${core}/secrets`, { metadata: { name: 'live' }, stringData: { a: '1', gone: '1' } })
  const command = ['sh', '-c', 'trap exit TERM; sleep 1000 & wait']
  const container = {
    name: 'main',
    image: TEST_IMAGE,
    command,
    envFrom: [{ secretRef: { name: 'live' } }],
    volumeMounts: [
      { name: 'live', mountPath: '/all' },
      { name: 'live', mountPath: '/one', subPath: 'a' },
    ],
  }
  const spec = {
    securityContext: { runAsUser: 1000 },
    volumes: [{ name: 'live', secret: { secretName: 'live', defaultMode: 0o400 } }],
    containers: [container],
  }
  const labels = { app: 'set' }
  await send('POST', `${core}/pods`, { metadata: { name: 'bare' }, spec })
  await send('POST', `${apps}/statefulsets`, {
    metadata: { name: 'set' },
    spec: {
      updateStrategy: { type: 'OnDelete' },
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec },
    },
  })
  // The Kubernetes API cannot create a host process, but it can take over a workload that runs one.
  const mounts = [
    { path: 'all', config: 'live', kind: 'secret' },
    { path: 'one', config: 'live', kind: 'secret', subPath: 'a' },
  ]
  const host = {
    name: 'host',
    pod: { containers: [{ command, mounts, envFrom: [{ config: 'live', kind: 'secret' }] }] },
  }
  await tutti(['apply', '-f', '-'], JSON.stringify(host))
  await send('PATCH', `${apps}/deployments/host`, { metadata: { annotations: { by: 'kubectl' } } })

  const awaitContents = async (expected: string): Promise<void> => {
    const script = 'echo $(ls all) $(cat all/a one) $a'
    for (const name of ['bare', 'set', 'host']) {
      let seen = ''
      const check = async (): Promise<true | null> => {
        const { stdout, stderr } = await cluster.tutti(ash, ['exec', `${name}.1`, '--', 'sh', '-c', script])
        seen = (stdout + stderr).trim()
        return seen === expected ? true : null
      }
      await until(`${name} to show ${expected}`, 60_000, check, () => seen)
    }
  }
  await awaitContents('a gone 11 1')
  await send('PATCH', `${core}/secrets/live`, { data: { gone: null }, stringData: { a: '2', more: '2' } })
  await awaitContents('a more 21 1')
  await birch.stop()
  birch.start({ runtime: 'docker', join: null, token: null })
  await birch.ready(AbortSignal.timeout(60_000))
  await send('PATCH', `${core}/secrets/live`, { stringData: { a: '3' } })
  await awaitContents('a more 31 1')
})

test.run()
