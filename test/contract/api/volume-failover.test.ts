/** `tutti volume promote`, and the volumes of nodes that are drained, leave or are removed, through the CLI and the API. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { putRecord, REPOSITORY_KIND } from '../../../node/backups/records.ts'
import {
  type Node,
  type NodeId,
  type UntimedCommand,
  VOLUME_KIND,
  volumeRefOf,
} from '../../../scheduler/index.ts'
import { bearer, closeAll, post, startApiCluster } from '../../harness/api/api-cluster.ts'
import { spec } from '../../harness/api/world.ts'
import { tutti } from '../../harness/fake-terminal.ts'
import { until } from '../../harness/run-command.ts'

test.after.each(closeAll)

const WITHIN_MS = 60_000
const id = (name: string): NodeId => `peer-${name}` as NodeId

/** Runs `db` on the node `owner`, with a copy of its volume on cedar. Commands go to ash. */
const start = async (owner: string) => {
  const calls = { leave: 0 }
  const cluster = await startApiCluster(['ash', 'birch', 'cedar'], { leave: async () => void calls.leave++ })
  const { world, local } = cluster
  const nowMs = Date.now()
  const commit = (command: UntimedCommand): void => void world.log.commit({ ...command, atMs: nowMs })
  const row = (name = 'data') => VOLUME_KIND.get(world.log.state, name)!
  const refs = (name = 'data') => [volumeRefOf(row(name))]
  commit({
    type: 'object/Put',
    spec: { type: 'volume', name: 'data', node: id(owner), policy: { replicas: 2 } },
    checkIndex: 0,
  })
  const { pod } = spec('db')
  const mounts = [{ path: '/data', source: { volume: 'data' } }]
  world.apply(spec('db', { pod: { ...pod, containers: [{ ...pod.containers[0]!, mounts }] } }))
  world.settle()
  commit({ type: 'volume/SetStandbys', volumes: refs(), standbys: [id('cedar')] })
  commit({
    type: 'volume/ReportCopy',
    volumes: refs(),
    node: id('cedar'),
    copy: { id: 'c1', asOfMs: nowMs - 5_000 },
  })
  return {
    ...cluster,
    calls,
    commit,
    row,
    refs,
    kill(name: string): void {
      world.members.set(id(name), { ...world.members.get(id(name))!, state: 'dead' })
      commit({ type: 'node/Verdict', id: id(name), state: 'dead', reason: 'test' })
    },
    fence: (name: string): void =>
      commit({ type: 'node/Fence', id: id(name), sinceMs: nowMs, silentMs: 20_000 }),
    run: (line: string) => tutti('socketPath' in local ? local.socketPath : '', line.split(' ')),
  }
}

test('promote shows the loss, requires confirmation, and waits for fencing, which force cannot skip', async () => {
  const { run, local, remote, kill, fence, row, refs, commit, tokenFor, world } = await start('birch')
  assert.match((await run('volume promote data --yes')).err, 'its node birch is alive')
  kill('birch')
  assert.match((await run('volume promote data')).err, /up to 24 s of later writes.*--yes/s)
  assert.match((await run('volume promote data --to ash --yes')).err, 'node ash has no complete copy')
  const early = await post(local, '/volumes/data/promote', { force: true })
  assert.equal(
    [early.status, early.error().why],
    [409, 'a pod on birch may write until its lease has expired'],
  )
  const tenant = bearer(await tokenFor('operator', { namespace: 'shop' }))
  assert.is(
    (await post(remote, '/volumes/data/promote', {}, tenant.headers)).status,
    404,
    'another tenant has no such volume',
  )
  assert.match((await run('node rm birch')).err, 'tutti volume promote data')
  const promoting = run('volume promote data --yes')
  fence('birch')
  await until('the promotion', WITHIN_MS, () => row().status?.pending ?? null)
  commit({ type: 'volume/Activated', volumes: refs(), node: id('cedar') })
  const { code, err } = await promoting
  assert.is(code, 0, err)
  assert.match(err, 'data active on cedar')
  assert.is(world.log.state.pods.values().next().value?.state, 'lost')
})

test('a standby with the last copy of a volume is removed only by force', async () => {
  const { run, kill } = await start('birch')
  kill('birch')
  kill('cedar')
  assert.match((await run('node rm cedar')).err, 'cedar has a standby copy of volume data')
})

