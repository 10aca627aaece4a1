/** What containers get from outside their image: configs, secrets, pod info, volumes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { ContainerRun } from '../../../node/runtime/runtime.ts'
import type { ContainerSpec, ObjectSpec } from '../../../scheduler/index.ts'
import { AgentWorld, configSpec, containerSpec, workloadSpec } from '../../harness/agent-world.ts'

const worldWith = (over: Partial<ContainerSpec>, name = 'web') => {
  const world = new AgentWorld()
  const spec = workloadSpec({ name, pod: { labels: { app: 'shop' }, containers: [containerSpec(over)] } })
  world.must({ type: 'workload/Apply', spec, checkIndex: null })
  world.boot()
  return world
}

const put = (world: AgentWorld, spec: ObjectSpec): void =>
  world.must({ type: 'object/Put', spec, checkIndex: null })

const runIn = (world: AgentWorld): ContainerRun => {
  const [container] = world.host.containers()
  assert.ok(container, 'a container was started')
  return container.run
}

const filesOf = (run: ContainerRun): Record<string, [string, number]> =>
  Object.fromEntries(
    (run.mounts ?? []).flatMap(({ source }) =>
      source.type === 'files'
        ? source.files.map(({ name, bytes, mode }) => [name, [Buffer.from(bytes).toString(), mode]])
        : [],
    ),
  )

test('a container waits for a missing config and for a missing key, and starts once they exist', async () => {
  const world = worldWith({ envFrom: [{ name: 'URL', config: 'db', key: 'url' }] })
  const id = world.assign('web')
  await world.run(1_000)
  assert.is(world.pod(id).reason, 'waits: there is no config or secret "db"')
  assert.equal(world.pod(id).containers[0]?.trouble, { type: 'config', config: 'db' })
  assert.equal(world.containers(), [])
  const { modifiedIndex } = world.pod(id)
  await world.run(30_000)
  assert.is(world.pod(id).modifiedIndex, modifiedIndex, 'waiting writes nothing to the log')
  put(world, configSpec('db', { user: 'shop' }))
  await world.run(200)
  assert.is(world.pod(id).reason, 'waits: the config "db" has no key "url"')
  assert.equal(world.pod(id).containers[0]?.trouble, { type: 'config', config: 'db', key: 'url' })
  put(world, configSpec('db', { url: 'db:5432' }))
  await world.run(300)
  assert.is(world.pod(id).state, 'running')
  assert.is(world.pod(id).reason, null)
  assert.is(world.pod(id).restarts, 0)
  assert.is(world.pod(id).containers[0]?.trouble, undefined)
  assert.is(runIn(world).env.URL, 'db:5432')
})

test('a missing optional config or key is omitted', async () => {
  const world = worldWith({
    envFrom: [
      { name: 'URL', config: 'db', key: 'url', optional: true },
      { name: 'PORT_OF_DB', config: 'there', key: 'port', optional: true },
    ],
    mounts: [{ path: '/etc/db', source: { config: 'db', optional: true } }],
  })
  put(world, configSpec('there', { other: '1' }))
  world.assign('web')
  await world.run(300)
  const { env, mounts } = runIn(world)
  assert.not('URL' in env)
  assert.not('PORT_OF_DB' in env)
  assert.equal(mounts, [{ path: '/etc/db', source: { type: 'files', files: [] } }])
})

test('a projected mount combines the files of several sources', async () => {
  const projected = [
    { config: 'db' },
    { config: 'key', keys: { value: 'key.txt' } },
    { podInfo: { port: 'pod.name' } },
  ]
  const world = worldWith({ mounts: [{ path: '/etc/all', source: { projected } }] })
  put(world, configSpec('db', { user: 'shop', port: '5432' }))
  const id = world.assign('web')
  await world.run(300)
  assert.is(world.pod(id).reason, 'waits: there is no config or secret "key"')
  assert.equal(world.pod(id).containers[0]?.trouble, { type: 'config', config: 'key', isFile: true })
  put(world, configSpec('key', { value: 'k1' }, true))
  await world.run(300)
  const files = filesOf(runIn(world))
  assert.equal(files, { user: ['shop', 0o444], port: ['web.1', 0o444], 'key.txt': ['k1', 0o400] })
})

test('values known only at start time are expanded, and escaped references in files are not', async () => {
  const texts = { cores: '$(TUTTI_NODE_CPU_1m)', note: 'costs $$(X) $$5' }
  const world = worldWith({
    expandVariables: true,
    env: { URL: 'http://$(IP):80', IP: '$(TUTTI_POD_ADDRESS)' },
    mounts: [{ path: '/info', source: { podInfo: {}, texts } }],
  })
  const id = world.assign('web')
  await world.run(300)
  const { address, capacity } = world.log.state().nodes.get(world.pod(id).node)!
  const run = runIn(world)
  assert.equal(run.spec.env, { URL: `http://${address}:80`, IP: address })
  const files = { cores: [String(capacity.cpuMillis), 0o444], note: ['costs $(X) $5', 0o444] }
  assert.equal(filesOf(run), files)
})

test('a new pod waits for its service account', async () => {
  const world = new AgentWorld()
  const pod = { labels: {}, containers: [containerSpec()], serviceAccount: 'reader' }
  world.must({ type: 'workload/Apply', spec: workloadSpec({ pod }), checkIndex: null })
  world.boot()
  const id = world.assign('web')
  await world.run(300)
  assert.is(world.pod(id).reason, 'waits: there is no service account "reader"')
  put(world, { type: 'stored', kind: 'serviceaccounts', name: 'reader', labels: {} } as ObjectSpec)
  await world.run(300)
  assert.is(world.pod(id).state, 'running')
})

test('secret values appear only in secretEnv and mounted files, never in the spec or the log', async () => {
  const value = 'hunter2-very-secret'
  const world = worldWith({
    expandVariables: true,
    env: { URL: 'db://shop:$(PASSWORD)@db', MODE: 'fast' },
    envFrom: [
      { prefix: 'DB_', config: 'db' },
      { name: 'PASSWORD', config: 'db', key: 'password' },
    ],
    mounts: [{ path: '/run/db', source: { config: 'db', keys: { password: 'pass.txt' } } }],
  })
  put(world, configSpec('db', { password: value }, true))
  const id = world.assign('web')
  await world.run(300)
  const { secretEnv, mounts, ...shown } = runIn(world)
  assert.equal(secretEnv, { DB_password: value, PASSWORD: value, URL: `db://shop:${value}@db` })
  assert.equal(filesOf({ ...shown, mounts: mounts ?? [] }), { 'pass.txt': [value, 0o400] })
  assert.not.match(JSON.stringify(shown), value)
  assert.is(shown.spec.env.MODE, 'fast')
  assert.not.match(JSON.stringify([world.pod(id), world.log.submitted]), value)
})

test('a secret in a command is rejected, because all users could read it there', async () => {
  const world = worldWith({
    expandVariables: true,
    command: ['serve', '--password=$(PASSWORD)'],
    envFrom: [{ name: 'PASSWORD', config: 'db' }],
  })
  put(world, configSpec('db', { PASSWORD: 'hunter2' }, true))
  const id = world.assign('web')
  await world.run(300)
  assert.equal(world.containers(), [])
  assert.match(
    world.pod(id).reason ?? '',
    /The command of main contains a secret: "--password=\$\(PASSWORD\)"/,
  )
  assert.not.match(JSON.stringify([world.pod(id), world.log.submitted]), 'hunter2')
})

test('with expandVariables, variables are expanded in env, entrypoint and command', async () => {
  const port = { name: 'http', container: 8080, host: null, protocol: 'tcp' } as const
  const env = { GREETING: 'hello $(WHO)', WHO: '$(TUTTI_POD)', SELF: '$(SELF)', PRICE: '$$(WHO)' }
  const over = { env, ports: [port], entrypoint: ['sh', '$(WHO)'], command: ['$(PORT)', '$(NOBODY)', '$5'] }
  const world = worldWith({ ...over, expandVariables: true })
  world.assign('web')
  await world.run(300)
  const { spec } = runIn(world)
  assert.equal(spec.env, { GREETING: 'hello web.1', WHO: 'web.1', SELF: '$(SELF)', PRICE: '$(WHO)' })
  assert.equal(spec.entrypoint, ['sh', 'web.1'])
  assert.equal(spec.command, ['20100', '$(NOBODY)', '$5'], 'a host process listens on the host port')
  const plain = worldWith(over)
  plain.assign('web')
  await plain.run(300)
  assert.equal(runIn(plain).spec.env, env)
  assert.equal(runIn(plain).spec.command, over.command)
})

test('pod info is available as variables and files', async () => {
  const podInfo = { name: 'pod.name', labels: 'pod.labels', app: 'pod.labels.app', none: 'pod.labels.none' }
  const world = worldWith(
    {
      envFrom: [
        { name: 'NODE', podInfo: 'node.name' },
        { name: 'INDEX', podInfo: 'pod.index' },
      ],
      mounts: [{ path: '/etc/pod', source: { podInfo } }],
    },
    'prod/web',
  )
  world.assign('prod/web', 3)
  await world.run(300)
  const run = runIn(world)
  assert.is(run.env.NODE, 'ash')
  assert.is(run.env.INDEX, '2')
  assert.equal(filesOf(run), {
    name: ['web.3', 0o444],
    labels: ['app="shop"\n', 0o444],
    app: ['shop', 0o444],
    none: ['', 0o444],
  })
})

test('volumes and configs are in the namespace of the workload, and each slot may have its own volume', async () => {
  const world = worldWith(
    {
      envFrom: [{ name: 'URL', config: 'db', key: 'url' }],
      mounts: [
        { path: '/data', source: { volume: 'data', perSlot: true } },
        { path: '/shared', source: { volume: 'shared' }, readOnly: true, subPath: 'a/b' },
        { path: '/tmp', source: { emptyDir: 'scratch', memoryBytes: 1_000 } },
      ],
    },
    'prod/web',
  )
  put(world, configSpec('db', { url: 'of default' }))
  put(world, configSpec('prod/db', { url: 'of prod' }))
  world.assign('prod/web', 2)
  await world.run(300)
  const run = runIn(world)
  assert.is(run.env.URL, 'of prod')
  assert.equal(run.mounts, [
    { path: '/data', source: { type: 'volume', name: 'prod/data-web.2' } },
    { path: '/shared', readOnly: true, subPath: 'a/b', source: { type: 'volume', name: 'prod/shared' } },
    { path: '/tmp', source: { type: 'empty', name: 'scratch', memoryBytes: 1_000 } },
  ])
  assert.is(run.pod.sandbox?.hostname, 'web.2')
})

test.run()
