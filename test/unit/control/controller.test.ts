import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Member, MemberState } from '../../../gossip/index.ts'
import { controllerActor } from '../../../node/control/controller.actor.ts'
import {
  type Command,
  type NodeId,
  type NodeRegistration,
  type Outcome,
  PROTOCOL,
  VOLUME_KIND,
  volumeRefOf,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import { createWorld, type TestNode, type World } from '../consensus/world.ts'

type WithoutTime<C> = C extends unknown ? Omit<C, 'atMs'> : never

/** A consensus world with a controller on each node. The test sets the state of each member in gossip. */
type Controlled = {
  readonly world: World
  start(id: string): Promise<TestNode>
  /** Empty `metadata` means that gossip only remembers the node from an earlier run. */
  setMember(id: string, state: MemberState, metadata?: Member['metadata']): void
  submit(command: WithoutTime<Command>): Promise<Outcome>
}

const HASH = 'f'.repeat(64)

const facts = (id: string): NodeRegistration => ({
  id: id as NodeId,
  name: `node-${id}`,
  address: '127.0.0.1',
  peerAddress: '127.0.0.1:7701',
  apiAddress: null,
  labels: {},
  capacity: { cpuMillis: 4_000, memoryBytes: 2 ** 33 },
  runtime: 'fake',
  portRange: [20_000, 20_100],
  version: '1',
})

const web: WorkloadSpec = {
  name: 'web',
  kind: 'service',
  count: 4,
  pod: {
    labels: {},
    containers: [
      {
        name: 'web',
        image: null,
        command: ['serve'],
        env: {},
        ports: [],
        resources: { cpuMillis: 100, memoryBytes: 0 },
        health: null,
      },
    ],
  },
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null },
  restart: { policy: 'always', backoffMs: 100, backoffMsMax: 1_000, attemptsMax: null },
  update: { parallelism: 1, order: 'stop-first' },
}

const controlled = async (ids: readonly string[]): Promise<Controlled> => {
  const world = createWorld()
  const gossip = new Map<string, Pick<Member, 'state' | 'metadata'>>()
  const self: Controlled = {
    world,
    async start(id) {
      const node = await world.start(id, { bootstrap: id === ids[0] })
      const members = () =>
        [...gossip].map(([one, known]) => ({ id: one, incarnation: 0, addresses: [], ...known }))
      const suspicions = () =>
        [...gossip]
          .filter(([, { state }]) => state === 'dead')
          .map(([one]) => ({
            id: one,
            state: 'dead' as const,
            sinceMs: node.clock.monotonicMs(),
            confirmedBy: [...gossip.keys()].filter(other => other !== one),
          }))
      const seed = () => Math.floor(node.random() * 2 ** 32)
      const controller = node.system.spawn('controller', () =>
        controllerActor({
          id,
          consensus: node.consensus,
          members,
          suspicions,
          seed,
          probeHost: async () => 'silent',
        }),
      )
      listeners.add(() => controller.send({ type: 'controller/MembersChanged' }))
      return node
    },
    setMember(id, state, metadata = { name: id }) {
      gossip.set(id, { state, metadata })
      for (const notify of listeners) notify()
    },
    submit: command =>
      world.settle(
        world.leader().consensus.submit({ atMs: world.leader().clock.wallMs(), ...command } as Command, {
          timeoutMs: 5_000,
        }),
      ),
  }
  const listeners = new Set<() => void>()
  for (const id of ids) {
    gossip.set(id, { state: 'alive', metadata: { name: id } })
    await self.start(id)
  }
  await world.until('the first node is leader', () => world.nodes.get(ids[0]!)!.leadership.at(-1) === true)
  const cluster = { id: 'c', name: 'test', publicKey: 'p', privateKey: 's', createdAtMs: 1 }
  await self.submit({ type: 'cluster/Init', cluster, node: facts(ids[0]!) })
  const token = { id: 't', kind: 'join', secretHash: HASH, role: 'viewer', labels: {}, uses: 100 } as const
  await self.submit({ type: 'token/Create', token: { ...token, expiresAtMs: Number.MAX_SAFE_INTEGER } })
  for (const id of ids.slice(1)) {
    assert.ok((await self.submit({ type: 'node/Join', node: facts(id), tokenId: 't', secretHash: HASH })).ok)
    assert.ok(
      (await self.submit({ type: 'node/Update', node: facts(id) })).ok,
      "the node's first update is accepted",
    )
  }
  return self
}