test('leave --move-volumes moves each group, to its standby if it has one, and leaves afterwards', async () => {
  const { run, row, refs, commit, calls, world } = await start('ash')
  commit({ type: 'object/Put', spec: { type: 'volume', name: 'logs', node: id('ash') }, checkIndex: 0 })
  const leaving = run('leave --move-volumes --yes')
  await until('the drain', WITHIN_MS, () => !world.log.state.nodes.get(id('ash'))!.schedulable || null)
  assert.equal(
    [row().status?.move?.to, row('logs').status?.move?.to, calls.leave],
    [id('cedar'), id('birch'), 0],
  )
  for (const name of ['data', 'logs'])
    for (const step of ['ready', 'done'] as const) {
      const { to: node, id: move } = row(name).status!.move!
      commit({ type: 'volume/ReportMove', volumes: refs(name), node, id: move, step })
      world.settle()
    }
  const { code, err } = await leaving
  assert.equal([code, calls.leave], [0, 1], err)
})

test('with a member of an earlier version, drain --move-volumes warns, and moves a group the old way', async () => {
  const { world, local } = await startApiCluster(['ash', 'birch'])
  const nodes = world.log.state.nodes as Map<NodeId, Node>
  nodes.set(id('birch'), { ...nodes.get(id('birch'))!, protocol: 4 })
  const names = ['data', 'wal']
  const rows = () => names.map(name => VOLUME_KIND.get(world.log.state, name)!)
  const putOn = (node: string): void => {
    for (const name of names) {
      const spec = { type: 'volume', name, node: id(node) } as const
      world.log.commit({ type: 'object/Put', spec, checkIndex: null, atMs: Date.now() })
    }
  }
  putOn('ash')
  const { pod } = spec('db')
  const mounts = names.map(volume => ({ path: `/${volume}`, source: { volume } }))
  world.apply(spec('db', { pod: { ...pod, containers: [{ ...pod.containers[0]!, mounts }] } }))
  world.settle()
  const draining = tutti('socketPath' in local ? local.socketPath : '', ['drain', 'ash', '--move-volumes'])
  await until('the drain', WITHIN_MS, () => !world.log.state.nodes.get(id('ash'))!.schedulable || null)
  for (const { spec, status } of rows()) assert.equal([spec.movingTo, status], [id('birch'), undefined])
  assert.is(rows()[0]!.modifiedIndex, rows()[1]!.modifiedIndex, 'one log entry moves the whole group')
  world.settle()
  // What birch writes when it has the files.
  putOn('birch')
  world.settle()
  const { code, out, err } = await draining
  assert.is(code, 0, err)
  assert.match(out + err, /data, wal will move to birch.*warning: .*earlier version.*tar archive/s)
  const running = [...world.log.state.pods.values()].filter(({ state }) => state === 'running')
  assert.equal(
    running.map(({ node }) => node),
    [id('birch')],
  )
})

test('drain --move-volumes warns if a node lacks rsync', async () => {
  const { world, local } = await startApiCluster(['ash', 'birch'], {
    async *handleVolume() {
      yield { type: 'volumeOffer', problem: 'rsync is not installed', history: [] }
    },
  })
  const volume = { type: 'volume', name: 'data', node: id('ash') } as const
  world.log.commit({ type: 'object/Put', spec: volume, checkIndex: 0, atMs: Date.now() })
  const { text } = await post(local, '/nodes/ash/drain', { moveVolumes: true })
  assert.match(text, 'warning: ash cannot use rsync (rsync is not installed)')
})

test('a drain whose volume has no target changes nothing', async () => {
  const { run, kill, row, world } = await start('ash')
  kill('cedar')
  await run('drain birch --detach')
  assert.match((await run('drain ash --move-volumes')).err, 'birch is drained; cedar is dead')
  assert.equal([row().status?.move, world.log.state.nodes.get(id('ash'))!.schedulable], [undefined, true])
})

test('leave and node rm name the backups and set-aside data that go with the node', async () => {
  const { run, kill, row, commit } = await start('birch')
  for (const name of ['ash', 'birch']) {
    const [node, path] = [id(name), `volumes/shop/of-${name}`]
    commit(putRecord(REPOSITORY_KIND, name, { target: 'nodes', node, path, keyId: 'k' }))
    const { createdIndex } = row()
    commit({ type: 'volume/ReportAside', name: 'data', createdIndex, node, added: `aside-${name}` })
  }
  const left = await run('leave --yes')
  assert.match(left.err, /backups of volume shop\/of-ash:.*tutti volume backup.*data \(aside-ash\):/s)
  kill('birch')
  const removed = await run('node rm birch --force')
  assert.match(removed.err, /backups of volume shop\/of-birch:.*data \(aside-birch\):/s)
  assert.equal([left.code, removed.code], [0, 0])
})

test.run()
