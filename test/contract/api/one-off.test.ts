/** One-off commands (`tutti run --rm`, `--like`) through the CLI, the API and the scheduler. Containers are fake. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ApiDeps } from '../../../node/api/deps.ts'
import { scriptedSession } from '../../../node/runtime/sessions/scripted-session.ts'
import {
  type ContainerStatus,
  isOneOff,
  type NodeId,
  type Pod,
  podPoliciesOf,
  podsOfWorkload,
  sitesOf,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { clientOf, tenantOf, WORKLOADS, workloadOf } from '../../harness/api/tenants/tenant.ts'
import { AT_MS } from '../../harness/api/world.ts'
import { type CliResult, type TuttiOptions, tutti } from '../../harness/fake-terminal.ts'
import { until } from '../../harness/run-command.ts'

test.after.each(closeAll)

const WITHIN_MS = 20_000
const DIGEST = `sha256:${'ab'.repeat(32)}`
const RUNNING: ContainerStatus = {
  name: 'main',
  image: 'nginx',
  runtimeId: 'c1',
  state: 'running',
  exitCode: null,
}

const WEB = {
  name: 'shop/web',
  count: 2,
  sites: ['shop.example.com'],
  dependsOn: ['missing'],
  labels: { 'tutti.networks': 'separate', 'com.docker.compose.project': 'shop' },
  pod: {
    labels: { app: 'web', caddy: 'www.example.com' },
    hostname: 'web',
    networks: [{ name: 'default', aliases: ['www'] }],
    containers: [
      {
        name: 'main',
        image: 'nginx',
        imageDigest: DIGEST,
        entrypoint: ['entry'],
        command: ['serve'],
        user: 'app',
        env: { MODE: 'live', KEPT: 'yes' },
        envFrom: ['db'],
        ports: ['8080:80'],
        health: { tcp: true },
        mounts: [{ path: '/data', volume: 'data', perSlot: true }],
      },
    ],
  },
}

/** Every command echoes its input and exits with code 3. */
const openSession: ApiDeps['openSession'] = async (_, { signal }) =>
  scriptedSession(async function* (input) {
    for await (const frame of input) {
      if (frame.type === 'end') break
      if (frame.type === 'data') yield { ...frame, stream: 'stdout' }
    }
    yield { type: 'data', stream: 'stderr', bytes: Buffer.from('failed') }
    yield { type: 'exit', code: 3 }
  }, signal)

const start = async () => {
  const cluster = await startApiCluster(['ash', 'birch'], { openSession })
  const { world, local } = cluster
  const admin = clientOf(local)
  await admin.must('POST', WORKLOADS, { spec: WEB })
  const findSpec = (): WorkloadSpec | null =>
    [...world.log.state.workloads.values()].find(({ spec }) => isOneOff(spec.pod))?.spec ?? null
  const run = (args: readonly string[], options: TuttiOptions = {}): Promise<CliResult> =>
    tutti('socketPath' in local ? local.socketPath : '', ['run', ...args], options)
  /** Starts `tutti run` and waits until its pod is placed. */
  const begin = async (args: readonly string[], options: TuttiOptions = {}) => {
    let early: CliResult | undefined
    const outcome = run(args, options).then(result => (early = result))
    const spec = await until('the workload', WITHIN_MS, findSpec, () => JSON.stringify(early), 2)
    world.settle()
    const pod = podsOfWorkload(world.log.state, spec.name)[0] as Pod
    const finish = (): Promise<CliResult> => {
      world.report({ id: pod.id, containers: [RUNNING] })
      return outcome
    }
    return { spec, pod, outcome, finish }
  }
  const asTenant = async (namespace: string, grants: readonly 'exec'[] = []): Promise<TuttiOptions> => ({
    environment: {
      TUTTI_CONNECT: cluster.apis[0]?.url() ?? '',
      TUTTI_TOKEN: await cluster.tokenFor('operator', { namespace, grants }),
    },
  })
  return { ...cluster, cluster, admin, findSpec, run, begin, asTenant }
}

test('a --like command uses the template of its workload, gets no traffic, and is removed afterwards', async () => {
  const { world, begin, findSpec } = await start()
  const sites = sitesOf(world.log.state).length
  const { spec, finish } = await begin(['--like', 'shop/web.2', '-e', 'MODE=once', 'migrate', '-v'], {
    input: 'sql',
  })
  const { health, ports, mounts, ...model } =
    world.log.state.workloads.get('shop/web')!.spec.pod.containers[0]!
  assert.equal(spec.pod.containers, [
    {
      ...model,
      command: ['migrate', '-v'],
      env: { MODE: 'once', KEPT: 'yes' },
      ports: [],
      health: null,
      mounts: [{ path: '/data', source: { volume: 'data-web.2' } }],
      stdin: 'once',
    },
  ])
  assert.equal([spec.pod.networks, spec.pod.hostname], [[{ name: 'default', aliases: [] }], undefined])
  assert.equal(spec.labels, { 'tutti.networks': 'separate' })
  assert.is(sitesOf(world.log.state).length, sites)
  assert.equal(await finish(), { code: 3, out: 'sql', err: 'failed' })
  assert.is(findSpec(), null)
})

test('a --like command prefers the node of its workload, but does not require it', async () => {
  const { world, admin, begin } = await start()
  await admin.must('POST', WORKLOADS, workloadOf('shop/db'))
  world.settle()
  const { node } = podsOfWorkload(world.log.state, 'shop/db')[0] as Pod
  const near = await begin(['--like', 'shop/db'])
  assert.is(near.pod.node, node)
  await near.finish()
  await admin.must('POST', `/tutti/v1/nodes/${world.log.state.nodes.get(node)?.name}/drain`, {})
  const far = await begin(['--like', 'shop/db'])
  assert.is.not(far.pod.node, node)
  await far.finish()
})

