/** Project-wide commands, `logs --previous` and `explain`, through the CLI and the API. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { clientFor } from '../../../cli/client/client-for.ts'
import { VERBS } from '../../../cli/commands/verbs.ts'
import { readSettings } from '../../../cli/settings.ts'
import { complete, liveNames } from '../../../cli/shell/complete.ts'
import { type ContainerStatus, isEnded, type Pod, podsOfWorkload } from '../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { clientOf, configOf, WORKLOADS, workloadOf } from '../../harness/api/tenants/tenant.ts'
import { AT_MS } from '../../harness/api/world.ts'
import { type CliResult, type TuttiOptions, tutti } from '../../harness/fake-terminal.ts'
import { until } from '../../harness/run-command.ts'

test.after.each(closeAll)

const COMPOSED = { labels: { 'com.docker.compose.project': 'shop' } }
const RUNNING: ContainerStatus = {
  name: 'main',
  image: 'nginx',
  runtimeId: 'c1',
  state: 'running',
  exitCode: null,
}

const start = async () => {
  const cluster = await startApiCluster(['ash', 'birch'])
  const { world, local } = cluster
  const { state } = world.log
  const admin = clientOf(local)
  const socket = 'socketPath' in local ? local.socketPath : ''
  const add = async (name: string, more: object = {}): Promise<void> => {
    await admin.must('POST', WORKLOADS, workloadOf(name, {}, more))
    world.settle()
  }
  await add('shop/db', COMPOSED)
  await add('shop/web', { ...COMPOSED, dependsOn: ['db'] })
  await add('shopping/web')
  const token = await cluster.tokenFor('operator', { namespace: 'shop' })
  const livePod = (name: string): Pod => podsOfWorkload(state, name).find(pod => !isEnded(pod.state)) as Pod
  return {
    ...cluster,
    admin,
    add,
    livePod,
    tenant: { environment: { TUTTI_CONNECT: cluster.apis[0]?.url() ?? '', TUTTI_TOKEN: token } },
    run: (line: string, options: TuttiOptions = {}): Promise<CliResult> =>
      tutti(socket, line.split(' '), options),
    names: (): readonly string[] => [...state.workloads.keys()].sort(),
    print(name: string, line: string): Pod {
      const pod = livePod(name)
      world.report({ id: pod.id, containers: [RUNNING] })
      world.lines.set(pod.id, [{ container: 'main', atMs: AT_MS, stream: 'stdout', line }])
      return pod
    },
  }
}

test('ps, logs and completion accept every spelling of a project, also with a namespace-scoped token', async () => {
  const { run, print, tenant } = await start()
  for (const name of ['shop/db', 'shop/web', 'shopping/web']) print(name, name)
  for (const options of [{}, tenant])
    for (const target of ['shop', 'shop/', 'shop/*']) {
      assert.is((await run(`ps -q ${target}`, options)).out, 'shop/db.1\nshop/web.1\n', target)
      assert.is((await run(`logs -q ${target}`, options)).out, 'shop/db\nshop/web\n', target)
    }
  assert.is((await run('ps -q web', tenant)).out, 'shop/web.1\n')
  for (const verb of ['ps', 'logs', 'stop', 'restart', 'rm'])
    assert.match((await run(`${verb} shopping/`, tenant)).err, /there is no project shopping/, verb)
  const settings = readSettings(tenant.environment, { connect: null, context: null, isDebug: false }, false)
  const live = liveNames(clientFor(settings, { node: null, signal: AbortSignal.timeout(20_000) }))
  assert.ok(
    (await complete(['logs'], 'sh', { verbs: VERBS, live })).some(({ value }) => value === 'shop/'),
    'shop/ is offered',
  )
})

test('a bare name prefers a workload to a project, and removes a project only after confirmation', async () => {
  const { run, add, names, tenant } = await start()
  await add('shop')
  await add('shop/shop')
  assert.is((await run('ps -q shop')).out, 'shop.1\n')
  for (const options of [{}, tenant]) assert.is((await run('rm --yes shop', options)).code, 0)
  const all = ['shop/db', 'shop/web', 'shopping/web']
  assert.equal(names(), all)
  assert.is(
    (await run('rm shop')).code,
    (await run('rm nothing')).code,
    'without a terminal, a bare project name is not found',
  )
  await run('rm shop', { isTTY: true, input: 'no' })
  assert.equal(names(), all)
  await run('rm -d shop', { isTTY: true, input: 'shop' })
  assert.equal(names(), ['shopping/web'])
})

test('a project stops dependents first, starts dependencies first, and reruns no batch', async () => {
  const { world, run, add, livePod, tenant } = await start()
  await add('shop/job', { kind: 'batch' })
  world.report({ id: livePod('shop/job').id, state: 'succeeded' })
  world.settle()
  const rowOf = (name: string) => world.log.state.workloads.get(`shop/${name}`)
  const stopping = run('stop shop', tenant)
  await until('web to be stopped', 20_000, () => rowOf('web')?.stopped || null)
  assert.is(rowOf('db')?.stopped, false, 'db keeps running until the pods of web have stopped')
  world.settle()
  await until('db to be stopped', 20_000, () => rowOf('db')?.stopped || null)
  world.settle()
  assert.is((await stopping).code, 0)
  assert.is((await run('restart -d -q shop/', tenant)).out, 'shop/db\nshop/web\n')
  assert.equal([rowOf('db')?.stopped, rowOf('web')?.stopped], [false, false])
})

test('down removes the services and configs of the Compose file, and lists what remains', async () => {
  const { admin, directory, run, add, names, tenant } = await start()
  await add('shop/backup')
  await admin.must('POST', '/tutti/v1/configs', configOf('shop/made', 'a', { create: true, ...COMPOSED }))
  await admin.must('POST', '/tutti/v1/configs', configOf('shop/own', 'a', { create: true }))
  await admin.must('POST', '/tutti/v1/secrets', configOf('shop/key', 'a', { create: true, ...COMPOSED }))
  await admin.must('POST', '/tutti/v1/volumes', { name: 'shop/data' })
  const file = join(directory, 'shop', 'compose.yaml')
  mkdirSync(join(directory, 'shop'))
  writeFileSync(file, 'services: { web: { image: nginx } }')
  assert.match((await run('down shopping', tenant)).err, /another namespace/)
  const { code, err } = await run(`down -d -f ${file}`, tenant)
  assert.is(code, 0, err)
  assert.equal(names(), ['shop/backup', 'shopping/web'])
  assert.is((await run('config ls -q')).out, 'shop/own\n')
  assert.match(err, /rm shop\/backup\n.*volume rm shop\/data\n.*secret rm shop\/key\n/)
  assert.is((await run('down shop')).code, 0, 'down is idempotent')
})

test('--previous shows the replaced pod, never a pod of a deleted workload with the same name', async () => {
  const { world, run, add, print } = await start()
  print('shopping/web', 'first')
  await run('restart -d shopping/web')
  world.settle()
  const second = print('shopping/web', 'second')
  assert.equal(
    [(await run('logs -q -p shopping/web')).out, (await run('logs -q shopping/web')).out],
    ['first\n', 'second\n'],
  )
  // The old pod is still stopping when the name is reused, so its row remains.
  await run('rm shopping/web')
  await add('shopping/web')
  print('shopping/web', 'third')
  for (const target of ['-p shopping/web', 'shopping/web', second.id])
    assert.not.match((await run(`logs -q ${target}`)).out, /first|second/, target)
})

test('explain begins with the last output of a crashing pod', async () => {
  const { world, run, print, tenant } = await start()
  const { id } = print('shop/web', 'no \u001b[2Jdatabase')
  assert.not.match((await run('explain shop/web')).out, /database/)
  world.report({ id, restarts: 2, failures: 2, containers: [{ ...RUNNING, state: 'exited', exitCode: 1 }] })
  for (const target of ['web', 'shop/web.1', id])
    assert.match(
      (await run(`explain ${target}`, tenant)).out,
      /^The last output of shop\/web\.1:\n {2}│ no \\x1b\[2Jdatabase\n/,
      target,
    )
})

test('a pod on a dead node is not shown as running, and keeps its state in JSON', async () => {
  const { world, admin, run, livePod } = await start()
  await admin.must(
    'POST',
    WORKLOADS,
    workloadOf('db', { mounts: ['data:/data'] }, { place: { constraints: ['node.name==birch'] } }),
  )
  world.settle()
  world.log.commit({
    type: 'node/Verdict',
    id: livePod('db').node,
    state: 'dead',
    reason: 'test',
    atMs: AT_MS,
  })
  world.settle()
  for (const line of ['ps db', 'explain db', 'explain db.1']) {
    const { out } = await run(line)
    assert.match(out, /unknown/, line)
    assert.not.match(out, /running|1 ready/, line)
  }
  assert.match((await run('ps db -o json')).out, /"state": ?"running"/)
})

test.run()