/**
 * Returns the voters' ids, or '' until all members agree on them, because a joint configuration may still need the old
 * voters.
 */
const voters = (world: World): string => {
  const leader = world.leader().consensus.status()
  const members = [...world.nodes.values()].filter(({ id }) =>
    [...leader.voters, ...leader.learners].includes(id),
  )
  const known = members.map(node => {
    const status = node.consensus.status()
    return status.isJoint ? '' : status.voters.join('')
  })
  return new Set(known).size === 1 ? known[0]! : ''
}

const podsOn = (node: TestNode, id: string): number =>
  node.consensus.state().podsByNode.get(id as NodeId)?.size ?? 0

test('nodes that join are promoted to voters automatically', async () => {
  const { world } = await controlled(['a', 'b', 'c', 'd'])
  await world.until('there are three voters', () => voters(world).length === 3, 3_000)
  assert.is(world.leader().consensus.status().learners.length, 1)
})

test('a workload is scheduled within 100 ms and spread over the nodes', async () => {
  const { world, submit } = await controlled(['a', 'b'])
  assert.ok((await submit({ type: 'workload/Apply', spec: web, checkIndex: null })).ok)
  await world.until('there are four pods', () => world.leader().consensus.state().pods.size === 4, 100)
  assert.is(podsOn(world.leader(), 'a'), 2)
  assert.is(podsOn(world.leader(), 'b'), 2)
})

test('the pods of an unreachable node are replaced once gossip declares it dead, and the node can return', async () => {
  const all = await controlled(['a', 'b', 'c'])
  const { world, submit, setMember } = all
  await submit({ type: 'workload/Apply', spec: web, checkIndex: null })
  await world.until('there are three voters', () => voters(world).length === 3)
  await world.until('there are four pods', () => world.leader().consensus.state().pods.size === 4)
  const victim = [...world.nodes.keys()].find(
    id => id !== world.leader().id && podsOn(world.leader(), id) > 0,
  )!
  world.kill(victim, { silently: true })
  await world.pass(1_000)
  assert.is(
    world
      .leader()
      .consensus.state()
      .nodes.get(victim as NodeId)?.state,
    'alive',
    'a lack of Raft contact alone does not make the node dead',
  )
  setMember(victim, 'dead')
  const isReplaced = (): boolean => {
    const live = [...world.leader().consensus.state().pods.values()].filter(pod => pod.state === 'assigned')
    return live.length === 4 && live.every(pod => pod.node !== victim)
  }
  await world.until('the pods are replaced on other nodes', isReplaced, 100)
  await world.pass(10_000)
  assert.is(voters(world).length, 3, 'two of three are enough, and every write stays on two disks')
  world.cut()
  await all.start(victim)
  setMember(victim, 'alive')
  const stateOf = () =>
    world
      .leader()
      .consensus.state()
      .nodes.get(victim as NodeId)?.state
  await world.until('the node is alive', () => stateOf() === 'alive', 6_000)
  await world.until('there are three voters again', () => voters(world).length === 3, 6_000)
})

test('a new leader declares the old one dead and replaces its pods', async () => {
  const { world, submit, setMember } = await controlled(['a', 'b', 'c'])
  await submit({ type: 'workload/Apply', spec: web, checkIndex: null })
  await world.until('there are three voters', () => voters(world).length === 3)
  await world.until('there are four pods', () => world.leader().consensus.state().pods.size === 4)
  const old = world.leader().id
  world.kill(old)
  setMember(old, 'dead')
  await world.until(
    'another node is leader',
    () => [...world.nodes.values()].some(node => node.leadership.at(-1) === true),
    2_000,
  )
  const stateOf = () =>
    world
      .leader()
      .consensus.state()
      .nodes.get(old as NodeId)?.state
  await world.until('the old leader is dead', () => stateOf() === 'dead', 500)
  await world.until(
    'four live pods are on the other nodes',
    () => {
      const live = [...world.leader().consensus.state().pods.values()].filter(pod => pod.state === 'assigned')
      return live.length === 4 && live.every(pod => pod.node !== old)
    },
    200,
  )
})

