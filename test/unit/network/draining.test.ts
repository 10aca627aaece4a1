import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { drainPod } from '../../../node/network/draining.ts'
import { countIn, countServing } from '../../../node/runtime/host/connections.ts'
import type { NodeId, Pod, PodId, Workload } from '../../../scheduler/index.ts'
import { containerSpec, workloadSpec } from '../../harness/agent-world.ts'
import { objectTable } from '../../harness/objects.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const port = { name: 'http', container: 80, host: null, protocol: 'tcp' } as const
const served = { ports: [{ name: 'http', port: 80, targetPort: 'http', protocol: 'tcp' }] } as const

type World = {
  readonly spec?: Partial<Workload['spec']>
  readonly workload?: Partial<Workload>
  readonly pod?: Partial<Pod>
  /** The addresses of the other nodes. */
  readonly addresses?: readonly string[]
  /** The time until which the daemons of the other nodes are stopped. */
  readonly restartedMs?: number
  /** The pod's connection count at each poll. The last value repeats. */
  readonly connections?: readonly number[]
}

/** Returns how long `drainPod` waits before the pod may be stopped. */
const waitOf = async ({
  spec,
  workload,
  pod,
  addresses = [],
  restartedMs = 0,
  connections = [0],
}: World): Promise<number> => {
  const clock = virtualClock()
  const wholeSpec = workloadSpec({
    pod: { labels: {}, containers: [containerSpec({ ports: [port] })] },
    ...spec,
  })
  const row = {
    id: 'p' as PodId,
    workload: 'web',
    node: 'own',
    generation: 1,
    state: 'stopping',
    ...pod,
  } as Pod
  const nodeOf = (id: string) => {
    const isStopped = id !== 'own' && clock.monotonicMs() < restartedMs
    return {
      id,
      address: id,
      state: 'alive',
      ...(isStopped ? { stopped: { atMs: 0, keepPodsMs: 60_000 } } : {}),
    }
  }
  const stateNow = () => ({
    nodes: new Map(['own', ...addresses].map(id => [id as NodeId, nodeOf(id)] as const)),
    pods: new Map([[row.id, row]]),
    workloads: new Map([['web', { spec: wholeSpec, generation: 1, past: [], stopped: false, ...workload }]]),
    objects: objectTable(),
  })
  let pollCount = 0
  let isOver = false
  const countConnections = async () => connections[Math.min(pollCount++, connections.length - 1)] ?? 0
  void drainPod(row, { clock, state: () => stateNow() as never, countConnections }).then(() => {
    isOver = true
  })
  for (;;) {
    for (let turn = 0; turn < 8; turn++) await Promise.resolve()
    if (isOver) return clock.monotonicMs()
    clock.advance(10)
  }
}

test('draining waits for the removal of the endpoint to propagate before it counts connections', async () => {
  assert.is(await waitOf({ spec: { service: served }, addresses: ['192.0.2.2'] }), 1_000)
  assert.is(await waitOf({ spec: { service: served }, addresses: ['127.0.0.1'] }), 300)
  assert.is(await waitOf({ spec: { service: served } }), 50)
  assert.is(await waitOf({ pod: { address: '10.80.1.2' } }), 300)
  assert.is(await waitOf({ pod: { address: '10.80.1.2' }, addresses: ['192.0.2.2'] }), 1_000)
})

test('draining waits up to 10 s for a restarting daemon on another node', async () => {
  const world = { spec: { service: served }, addresses: ['192.0.2.2'] }
  assert.is(await waitOf({ ...world, restartedMs: 900 }), 1_000)
  assert.is(await waitOf({ ...world, restartedMs: 3_900 }), 5_000)
  assert.is(await waitOf({ ...world, restartedMs: 60_000 }), 12_000)
})

test('open connections get 10 s to close', async () => {
  assert.is(await waitOf({ connections: [2, 1, 0] }), 400)
  assert.is(await waitOf({ connections: [1] }), 10_000)
})

test('draining is skipped for a pod without ports, a batch pod, and a stopped or removed workload', async () => {
  const busy = { connections: [1], addresses: ['192.0.2.2'] }
  const plain = { labels: {}, containers: [containerSpec()] }
  assert.is(await waitOf({ ...busy, spec: { pod: plain } }), 0)
  assert.is(await waitOf({ ...busy, spec: { kind: 'batch', service: served } }), 0)
  assert.is(await waitOf({ ...busy, spec: { count: 0, service: served } }), 0)
  assert.is(await waitOf({ ...busy, workload: { stopped: true } }), 0)
  assert.is(await waitOf({ ...busy, pod: { workload: 'removed' } }), 0)
})

test('established inbound connections are counted from /proc/net/tcp', () => {
  const head = '  sl  local_address rem_address   st tx_queue rx_queue\n'
  const row = (local: string, remote: string, state: string) =>
    `   0: ${local} ${remote} ${state} 00000000:00000000\n`
  const listening = row('00000000:0050', '00000000:0000', '0A')
  const client = row('0205500A:0050', '0101500A:D431', '01')
  const closing = row('0205500A:0050', '0101500A:D432', '06')
  const itself = row('0100007F:0050', '0100007F:D433', '01')
  const outgoing = row('0205500A:9C40', '0101500A:0050', '01')
  const table = head + listening + client + closing + itself + outgoing
  assert.is(countIn([table], null), 1)
  assert.is(countIn([table], [80]), 2, 'on the host network, loopback clients count too')
  assert.is(countIn([table], [81]), 0)
  const wide = (address: string) => `0000000000000000FFFF0000${address}`
  const mapped = row(`${wide('0205500A')}:0050`, `${wide('0101500A')}:D431`, '01')
  const mappedItself = row(`${wide('0100007F')}:0050`, `${wide('0100007F')}:D431`, '01')
  assert.is(countIn([head + listening, head + mapped + mappedItself], null), 1)
})

test('an idle keep-alive connection does not count as a request in flight', () => {
  const row = (local: string, state: string) => `   0: ${local} 00000000:0000 ${state} 00000000:00000000\n`
  const tables = [`  sl  local_address\n${row('00000000:0050', '0A')}`]
  const line = (times: string, { queues = '0 0', local = '10.80.1.2:80', remote = '10.99.2.1:4000' } = {}) =>
    `${queues} ${local} ${remote}\n\t cubic bytes_sent:9 bytes_received:9 ${times}\n`
  const count = (...lines: readonly string[]) => countServing(lines.join(''), tables, null)
  assert.is(count(line('lastsnd:672 lastrcv:680'), line('lastrcv:4')), 0, 'answered')
  assert.is(count(line('lastsnd:672 lastrcv:4'), line('lastsnd:3')), 2, 'asked')
  assert.is(count(line('lastsnd:1 lastrcv:90', { queues: '0 1448' })), 1, 'the response is still being sent')
  assert.is(count(line('lastsnd:5', { remote: '127.0.0.1:4000' })), 0, 'a loopback connection')
  assert.is(
    count(line('lastsnd:5', { remote: '[::ffff:127.0.0.1]:4000' })),
    0,
    'a loopback connection over IPv6',
  )
  assert.is(count(line('lastsnd:5', { local: '[::ffff:10.80.1.2]:80', remote: '[::ffff:10.99.2.1]:9' })), 1)
  assert.is(count(line('lastsnd:5', { local: '10.80.1.2:40000' })), 0, 'an outgoing connection')
})

test.run()