test('a network policy that admits a workload also admits its one-off commands', async () => {
  const { world, admin, begin } = await start()
  await admin.must('POST', WORKLOADS, workloadOf('shop/db', {}, { allowFrom: ['web'] }))
  const { pod, finish } = await begin(['--like', 'shop/web'])
  world.report({ id: pod.id, address: '10.80.0.9' })
  const db = podsOfWorkload(world.log.state, 'shop/db')[0] as Pod
  assert.is(podPoliciesOf(world.log.state, db.node)[0]?.from?.[0]?.peers?.length, 1)
  await finish()
})

test('a command is never rerun after a failure, an eviction, a restart or the death of its node', async () => {
  for (const fate of ['failure', 'eviction', 'restart', 'death']) {
    const { world, admin } = await start()
    // No client is attached, as when the node that served the client has died.
    const pod = { labels: { 'tutti.one-off': '' }, containers: [{ image: 'nginx' }] }
    await admin.must('POST', WORKLOADS, { spec: { name: 'once', kind: 'batch', restart: 'never', pod } })
    world.settle()
    const { id, node } = podsOfWorkload(world.log.state, 'once')[0] as Pod
    if (fate === 'restart') await admin.must('POST', `${WORKLOADS}/once/restart`, {})
    world.settle()
    if (fate === 'eviction') world.log.commit({ type: 'pod/Remove', id, atMs: AT_MS })
    if (fate === 'death')
      world.log.commit({
        type: 'node/Verdict',
        id: node as NodeId,
        state: 'dead',
        reason: 'test',
        atMs: AT_MS,
      })
    else world.report({ id, state: fate === 'eviction' ? 'stopped' : 'failed' })
    world.settle()
    const ids = podsOfWorkload(world.log.state, 'once').map(each => each.id)
    assert.equal([ids, world.log.state.workloads.get('once')?.batch?.end?.as], [[id], 'failed'], fate)
  }
})

test('a client gets an error when the node dies, and aborting before the start leaves no workload', async () => {
  const { world, begin, findSpec } = await start()
  const leaving = new AbortController()
  const left = await begin(['--rm', 'nginx'], { signal: leaving.signal })
  leaving.abort()
  assert.is((await left.outcome).code, 130)
  await until('the workload to be removed', WITHIN_MS, () => findSpec() === null || null)
  const { pod, outcome } = await begin(['--rm', 'nginx'])
  world.log.commit({ type: 'node/Verdict', id: pod.node, state: 'dead', reason: 'test', atMs: AT_MS })
  assert.match((await outcome).err, /is dead[\s\S]*not run again/)
  assert.is(findSpec(), null)
})

test('a namespace-scoped token runs commands in its namespace, and gains no permission', async () => {
  const { cluster, admin, run, begin, asTenant } = await start()
  await admin.must('POST', WORKLOADS, workloadOf('shop/agent', { security: { privileged: true } }))
  const [plain, withExec] = [await asTenant('shop'), await asTenant('shop', ['exec'])]
  const withoutStdin = await (
    await begin(['--like', 'web', '--', 'true'], { ...plain, input: 'sql' })
  ).finish()
  assert.equal([withoutStdin.code, withoutStdin.out], [3, ''])
  assert.match(withoutStdin.err, /standard input is not passed on/)
  const own = await begin(['--rm', '-i', 'nginx', 'cat'], { ...withExec, input: 'sql' })
  assert.match(own.spec.name, /^shop\/run-/)
  assert.is((await own.finish()).out, 'sql')
  for (const [args, token, why] of [
    [['--like', 'web', '-i'], plain, /permission exec/],
    [['--like', 'agent'], withExec, /host-mounts/],
    [['--rm', '--privileged', 'nginx'], withExec, /host-mounts/],
    [['--like', 'shop/web'], await asTenant('blue', ['exec']), /another namespace/],
  ] as const)
    assert.match((await run(args, token)).err, why)
  await (await tenantOf(cluster, 'blue')).isRefused('POST', '/tutti/v1/signal/shop%2Fweb', { signal: 'INT' })
})

test('an admin’s --like copy of a tenant’s host command gets no host access', async () => {
  const { cluster, begin } = await start()
  const tenant = await tenantOf(cluster, 'shop')
  await tenant.must('POST', WORKLOADS, workloadOf('job', { image: undefined, command: ['bash'] }))
  const { spec, finish } = await begin(['--like', 'shop/job'])
  assert.is(spec.pod.mayReachNode, undefined)
  await finish()
})

test('a one-off command never replaces a workload, and rejects flags that it would ignore', async () => {
  const { local, run } = await start()
  for (const [args, why] of [
    [['--rm', '--name', 'shop/web', 'nginx'], /there is a workload shop\/web already/],
    [['--like', 'shop/web', '--name', 'blue/x'], /in the namespace of shop\/web/],
    [['--like', 'shop/wbe'], /did you mean "shop\/web"/],
    [['--like', 'shop/web', '-p', '80'], /--publish cannot be combined with --like/],
    [['--rm', '-d', 'nginx'], /--detach cannot be combined with --rm/],
    [['--name', 'web', 'nginx', 'sh'], /too many arguments/],
  ] as const)
    assert.match((await run(args)).err, why)
  assert.is((await ask(local, `${WORKLOADS}/shop%2Fweb`)).status, 200)
})

test.run()
