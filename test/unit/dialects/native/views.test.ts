import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../../node/api/gateway/gateway.ts'
import { raftView } from '../../../../node/api/operations/raft-view.ts'
import { type ViewInput, viewInputOf } from '../../../../node/api/operations/view-input.ts'
import { systemClock } from '../../../../node/async/clock.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { tokensView } from '../../../../node/dialects/native/views/access.ts'
import {
  digestView,
  membersView,
  nodesView,
  statusView,
} from '../../../../node/dialects/native/views/cluster.ts'
import { explainView } from '../../../../node/dialects/native/views/explain.ts'
import { podTarget } from '../../../../node/dialects/native/views/target.ts'
import { podsView, workloadsView } from '../../../../node/dialects/native/views/workloads.ts'
import { isEnded, type NodeId } from '../../../../scheduler/index.ts'
import { type ApiWorld, AT_MS, apiWorld, spec } from '../../../harness/api/world.ts'

const NAMES = ['ash', 'birch', 'cedar']

const viewInput = (world: ApiWorld): ViewInput => {
  const deps = world.deps('ash')
  return viewInputOf({ ...deps, gateway: createGateway(deps) })
}

const setGossipState = (world: ApiWorld, id: string, state: 'suspect' | 'dead'): void => {
  const member = world.members.get(id)
  assert.ok(member)
  world.members.set(id, { ...member, state })
}

test("a node's state comes from the log, but is suspect as soon as gossip suspects it", () => {
  const world = apiWorld(NAMES)
  setGossipState(world, 'peer-birch', 'suspect')
  setGossipState(world, 'peer-cedar', 'dead')
  const states = nodesView(viewInput(world)).map(node => [node.name, node.state, node.role])
  assert.equal(states, [
    ['ash', 'alive', 'leader'],
    ['birch', 'suspect', 'voter'],
    ['cedar', 'suspect', 'voter'],
  ])
  world.log.commit({
    type: 'node/Verdict',
    id: 'peer-cedar' as NodeId,
    state: 'dead',
    reason: 'silent',
    atMs: AT_MS,
  })
  assert.is(nodesView(viewInput(world))[2]?.state, 'dead')
})

test('a node shows the resources that its live pods reserve', () => {
  const world = apiWorld(['ash'])
  world.apply(spec('web', { count: 3 }))
  world.settle()
  const [ash] = nodesView(viewInput(world))
  assert.equal(ash?.reserved, { cpuMillis: 300, memoryBytes: 3 * 1024 })
  assert.is(ash?.pods, 3)
})

test('a workload has converged when all desired pods are ready', () => {
  const world = apiWorld(NAMES)
  world.apply(spec('web', { count: 3 }))
  assert.is(workloadsView(viewInput(world))[0]?.isConverged, false)
  world.settle()
  const [web] = workloadsView(viewInput(world))
  assert.equal([web?.isConverged, web?.wanted, web?.running, web?.healthy], [true, 3, 3, 3])
  world.log.commit({ type: 'workload/Scale', name: 'web', count: 2, atMs: AT_MS })
  assert.is(workloadsView(viewInput(world))[0]?.isConverged, false, 'one surplus pod is left')
  world.settle()
  assert.is(workloadsView(viewInput(world))[0]?.isConverged, true)
})

test('a global workload has one desired pod for each matching node', () => {
  const world = apiWorld(NAMES)
  world.apply(spec('agent', { kind: 'global' }))
  world.settle()
  const [agent] = workloadsView(viewInput(world))
  assert.equal([agent?.wanted, agent?.healthy, agent?.isConverged], [3, 3, true])
})

test('the pods of a finished batch count as neither healthy nor desired', () => {
  const world = apiWorld(NAMES)
  const restart = { policy: 'never', backoffMs: 0, backoffMsMax: 0, attemptsMax: 0 } as const
  world.apply(spec('sum', { kind: 'batch', count: 2, restart }))
  world.settle()
  assert.equal(statusView(viewInput(world)).pods, { healthy: 2, wanted: 2 })
  for (const pod of [...world.log.state.pods.values()]) world.report({ id: pod.id, state: 'failed' })
  world.settle()
  assert.is(workloadsView(viewInput(world))[0]?.batch?.state, 'failed')
  assert.equal(statusView(viewInput(world)).pods, { healthy: 0, wanted: 0 })
})

