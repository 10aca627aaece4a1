/** The usage history that the native API merges from all nodes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { UsageHistoryView } from '../../../node/dialects/native/schema/usage-history.ts'
import { MINUTE_MS } from '../../../node/peers/history-message.ts'
import { Rings, type Sample } from '../../../node/stats/history/rings.ts'
import type { Node, NodeId } from '../../../scheduler/index.ts'
import { bearer, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { AT_MS, spec } from '../../harness/api/world.ts'

test.after.each(closeAll)

/** The last complete minute on the nodes' clock. */
const LAST = Math.floor((AT_MS + 57_000) / MINUTE_MS) - 1

/** No node sampled the first of three minutes. In the second, only birch had a pod, which was then replaced. */
const start = async () => {
  const cluster = await startApiCluster(['ash', 'birch', 'cedar'], name => {
    const rings = new Rings()
    const machine = ['machine', { requests: 0, memoryBytes: name.length }] as const
    const web = { cpuMillis: 10, readyPods: 3, desiredPods: 3 }
    rings.write(
      LAST - 1,
      new Map<string, Sample>([machine, ...(name === 'birch' ? [['workload shop/web', web] as const] : [])]),
    )
    const site = { requests: 5, errors: 1 }
    rings.write(
      LAST,
      new Map<string, Sample>([
        machine,
        ['workload shop/web', web],
        ['site shop shop.example.com/', site],
        ['site other shop.example.com/', site],
      ]),
    )
    return { history: query => rings.read(query) }
  })
  const body = {
    spec: {
      name: 'shop/web',
      pod: { containers: [{ image: 'nginx', ports: ['80'] }] },
      sites: ['shop.example.com'],
    },
  }
  const applied = await ask(cluster.local, '/tutti/v1/workloads', { method: 'POST', body })
  assert.is(applied.status, 200, applied.text)
  cluster.world.apply(spec('other/db'))
  const read = async (path: string) =>
    (await ask(cluster.local, `/tutti/v1/stats/${path}minutes=3`)).items<UsageHistoryView>()[0]!
  return { ...cluster, read }
}

test('usage is summed over the nodes, pod counts are not, and gaps stay gaps', async () => {
  const { read } = await start()
  const {
    startMs,
    series: [web, site],
    missing,
  } = await read('history?workload=shop/web&site=shop.example.com&')
  assert.equal([startMs, missing], [(LAST - 2) * MINUTE_MS, []])
  assert.equal(
    [web?.cpuMillis, web?.readyPods, web?.memoryBytes],
    [
      [null, 10, 30],
      [null, 3, 3],
      [null, null, null],
    ],
  )
  assert.equal(
    [site?.requests, site?.errors],
    [
      [null, 0, 15],
      [null, 0, 3],
    ],
  )
  assert.equal((await read('nodes/birch/history?')).series[0]?.memoryBytes, [null, 5, 5])
})

test('nodes that are unreachable, dead or of a released version are reported', async () => {
  const { read, world } = await start()
  const [birch, cedar] = ['peer-birch', 'peer-cedar'] as [NodeId, NodeId]
  world.unreachable.add(birch)
  const partial = await read('history?workload=shop/web&')
  assert.equal(
    [partial.series[0]?.cpuMillis, partial.missing.map(({ node }) => node)],
    [[null, null, 20], ['birch']],
  )
  const nodes = world.log.state.nodes as Map<NodeId, Node>
  nodes.set(birch, { ...nodes.get(birch)!, state: 'dead' })
  nodes.set(cedar, { ...nodes.get(cedar)!, protocol: 4 })
  assert.equal((await read('history?workload=shop/web&')).missing, [
    { node: 'birch', reason: 'it is dead' },
    { node: 'cedar', reason: 'its version records no history' },
  ])
})

test("a namespace's token reads only its own history, and bad input is rejected", async () => {
  const { remote, tokenFor, world } = await start()
  const token = bearer(await tokenFor('viewer', { namespace: 'other' }))
  world.unreachable.add('peer-birch')
  const get = (path: string) => ask(remote, `/tutti/v1/stats/${path}`, token)
  const [own] = (await get('history?workload=db')).items<UsageHistoryView>()
  assert.equal(
    [own?.series[0]?.name, own?.missing],
    ['other/db', [{ node: null, reason: 'it is unavailable' }]],
  )
  for (const [path, code] of [
    ['history?workload=shop/web', 'E_FORBIDDEN'],
    ['nodes/ash/history', 'E_FORBIDDEN'],
    ['history?site=shop.example.com', 'E_NOT_FOUND'],
    ['history?workload=web', 'E_NOT_FOUND'],
    ['history', 'E_INVALID'],
    ['history?workload=db&minutes=361', 'E_INVALID'],
    [`history?${'workload=db&'.repeat(51)}`, 'E_INVALID'],
  ] as const)
    assert.is((await get(path)).error().code, code, path)
})

test.run()