test('a node that gossip knows only from an earlier run gets a grace period before it is declared dead', async () => {
  const { world, setMember } = await controlled(['a', 'b', 'c'])
  await world.until('there are three voters', () => voters(world).length === 3)
  const late = [...world.nodes.keys()].find(id => id !== world.leader().id)!
  const stateOf = () =>
    world
      .leader()
      .consensus.state()
      .nodes.get(late as NodeId)?.state
  const leader = world.leader()
  const sinceMs = leader.clock.monotonicMs()
  world.kill(late)
  setMember(late, 'dead', {})
  await world.until('the node is dead', () => stateOf() === 'dead', 15_000)
  assert.is(world.leader(), leader)
  assert.ok(leader.clock.monotonicMs() - sinceMs > 5_000, 'the grace period was respected')
})

test('each loss of a node is counted', async () => {
  const all = await controlled(['a', 'b', 'c'])
  const { world, setMember } = all
  await world.until('there are three voters', () => voters(world).length === 3)
  const victim = [...world.nodes.keys()].find(id => id !== world.leader().id)!
  const row = () =>
    world
      .leader()
      .consensus.state()
      .nodes.get(victim as NodeId)!
  for (const losses of [1, 2]) {
    world.kill(victim, { silently: true })
    setMember(victim, 'dead')
    await world.until('the node is dead', () => row().state === 'dead', 3_000)
    world.cut()
    await all.start(victim)
    setMember(victim, 'alive')
    await world.until('the node is alive', () => row().state === 'alive', 6_000)
    assert.is(row().losses, losses)
  }
})

test('a leader that leaves transfers leadership, and is then removed from the configuration', async () => {
  const { world, submit } = await controlled(['a', 'b', 'c', 'd'])
  await world.until('there are three voters', () => voters(world).length === 3)
  const leader = world.leader().id
  await submit({ type: 'node/Leave', id: leader as NodeId })
  await world.until(
    'the old leader is removed from the configuration',
    () => {
      const leading = [...world.nodes.values()].filter(node => node.leadership.at(-1) === true)
      const status = leading[0]?.consensus.status()
      return (
        status !== undefined &&
        status.id !== leader &&
        ![...status.voters, ...status.learners].includes(leader)
      )
    },
    3_000,
  )
  await world.until('there are three voters', () => voters(world).length === 3, 3_000)
})

test('when the leader dies with a replicated volume, the next leader fences its pod and promotes the copy', async () => {
  const { world, submit, setMember } = await controlled(['a', 'b', 'c'])
  await world.until('there are three voters', () => voters(world).length === 3)
  const owner = world.leader().id
  const witness = [...world.nodes.values()].find(({ id }) => id !== owner)!
  const row = () => VOLUME_KIND.get(witness.consensus.state(), 'data')
  await submit({ type: 'cluster/Upgrade', protocol: PROTOCOL })
  const policy = { replicas: 2, maxDataLossMs: 60_000 }
  await submit({
    type: 'object/Put',
    spec: { type: 'volume', name: 'data', node: owner as NodeId, policy },
    checkIndex: 0,
  })
  const containers = [{ ...web.pod.containers[0]!, mounts: [{ path: 'data', source: { volume: 'data' } }] }]
  await submit({
    type: 'workload/Apply',
    spec: { ...web, count: 1, pod: { labels: {}, containers } },
    checkIndex: null,
  })
  await world.until(
    'there is a standby',
    () => podsOn(witness, owner) === 1 && row()?.status?.standbys.length === 1,
  )
  const { node } = row()!.status!.standbys[0]!
  const copy = { id: 'c1', asOfMs: witness.clock.wallMs() }
  assert.ok((await submit({ type: 'volume/ReportCopy', volumes: [volumeRefOf(row()!)], node, copy })).ok)
  world.kill(owner, { silently: true })
  setMember(owner, 'dead')
  await world.until('the copy is promoted', () => row()!.spec.node === node, 30_000)
  const { writtenUntilMs } = row()!.status!.pending!
  assert.ok(writtenUntilMs >= copy.asOfMs + 18_200, 'the loss counts until the lease has expired')
  assert.ok(writtenUntilMs <= witness.clock.wallMs(), 'the promotion follows the end of the lease')
})

test.run()