test('a batch has converged when all its slots have succeeded', () => {
  const world = apiWorld(NAMES)
  world.apply(
    spec('sum', {
      kind: 'batch',
      count: 2,
      restart: { policy: 'never', backoffMs: 0, backoffMsMax: 0, attemptsMax: 0 },
    }),
  )
  world.settle()
  for (const pod of [...world.log.state.pods.values()]) world.report({ id: pod.id, state: 'succeeded' })
  const [sum] = workloadsView(viewInput(world))
  assert.equal([sum?.wanted, sum?.running, sum?.healthy, sum?.isConverged], [2, 0, 2, true])
  const rows = podsView(viewInput(world), { workload: null, isAll: false })
  assert.equal(
    rows.map(row => [row.name, row.state]),
    [
      ['sum.1', 'succeeded'],
      ['sum.2', 'succeeded'],
    ],
  )
})

test('a pod between two runs does not count as running, and one that failed permanently counts as failed', () => {
  const world = apiWorld(NAMES)
  world.apply(
    spec('web', {
      count: 3,
      restart: { policy: 'never', backoffMs: 0, backoffMsMax: 0, attemptsMax: null },
    }),
  )
  world.settle()
  const [first, second] = [...world.log.state.pods.values()]
  world.report({
    id: first!.id,
    state: 'running',
    health: 'unhealthy',
    containers: [{ name: 'main', image: null, runtimeId: '1', state: 'exited', exitCode: 1 }],
  })
  world.report({ id: second!.id, state: 'failed', reason: 'exited with code 1' })
  const [web] = workloadsView(viewInput(world))
  assert.equal([web?.wanted, web?.running, web?.healthy, web?.failed], [3, 1, 1, 1])
})

test('a service whose pods have all succeeded has converged, also after an update', () => {
  const world = apiWorld(NAMES)
  const view = () => {
    const [web] = workloadsView(viewInput(world))
    return [web?.isConverged, web?.healthy, web?.running]
  }
  const end = (state: 'succeeded' | 'failed'): void => {
    for (const pod of world.log.state.pods.values())
      if (!isEnded(pod.state)) world.report({ id: pod.id, state })
  }
  for (const policy of ['never', 'on-failure'] as const)
    for (const image of ['migrate:1', 'migrate:2']) {
      const { pod } = spec('web')
      const containers = pod.containers.map(one => ({ ...one, image: `${image}-${policy}` }))
      const restart = { policy, backoffMs: 0, backoffMsMax: 0, attemptsMax: null }
      world.apply(spec('web', { count: 2, restart, pod: { ...pod, containers } }))
      assert.is(view()[0], false, `${image} has not run yet`)
      world.settle()
      end('succeeded')
      world.settle()
      assert.equal(view(), [true, 2, 0])
    }
  world.log.commit({ type: 'workload/Restart', name: 'web', atMs: AT_MS })
  world.settle()
  end('failed')
  assert.is(view()[0], false, 'a service with failed pods has not converged')
})

test('the pod of a global workload is listed only while its node is schedulable', () => {
  const world = apiWorld(NAMES)
  world.apply(spec('agent', { kind: 'global' }))
  world.settle()
  const count = () => podsView(viewInput(world), { workload: null, isAll: false }).length
  assert.is(count(), 3)
  world.log.commit({ type: 'node/Drain', id: 'peer-cedar' as NodeId, atMs: AT_MS })
  world.settle()
  assert.is(count(), 2)
  assert.is(podsView(viewInput(world), { workload: null, isAll: true }).length, 3)
})

