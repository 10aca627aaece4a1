/** The output of `docker inspect` and `docker ps` for standalone containers, in every state. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { CONTAINER_FILTERS } from '../../../../../node/dialects/docker/containers/filters.ts'
import { inspectionOf } from '../../../../../node/dialects/docker/containers/view-inspect.ts'
import { summaryOf } from '../../../../../node/dialects/docker/containers/view-list.ts'
import { findContainer } from '../../../../../node/dialects/docker/model/find.ts'
import { formatStatus, stateOf } from '../../../../../node/dialects/docker/model/state.ts'
import { allNetworks } from '../../../../../node/dialects/docker/networks/networks.ts'
import { filterBy } from '../../../../../node/dialects/docker/protocol/filters.ts'
import type { ContainerStatus } from '../../../../../scheduler/index.ts'
import { container } from '../../../scheduler/fixtures.ts'
import { clientOf, DockerWorld, UNSCOPED } from '../world.ts'
import { createIn } from './create-in.ts'

const NEWEST = clientOf('1.52')
const ENGINE_ID = 'f00d'.repeat(16)

const BODY: JsonMap = {
  Image: 'busybox',
  Cmd: ['sh', '-c', 'sleep 9'],
  Env: ['A=b'],
  Labels: { app: 'shop' },
  ExposedPorts: { '80/tcp': {}, '99/tcp': {} },
  HostConfig: {
    Binds: ['data:/data:ro', '/srv:/srv'],
    PortBindings: { '80/tcp': [{ HostPort: '8080' }] },
    RestartPolicy: { Name: 'unless-stopped' },
    MemorySwappiness: -1,
    ShmSize: 0,
  },
}

/** Returns a cluster with the container `db`, which is created but not started. */
const created = (body: JsonMap = BODY): DockerWorld => {
  const world = new DockerWorld().init('ash')
  // The network `front` exists because another workload names it.
  const networks = [{ name: 'front', aliases: [] }]
  world.apply({ count: 0, pod: { labels: {}, containers: [container()], networks } })
  return createIn(world, 'db', body)
}

const started = (body: JsonMap = BODY, facts: Partial<ContainerStatus> = {}): DockerWorld => {
  const world = created(body)
  world.ok({ type: 'workload/Restart', name: 'db' }).step()
  return world.run(world.slot('db.1'), { runtimeId: ENGINE_ID, startedAtMs: world.nowMs, ...facts })
}

type Inspection = {
  readonly State: JsonMap
  readonly HostConfig: JsonMap
  readonly Config: JsonMap
  readonly Mounts: readonly JsonMap[]
  readonly NetworkSettings: { readonly Ports: JsonMap }
}

const inspected = ({ state }: DockerWorld): Inspection =>
  inspectionOf(state, findContainer(state, 'db', UNSCOPED), NEWEST) as unknown as Inspection

test("inspect returns the requested settings, with Docker's defaults", () => {
  const { Config, HostConfig, Mounts } = inspected(started())
  assert.equal([Config.Env, Config.Cmd, Config.Labels], [['A=b'], BODY.Cmd, { app: 'shop' }])
  assert.match(String(Config.Hostname), /^[0-9a-f]{12}$/)
  assert.equal(HostConfig.RestartPolicy, { Name: 'unless-stopped', MaximumRetryCount: 0 })
  assert.equal(HostConfig.PortBindings, { '80/tcp': [{ HostIp: '', HostPort: '8080' }] })
  assert.equal([HostConfig.CapDrop, HostConfig.SecurityOpt, HostConfig.MemorySwappiness], [null, null, null])
  assert.is(HostConfig.ShmSize, 64 * 2 ** 20)
  assert.equal(
    Mounts.map(({ Type, Name, Destination, RW }) => [Type, Name, Destination, RW]),
    [
      ['volume', 'data', '/data', false],
      ['bind', undefined, '/srv', true],
    ],
  )
})

test("published ports of a running container have the node's address, and unpublished ones are null", () => {
  const world = started()
  const { address } = [...world.state.nodes.values()][0]!
  const ports = { '80/tcp': [{ HostIp: address, HostPort: '8080' }], '99/tcp': null }
  assert.equal(inspected(world).NetworkSettings.Ports, ports)
  assert.equal(inspected(created()).NetworkSettings.Ports, {})
})

test("the states created, running, paused and exited match Docker's", () => {
  const read = (world: DockerWorld) => {
    const shown = findContainer(world.state, 'db', UNSCOPED)
    const { Running, Paused, ExitCode, Error: error } = inspected(world).State
    return [stateOf(shown), formatStatus(shown, world.nowMs), Running, Paused, ExitCode, error]
  }
  assert.equal(read(created()), ['created', 'Created', false, false, 0, ''])
  assert.equal(read(started()), ['running', 'Up Less than a second', true, false, 0, ''])
  assert.equal(read(started(BODY, { isPaused: true })), [
    'paused',
    'Up Less than a second (Paused)',
    true,
    true,
    0,
    '',
  ])
  const once: JsonMap = { Image: 'busybox', Cmd: ['false'] }
  const ended = started(once)
  ended.end(ended.slot('db.1'), 3)
  assert.equal(read(ended), ['exited', 'Exited (3) Less than a second ago', false, false, 3, ''])
})

test('a row of docker ps has the quoted command, the mounts and the networks', () => {
  const { state, nowMs } = started({ ...BODY, HostConfig: { NetworkMode: 'front', Binds: ['data:/data'] } })
  const row = summaryOf(state, findContainer(state, 'db', UNSCOPED), {
    nowMs,
    networks: allNetworks(state, UNSCOPED),
    client: NEWEST,
    linked: new Map(),
  })
  assert.equal([row.Command, row.State, row.Labels], ["sh -c 'sleep 9'", 'running', { app: 'shop' }])
  assert.equal([row.HostConfig.NetworkMode, Object.keys(row.NetworkSettings.Networks)], ['front', ['front']])
  assert.equal(
    row.Mounts.map(({ Name }) => Name),
    ['data'],
  )
})

test('the filters volume, network and is-task select containers', () => {
  const world = started({ ...BODY, HostConfig: { NetworkMode: 'front', Binds: ['data:/data'] } })
  const db = findContainer(world.state, 'db', UNSCOPED)
  const passes = (name: string, value: string): boolean =>
    filterBy(new Map([[name, [value]]]), CONTAINER_FILTERS, { state: world.state, caller: UNSCOPED })(db)
  const cases: readonly (readonly [name: string, value: string, isChosen: boolean])[] = [
    ['volume', 'data', true],
    ['volume', '/data', true],
    ['volume', 'other', false],
    ['network', 'front', true],
    ['network', 'bridge', false],
    ['is-task', 'false', true],
    ['is-task', 'true', false],
  ]
  for (const [name, value, isChosen] of cases) assert.is(passes(name, value), isChosen, `${name}=${value}`)
})

test.run()
