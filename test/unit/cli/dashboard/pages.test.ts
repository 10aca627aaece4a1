/** What the pages tell of pods, nodes and workloads. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { NodeView, WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import type { LiveUpdate } from '../../../../node/dialects/native/schema/live.ts'
import { type Answer, list, openPage, refusal, type Stream, stream } from './page.ts'
import { live, node, pod, status, workload } from './views.ts'

const told =
  (changes: Partial<LiveUpdate>, answer: Answer = () => list()): Answer =>
  asked =>
    asked.path.startsWith('live') ? stream(live(changes)).response : answer(asked)

const only = (view: Partial<WorkloadView>): Partial<LiveUpdate> => ({
  workloads: { [view.name ?? 'web']: { workload: workload(view), pods: [] } },
})

test('a pod has its age, however long ago the page has heard of it', async () => {
  let updates: Stream | undefined
  const page = await openPage('#/events', ({ path }) => {
    if (!path.startsWith('live')) return list()
    updates = stream(live({ workloads: { web: { workload: workload(), pods: [pod()] } } }))
    return updates.response
  })
  await page.shows('as ash sees it')
  const { now } = Date
  Date.now = () => now() + 3 * 3_600_000
  try {
    updates?.send(live({ isWhole: false, status: status({ node: 'birch' }), nodes: null }))
    await page.shows('as birch sees it')
    page.location.hash = '#/workloads/web'
    await page.shows('3h')
  } finally {
    Date.now = now
  }
})

test('a node has the state that the command line tells', async () => {
  const cases: readonly (readonly [Partial<NodeView>, string])[] = [
    [{}, 'alive'],
    [{ diskProblem: 'full' }, 'disk full'],
    [{ schedulable: false, pods: 1 }, 'draining'],
    [{ schedulable: false, pods: 0 }, 'drained'],
    [{ probationMs: 60_000 }, 'on probation'],
    [{ podsKeptMs: 60_000, state: 'suspect' }, 'stopped'],
    [{ state: 'dead', diskProblem: 'full' }, 'dead'],
  ]
  for (const [changes, state] of cases) {
    const page = await openPage('', told({ nodes: [node(changes)] }))
    await page.shows(`★ leader`)
    assert.match(page.text(), new RegExp(`★ leader. ${state}`))
  }
})

test('why the cluster has drained a node stands on its page', async () => {
  const page = await openPage(
    '#/nodes/ash',
    told({ nodes: [node({ schedulable: false, ailing: 'slow disk' })] }),
  )
  await page.shows('slow disk')
})

test('a reader who is bound to a namespace sees its pods first', async () => {
  const page = await openPage(
    '',
    told({ status: null, nodes: null, workloads: { web: { workload: workload(), pods: [pod()] } } }),
  )
  await page.shows('web.1')
  page.location.hash = '#/consensus'
  await page.shows('covers the whole cluster')
})

test('a schedule tells its next run, and lists the others', async () => {
  const template = { state: 'scheduled', nextRunAt: '2030-01-31T12:00:00.000Z', lastRun: null } as const
  const run = {
    name: 'backup-7',
    state: 'failed',
    dueAt: null,
    at: '2026-01-31T12:00:00.000Z',
    endedAt: null,
    reason: 'no space',
    times: 1,
    parameters: null,
  }
  const page = await openPage(
    '#/workloads/backup',
    told(only({ name: 'backup', kind: 'batch', template }), ({ path }) =>
      path === 'workloads/backup/runs' ? list(run) : list(),
    ),
  )
  await page.shows('backup-7')
  await page.shows('2030-01-31')
  page.find('button', 'Run now')
})

test('ports that are open on every node stand apart, and only those of TCP are links', async () => {
  const ports = [
    { name: 'a', port: 80, protocol: 'tcp', targetPort: 80, nodePort: 30_080 },
    { name: 'b', port: 53, protocol: 'udp', targetPort: 53, nodePort: 30_053 },
  ]
  const page = await openPage(
    '#/workloads/web',
    told(only({}), ({ path }) => (path === 'services' ? list({ name: 'web', ports }) : list())),
  )
  await page.shows('port 30080 port 30053 (udp)')
  assert.throws(() => page.find('a', 'port 30053 (udp)'))
})

test('the access page says what went wrong, and goes on', async () => {
  let isBack = false
  const page = await openPage(
    '#/access',
    told({}, ({ path }) => {
      if (path !== 'whoami') return list()
      return isBack
        ? list({ name: 'token/x', role: 'viewer', namespace: null, grants: [] })
        : refusal(503, 'the node starts')
    }),
  )
  await page.shows('the node starts')
  isBack = true
  await page.shows('token/x')
})

test('a terminal that cannot be loaded says so', async () => {
  const page = await openPage(
    '#/pods/web.1?tab=terminal',
    told({ workloads: { web: { workload: workload(), pods: [pod()] } } }),
  )
  await page.shows('could not be loaded')
})

test('a page whose node is gone leads only to nodes that this machine can reach', async () => {
  let first: Stream | undefined
  const nodes = [
    node(),
    node({ id: 'b', name: 'birch', apiAddress: '127.0.0.1:7700' }),
    node({ id: 'c', name: 'cedar', apiAddress: '127.0.0.1:7710' }),
    node({ id: 'd', name: 'douglas', apiAddress: '10.0.0.4:7700' }),
  ]
  const page = await openPage('', ({ path }) => {
    if (!path.startsWith('live')) return list()
    if (first !== undefined) return null
    first = stream(live({ status: status(), nodes }))
    return first.response
  })
  await page.shows('as ash sees it')
  first?.breakOff()
  await page.shows('Continue on cedar')
  assert.not.match(page.text(), 'Continue on cedarbirch')
  assert.not.match(page.text(), 'cedardouglas')
})

test.run()