test('a stopped workload has converged when no pod runs, and shows none', () => {
  const world = apiWorld(NAMES)
  world.apply(spec('web', { count: 2 }))
  world.settle()
  world.log.commit({ type: 'workload/Stop', name: 'web', atMs: AT_MS })
  const [stopped] = workloadsView(viewInput(world))
  assert.equal([stopped?.isConverged, stopped?.wanted, stopped?.running], [false, 0, 2])
  world.settle()
  assert.is(workloadsView(viewInput(world))[0]?.isConverged, true)
  assert.equal(podsView(viewInput(world), { workload: null, isAll: false }), [])
  assert.is(podsView(viewInput(world), { workload: null, isAll: true }).length, 2)
  assert.equal(statusView(viewInput(world)).pods, { healthy: 0, wanted: 0 })
})

test('a slot without a node is shown as pending, with its reason', () => {
  const world = apiWorld(NAMES)
  const place = {
    strategy: 'spread' as const,
    constraints: [{ attribute: 'zone', operator: '==' as const, values: ['moon'], hard: true, weight: 1 }],
    spread: [],
    maxPerNode: null,
  }
  world.apply(spec('web', { count: 2, place }))
  world.settle()
  const rows = podsView(viewInput(world), { workload: 'web', isAll: false })
  assert.equal(
    rows.map(row => [row.name, row.state, row.id, row.node]),
    [
      ['web.1', 'pending', null, null],
      ['web.2', 'pending', null, null],
    ],
  )
  assert.match(rows[0]?.reason ?? '', /zone/)
  assert.equal(podsView(viewInput(world), { workload: 'other', isAll: false }), [])
})

test('pods are sorted by workload and slot, and have the names of their nodes', () => {
  const world = apiWorld(NAMES)
  world.apply(spec('web', { count: 3 }))
  world.apply(spec('db'))
  world.settle()
  const rows = podsView(viewInput(world), { workload: null, isAll: false })
  assert.equal(
    rows.map(row => row.name),
    ['db.1', 'web.1', 'web.2', 'web.3'],
  )
  for (const row of rows) assert.ok(NAMES.includes(row.node ?? ''))
  assert.is(rows[0]?.ageMs, 60_000)
})

test('the status has the number of voter failures that the cluster tolerates', () => {
  const world = apiWorld(['ash', 'birch', 'cedar', 'dora', 'elm'])
  assert.is(statusView(viewInput(world)).toleratesCount, 2)
  setGossipState(world, 'peer-elm', 'dead')
  assert.is(statusView(viewInput(world)).toleratesCount, 1)
  world.deps('ash').consensus.pretend({ hasQuorum: false, ageMs: 1234.5 })
  const status = statusView(viewInput(world))
  assert.equal([status.toleratesCount, status.hasQuorum, status.ageMs], [0, false, 1235])
  assert.equal(status.voters, ['ash', 'birch', 'cedar', 'dora', 'elm'])
  assert.is(raftView(viewInput(world)).leader, 'ash')
})

test('nodes with the same index have the same digest, and it changes with the next entry', async () => {
  const world = apiWorld(NAMES)
  const clock = systemClock()
  const ash = await digestView(viewInput(world), clock)
  const birch = await digestView({ ...viewInput(world), self: world.deps('birch').node }, clock)
  assert.equal([ash.node, birch.node], ['ash', 'birch'])
  assert.is(ash.index, birch.index)
  assert.is(ash.digest, birch.digest)
  world.apply(spec('web'))
  const later = await digestView(viewInput(world), clock)
  assert.ok(later.index > ash.index)
  assert.is.not(later.digest, ash.digest)
})

test('the member list includes nodes that are in the log but not in gossip', () => {
  const world = apiWorld(NAMES)
  world.members.delete('peer-cedar')
  const members = membersView(viewInput(world))
  assert.equal(
    members.map(member => [member.name, member.incarnation, member.isConnected]),
    [
      ['ash', 1, true],
      ['birch', 1, true],
      ['cedar', 0, false],
    ],
  )
})

