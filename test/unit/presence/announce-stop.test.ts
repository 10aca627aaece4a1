import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import { announceStop } from '../../../node/presence/announce-stop.ts'
import { podsEndWithNode } from '../../../node/presence/service-unit.ts'
import { KEEP_PODS_MS, type NodeId } from '../../../scheduler/index.ts'
import { fakeLog } from '../../harness/fake-consensus.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'
import { nodeFacts } from '../scheduler/fixtures.ts'

const ASH = 'id-ash' as NodeId

const clusterOf = (...others: readonly string[]) => {
  const log = fakeLog()
  log.commit({
    type: 'cluster/Init',
    atMs: 0,
    cluster: generateCluster(0),
    node: nodeFacts('ash'),
  })
  const secretHash = 'f'.repeat(64)
  const token = { id: 't', kind: 'join', secretHash, role: 'viewer', labels: {} } as const
  log.commit({ type: 'token/Create', atMs: 0, token: { ...token, uses: 9, expiresAtMs: 1e9 } })
  for (const name of others)
    log.commit({ type: 'node/Join', atMs: 0, node: nodeFacts(name), tokenId: 't', secretHash })
  return log
}

const stop = async (log: ReturnType<typeof fakeLog>, doPodsEnd = false, consensus = log.consensus(ASH)) => {
  await announceStop({
    id: ASH,
    consensus,
    doPodsEnd: () => Promise.resolve(doPodsEnd),
    clock: virtualClock(),
    log: silentLog,
  })
  return log.state.nodes.get(ASH)?.stopped?.keepPodsMs
}

test('the pods of a stopping node are retained for a minute, unless they stop with it', async () => {
  assert.is(await stop(clusterOf('birch')), KEEP_PODS_MS)
  assert.is(await stop(clusterOf('birch'), true), 0)
})

test('a stop is only announced if there are other nodes', async () => {
  assert.is(await stop(clusterOf()), undefined)
})

test('a node stops even if the announcement fails', async () => {
  const log = clusterOf('birch')
  const consensus = log.consensus(ASH)
  consensus.fail(new Failure('E_NO_LEADER', 'no leader is known'))
  assert.is(await stop(log, false, consensus), undefined)
})

test('a node that stops during an election announces it to the new leader', async () => {
  const log = clusterOf('birch')
  const consensus = log.consensus(ASH)
  consensus.pretend({ leader: null, hasQuorum: false })
  assert.is(await stop(log, false, consensus), KEEP_PODS_MS)
})

test('pods stop when the machine shuts down, and process pods also when systemd kills the whole unit', async () => {
  const findUnit = () => Promise.resolve({ name: 'tutti.service', isUsers: false })
  const isStopping = (answer: boolean) => () => Promise.resolve(answer)
  assert.is(await podsEndWithNode('process', { findUnit, isStopping: isStopping(false) })(), true)
  assert.is(await podsEndWithNode('docker', { findUnit, isStopping: isStopping(false) })(), false)
  assert.is(await podsEndWithNode('docker', { findUnit, isStopping: isStopping(true) })(), true)
})

test.run()
