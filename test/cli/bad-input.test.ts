/** Bad input against a real node: each case gives a clear error, changes nothing and leaves the node running. */
import { connect } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { prng } from '../harness/prng.ts'
import { type Finished, run, until } from '../harness/run-command.ts'

const test = suite<{ cluster: LocalCluster; first: DemoNode }>('bad input')

test.before(async context => {
  context.cluster = await LocalCluster.start(1)
  context.first = context.cluster.node(0)
})

test.after(async context => {
  await context.cluster?.stop()
})

/** Fields that a node measures. They vary over time, so comparisons ignore them. */
const MEASURES: ReadonlySet<string> = new Set(['diskMs', 'skewMs', 'health', 'ailments'])

const digest = async (cluster: LocalCluster): Promise<string> => {
  const node = cluster.node(0)
  const parts = await Promise.all(['jobs', 'nodes'].map(verb => cluster.tutti(node, [verb, '-o', 'json'])))
  return parts.map(part => JSON.stringify(itemsOf(part))).join()
}

const itemsOf = ({ stdout }: Finished): unknown =>
  (JSON.parse(stdout, (key, value) => (MEASURES.has(key) ? undefined : value)) as { items: unknown }).items

/** Asserts that the command fails with this exit code and these messages, and that the cluster is unchanged. */
const assertRejected = async (
  cluster: LocalCluster,
  exit: number,
  patterns: readonly RegExp[],
  act: () => Promise<Finished>,
): Promise<void> => {
  const before = await digest(cluster)
  const done = await act()
  assert.is(done.code, exit, `exit ${done.code}: ${done.stdout}${done.stderr}`)
  for (const pattern of patterns) assert.match(done.stderr, pattern)
  assert.is(await digest(cluster), before, 'nothing changed')
}

test('an unknown field is rejected with its position and a suggestion', ({ cluster, first }) =>
  assertRejected(cluster, 2, [/:5:\d+/, /imagee/, /did you mean "image"/], () =>
    cluster.tutti(
      first,
      ['apply', '-f', '-'],
      'name: web\nkind: service\npod:\n  containers:\n    - imagee: nginx\n',
    ),
  ))

test('a value of the wrong type is rejected with its position', ({ cluster, first }) =>
  assertRejected(cluster, 2, [/:2:\d+/, /count/], () =>
    cluster.tutti(
      first,
      ['apply', '-f', '-'],
      'name: web\ncount: lots\npod:\n  containers:\n    - command: [sleep, "1"]\n',
    ),
  ))

test('an unsatisfiable constraint exits with 7 and the reason, and leaves the pod pending', async ({
  cluster,
  first,
}) => {
  const done = await cluster.tutti(first, [
    'run',
    '--name',
    'picky',
    '--constraint',
    'zone==moon',
    '--',
    'sleep',
    '60',
  ])
  assert.is(done.code, 7, done.stderr)
  assert.match(done.stderr + done.stdout, /zone/)
  const pods = await cluster.tutti(first, ['ps', '-o', 'json'])
  const [pod] = (JSON.parse(pods.stdout) as { items: { state: string; reason: string }[] }).items
  assert.is(pod?.state, 'pending')
  assert.match(pod?.reason ?? '', /zone/)
  assert.is((await cluster.tutti(first, ['rm', 'picky'])).code, 0)
})

test('ps and explain name a command that does not exist', async ({ cluster, first }) => {
  await cluster.tutti(first, ['run', '--name', 'ghost', '--timeout', '6s', '--', '/no/such/program'])
  const client = first.client(AbortSignal.timeout(120_000))
  await until(
    'the pod to fail',
    60_000,
    async () => (await client.pods()).some(pod => (pod.failures ?? 0) > 0) || null,
  )
  const pods = await cluster.tutti(first, ['ps', '-o', 'json'])
  const reasons = (JSON.parse(pods.stdout) as { items: { name: string; reason: string | null }[] }).items.map(
    pod => pod.reason ?? '',
  )
  assert.ok(
    reasons.some(reason => /\/no\/such\/program/.test(reason)),
    JSON.stringify(reasons),
  )
  const explained = await cluster.tutti(first, ['explain', 'ghost.1'])
  assert.match(explained.stdout, /\/no\/such\/program/)
  assert.is((await cluster.tutti(first, ['rm', 'ghost'])).code, 0)
  // Later tests compare the node's pod count before and after a command.
  await until('the pod to be removed', 60_000, async () => (await client.nodes())[0]?.pods === 0 || null)
})

