import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { type Log, silentLog } from '../../../node/diagnostics/log.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { registerNode } from '../../../node/presence/register.ts'
import { type NodeId, type NodeRegistration, PROTOCOL } from '../../../scheduler/index.ts'
import { fakeLog } from '../../harness/fake-consensus.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const factsOf = (id: string, name: string): NodeRegistration => ({
  id: id as NodeId,
  name,
  address: '10.0.0.1',
  peerAddress: '10.0.0.1:7701',
  apiAddress: null,
  labels: {},
  capacity: { cpuMillis: 1_000, memoryBytes: 1_000 },
  runtime: 'fake',
  portRange: [20_000, 29_999],
  version: '1',
  protocol: PROTOCOL,
})

const clusterOf = (...names: readonly string[]) => {
  const log = fakeLog()
  const [first, ...others] = names.map(name => factsOf(`id of ${name}`, name))
  log.commit({ type: 'cluster/Init', atMs: 0, cluster: generateCluster(0), node: first as NodeRegistration })
  const hash = 'f'.repeat(64)
  const token = { id: 't', kind: 'join', secretHash: hash, role: 'viewer', labels: {} } as const
  log.commit({ type: 'token/Create', atMs: 0, token: { ...token, uses: 9, expiresAtMs: 1e9 } })
  for (const node of others) log.commit({ type: 'node/Join', atMs: 0, node, tokenId: 't', secretHash: hash })
  return log
}

/** Lets time pass until `work` has ended. */
const passing = async (clock: ReturnType<typeof virtualClock>, ms: number): Promise<void> => {
  for (let passedMs = 0; passedMs < ms; passedMs += 100) {
    await new Promise(resolve => setImmediate(resolve))
    clock.advance(100)
  }
}

const common = { founded: null, admission: null, log: silentLog, isOver: () => false }

test('a refusal of the name is final and ends the attempts', async () => {
  const log = clusterOf('ash', 'birch')
  const before = log.state.index
  const welcome = await registerNode({
    ...common,
    consensus: log.consensus('id of birch'),
    facts: factsOf('id of birch', 'ash'),
    clock: virtualClock(),
  })
  assert.ok(typeof welcome === 'object')
  assert.is(welcome.code, 'E_NAME_TAKEN')
  assert.is(log.state.index, before + 1)
})

/** Of a cluster that another version was the last to run. */
const oldCluster = () => {
  const log = clusterOf('ash', 'birch')
  for (const name of ['ash', 'birch']) {
    const node = log.state.nodes.get(`id of ${name}` as NodeId)
    ;(log.state.nodes as Map<NodeId, unknown>).set(`id of ${name}` as NodeId, {
      ...node,
      protocol: PROTOCOL - 2,
    })
  }
  return log
}

test('a node whose version skips one is taken back when the leader skips it too', async () => {
  const log = oldCluster()
  const deps = { ...common, facts: factsOf('id of birch', 'birch'), clock: virtualClock() }
  const consensus = log.consensus('id of birch')
  consensus.fail(new Failure('E_INVALID', 'a proposal is no known command'))
  const refusal = await registerNode({ ...deps, consensus })
  assert.ok(typeof refusal === 'object')
  assert.match(refusal.message, /node ash still 3; .* upgrade one version at a time/)
  consensus.fail(null)
  assert.is(await registerNode({ ...deps, consensus }), 'known')
  assert.equal(
    [...log.state.nodes.values()].map(({ protocol }) => protocol),
    [PROTOCOL - 1, PROTOCOL],
  )
})

test('a node that the cluster does not know is refused', async () => {
  const welcome = await registerNode({
    ...common,
    consensus: clusterOf('ash').consensus('unknown'),
    facts: factsOf('unknown', 'unknown'),
    clock: virtualClock(),
  })
  assert.ok(typeof welcome === 'object')
  assert.is(welcome.code, 'E_NOT_FOUND')
})

test('a node retries until the cluster answers, and logs that once', async () => {
  const consensus = clusterOf('ash', 'birch').consensus('id of birch')
  const clock = virtualClock()
  const warnings: string[] = []
  const log: Log = { ...silentLog, warn: message => warnings.push(message) }
  consensus.fail(new Failure('E_NO_QUORUM', 'no quorum'))
  const welcome = registerNode({ ...common, log, consensus, facts: factsOf('id of birch', 'birch'), clock })
  await passing(clock, 10_000)
  assert.is(warnings.length, 0)
  await passing(clock, 60_000)
  assert.is(warnings.length, 1)
  consensus.fail(null)
  await passing(clock, 1_000)
  assert.is(await welcome, 'known')
})

test('a restored node without a row in the backup joins by its own token', async () => {
  const log = clusterOf('ash')
  const admission = { tokenId: 'restore-1', secretHash: 'e'.repeat(64) }
  const token = { id: admission.tokenId, kind: 'join', secretHash: admission.secretHash } as const
  log.commit({
    type: 'token/Create',
    atMs: 0,
    token: { ...token, role: 'viewer', labels: {}, uses: 1, expiresAtMs: 1e9 },
  })
  const self = {
    ...common,
    admission,
    consensus: log.consensus('new'),
    facts: factsOf('new', 'new'),
    clock: virtualClock(),
  }
  assert.is(await registerNode(self), 'known')
  assert.is(log.state.nodes.get('new' as NodeId)?.name, 'new')
  assert.is(log.state.tokens.get('restore-1')?.usesLeft, 0)
  assert.is(await registerNode(self), 'known', 'again after a restart that came too early')
})

test.run()