test('members show their vote and disk latency, and the leader adds the reason for the vote', () => {
  const world = apiWorld(NAMES)
  const birch = world.members.get('peer-birch')!
  world.members.set('peer-birch', { ...birch, metadata: { ...birch.metadata, diskMs: '64' } })
  setGossipState(world, 'peer-cedar', 'dead')
  const parts = () =>
    membersView(viewInput(world)).map(({ name, vote, seat, diskMs }) => [name, vote, seat, diskMs])
  assert.equal(parts(), [
    ['ash', 'counts', 'leads', null],
    ['birch', 'counts', null, 64],
    ['cedar', 'missing', null, null],
  ])
  world.deps('ash').consensus.pretend({ role: 'follower', voters: ['peer-birch'], learners: ['peer-cedar'] })
  assert.equal(parts(), [
    ['ash', 'none', null, null],
    ['birch', 'counts', null, 64],
    ['cedar', 'learns', null, null],
  ])
})

test('a pod that waits on a dead node is not counted as running', () => {
  const world = apiWorld(NAMES)
  const plain = spec('db')
  const mounts = [{ path: '/data', source: { volume: 'data' } }]
  const containers = plain.pod.containers.map(one => ({ ...one, mounts }))
  world.apply({ ...plain, pod: { ...plain.pod, containers } })
  world.settle()
  const [pod] = world.log.state.pods.values()
  world.log.commit({ type: 'node/Verdict', id: pod!.node, state: 'dead', reason: 'no answer', atMs: AT_MS })
  world.settle()
  const [workload] = workloadsView(viewInput(world))
  assert.equal([workload?.running, workload?.healthy, workload?.isConverged], [0, 0, false])
  const [row, waiting] = podsView(viewInput(world), { workload: 'db', isAll: false })
  assert.equal([row?.id, row?.health], [pod!.id, 'unknown'])
  assert.match(row?.reason ?? '', /^node \w+ is dead$/)
  assert.match(waiting?.reason ?? '', /^its volume data is on node \w+, which is dead/)
})

test('the list of tokens has no secrets', () => {
  const world = apiWorld(NAMES)
  const text = JSON.stringify(tokensView(viewInput(world)))
  assert.is(text.includes('ab'.repeat(32)), false)
  assert.equal(
    tokensView(viewInput(world)).map(token => token.state),
    ['expired', 'expired'],
  )
})

test('an explanation has the names of nodes and the recorded decisions', () => {
  const world = apiWorld(NAMES)
  world.apply(spec('web', { count: 2 }))
  world.settle()
  const { state } = viewInput(world)
  const slot = explainView(state, 'web.1', AT_MS)
  assert.ok(slot.sentences.length > 0)
  assert.is(slot.decisions[0]?.pod, 'web.1')
  assert.ok(NAMES.includes(slot.decisions[0]?.node ?? ''))
  assert.is(explainView(state, 'web', AT_MS).decisions.length, 2)
  assert.is(explainView(state, 'ash', AT_MS).target, 'ash')
  const [pod] = state.pods.values()
  const node = state.nodes.get(pod!.node)!.name
  assert.is(explainView(state, `web@${node}`, AT_MS).decisions[0]?.node, node)
})

test('an unknown target is rejected with a suggestion', () => {
  const world = apiWorld(NAMES)
  world.apply(spec('web', { count: 2 }))
  world.settle()
  const { state } = viewInput(world)
  for (const [text, guess] of [
    ['wbe', 'web'],
    ['brich', 'birch'],
    ['nothing-like-it', null],
  ] as const)
    assert.throws(
      () => explainView(state, text, AT_MS),
      (thrown: unknown) =>
        thrown instanceof Failure && thrown.code === 'E_NOT_FOUND' && (thrown.facts.guess ?? null) === guess,
      text,
    )
  assert.throws(() => podTarget(state, 'ash'), /there is no "ash"/)
  assert.throws(() => podTarget(state, 'web@elsewhere'), /no node "elsewhere"/)
})

test('targets name a workload, a slot, a pod, or the pods on a node', () => {
  const world = apiWorld(NAMES)
  world.apply(spec('web', { count: 3 }))
  world.settle()
  const { state } = viewInput(world)
  const count = (text: string): number => podTarget(state, text).pods(state).length
  assert.equal([count('web'), count('web.2'), count('web@ash')], [3, 1, 1])
  const [pod] = state.pods.values()
  assert.equal([count(pod!.id), podTarget(state, pod!.id).isOnePod], [1, true])
})

test.run()