const joinWith = (cluster: LocalCluster, token: string, name: string): Promise<Finished> =>
  run(
    process.execPath,
    [
      'cli/bin.mjs',
      'start',
      '--name',
      name,
      '--data',
      `${cluster.directory}/${name}`,
      '--listen',
      '127.0.77.9:7701',
      '--api',
      'off',
      '--runtime',
      'process',
      '--join',
      cluster.node(0).peerAddress,
    ],
    {
      timeoutMs: 30_000,
      env: { ...process.env, TUTTI_TOKEN: token, NO_COLOR: '1' },
    },
  )

test('a malformed join token is rejected before anything is sent', ({ cluster }) =>
  assertRejected(cluster, 2, [/token/i, /E_JOIN_TOKEN_MALFORMED/], () =>
    joinWith(cluster, 'tutti1_not-a-token', 'stranger'),
  ))

test('the joining node rejects a token of another cluster', async ({ cluster }) => {
  const token = await cluster.createToken(1)
  const [version, id, , secret] = token.split('_')
  await assertRejected(cluster, 5, [/E_JOIN_WRONG_CLUSTER/], () =>
    joinWith(cluster, [version, id, 'a'.repeat(26), secret].join('_'), 'stranger'),
  )
})

test('a join token with a wrong secret and a revoked one are rejected', async ({ cluster, first }) => {
  const token = await cluster.createToken(1)
  const parts = token.split('_')
  const last = parts[3] as string
  const wrong = [...parts.slice(0, 3), (last.startsWith('a') ? 'b' : 'a') + last.slice(1)].join('_')
  await assertRejected(cluster, 5, [/E_JOIN_TOKEN_UNKNOWN/], () => joinWith(cluster, wrong, 'stranger'))
  assert.is((await cluster.tutti(first, ['token', 'revoke', parts[1] as string])).code, 0)
  await assertRejected(cluster, 5, [/E_JOIN_TOKEN_REVOKED/, /token create/], () =>
    joinWith(cluster, token, 'stranger'),
  )
})

test('a port in use and a data directory in use give different errors, and the running node is unaffected', async ({
  cluster,
  first,
}) => {
  const start = (data: string, listen: string) =>
    run(
      process.execPath,
      [
        'cli/bin.mjs',
        'start',
        '--name',
        'twin',
        '--data',
        data,
        '--listen',
        listen,
        '--api',
        'off',
        '--runtime',
        'process',
      ],
      { timeoutMs: 30_000 },
    )
  await assertRejected(cluster, 1, [/E_PORT_IN_USE/, /7701/], () =>
    start(`${cluster.directory}/twin`, first.peerAddress),
  )
  await assertRejected(cluster, 4, [/data directory/], () => start(first.directory, '127.0.77.9:7701'))
})

test('the error names a Docker socket that does not exist', ({ cluster }) =>
  assertRejected(cluster, 1, [/E_RUNTIME_UNAVAILABLE/, /no-such\.sock/], () =>
    run(
      process.execPath,
      [
        'cli/bin.mjs',
        'start',
        '--data',
        `${cluster.directory}/dead`,
        '--listen',
        '127.0.77.9:7701',
        '--api',
        'off',
        '--runtime',
        'docker',
        '--docker-socket',
        '/tmp/no-such.sock',
      ],
      { timeoutMs: 30_000 },
    ),
  ))

test('random bytes on the peer port neither crash the node nor change its state', async ({
  cluster,
  first,
}) => {
  const before = await digest(cluster)
  const random = prng(8)
  for (let round = 0; round < 12; round++) await throwGarbage(first.address, 7701, random)
  assert.is(first.hasEnded(), false)
  assert.is(await digest(cluster), before)
})

const throwGarbage = (host: string, port: number, random: ReturnType<typeof prng>): Promise<void> =>
  new Promise(resolve => {
    const socket = connect(port, host)
    const bytes = Buffer.from(Array.from({ length: random.between(1, 4_096) }, () => random.between(0, 255)))
    socket.on('error', () => resolve())
    socket.on('close', () => resolve())
    socket.write(random.chance(0.3) ? Buffer.concat([Buffer.from('\x13/multistream/1.0.0\n'), bytes]) : bytes)
    socket.end()
    socket.setTimeout(500, () => socket.destroy())
  })

test('the TCP API rejects requests without a token', async ({ cluster, first }) => {
  const connection = `http://${first.address}:7700`
  const done = await run(process.execPath, ['cli/bin.mjs', 'ps'], {
    timeoutMs: 20_000,
    env: { ...process.env, TUTTI_CONNECT: connection, TUTTI_TOKEN: '' },
  })
  assert.is(done.code, 5, done.stderr)
  assert.is((await fetch(`${connection}/tutti/v1/nodes`)).status, 401)
  assert.is((await fetch(`${connection}/no/such/path`)).status, 401)
  assert.is(cluster.node(0).hasEnded(), false)
})

test.run()
