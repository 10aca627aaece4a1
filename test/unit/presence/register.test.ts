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

/** Advances the clock by `ms` in steps, and lets promises settle between them. */
const advance = async (clock: ReturnType<typeof virtualClock>, ms: number): Promise<void> => {
  for (let passedMs = 0; passedMs < ms; passedMs += 100) {
    await new Promise(resolve => setImmediate(resolve))
    clock.advance(100)
  }
}

const common = { founded: null, admission: null, log: silentLog, isOver: () => false }

test('a name conflict is a permanent error and is not retried', async () => {
  const log = clusterOf('ash', 'birch')
  const before = log.state.index
  const result = await registerNode({
    ...common,
    consensus: log.consensus('id of birch'),
    facts: factsOf('id of birch', 'ash'),
    clock: virtualClock(),
  })
  assert.ok(typeof result === 'object')
  assert.is(result.code, 'E_NAME_TAKEN')
  assert.is(log.state.index, before + 1)
})

/** A cluster whose nodes last ran a version two protocols older. */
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

test('a node that skips a protocol version is accepted only if the leader skips it too', async () => {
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

test('a node that the cluster does not know is rejected', async () => {
  const result = await registerNode({
    ...common,
    consensus: clusterOf('ash').consensus('unknown'),
    facts: factsOf('unknown', 'unknown'),
    clock: virtualClock(),
  })
  assert.ok(typeof result === 'object')
  assert.is(result.code, 'E_NOT_FOUND')
})

test('a node retries until the cluster responds, and logs one warning', async () => {
  const consensus = clusterOf('ash', 'birch').consensus('id of birch')
  const clock = virtualClock()
  const warnings: string[] = []
  const log: Log = { ...silentLog, warn: message => warnings.push(message) }
  consensus.fail(new Failure('E_NO_QUORUM', 'no quorum'))
  const result = registerNode({ ...common, log, consensus, facts: factsOf('id of birch', 'birch'), clock })
  await advance(clock, 10_000)
  assert.is(warnings.length, 0)
  await advance(clock, 60_000)
  assert.is(warnings.length, 1)
  consensus.fail(null)
  await advance(clock, 1_000)
  assert.is(await result, 'known')
})

test('a restored node without a row in the backup joins with its own token', async () => {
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
  assert.is(await registerNode(self), 'known', 'registration is idempotent after an early restart')
})

test.run()
