/** What the dashboard's pages show about pods, nodes and workloads. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { splitAtGaps } from '../../../../cli/dashboard/charts/scales.ts'
import type { NodeView, WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import type { LiveUpdate } from '../../../../node/dialects/native/schema/live.ts'
import { list, openPage, type Responder, refusal, type Stream, stream, until } from './page.ts'
import { live, node, pod, status, workload } from './views.ts'

const serving =
  (changes: Partial<LiveUpdate>, respond: Responder = () => list()): Responder =>
  request =>
    request.path.startsWith('live') ? stream(live(changes)).response : respond(request)

const only = (view: Partial<WorkloadView>): Partial<LiveUpdate> => ({
  workloads: { [view.name ?? 'web']: { workload: workload(view), pods: [] } },
})

test("a pod's age advances without an update of the pod", async () => {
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

test('a node shows the same state as in the CLI', async () => {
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
    const page = await openPage('', serving({ nodes: [node(changes)] }))
    await page.shows(`★ leader`)
    assert.match(page.text(), new RegExp(`★ leader. ${state}`))
  }
})

test("a node's page shows why the cluster drained it", async () => {
  const page = await openPage(
    '#/nodes/ash',
    serving({ nodes: [node({ schedulable: false, ailing: 'slow disk' })] }),
  )
  await page.shows('slow disk')
})

test('a user who is restricted to a namespace starts at its pods', async () => {
  const page = await openPage(
    '',
    serving({ status: null, nodes: null, workloads: { web: { workload: workload(), pods: [pod()] } } }),
  )
  await page.shows('web.1')
  page.location.hash = '#/consensus'
  await page.shows('covers the whole cluster')
})

test('a schedule shows its next run, and lists past runs', async () => {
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
    serving(only({ name: 'backup', kind: 'batch', template }), ({ path }) =>
      path === 'workloads/backup/runs' ? list(run) : list(),
    ),
  )
  await page.shows('backup-7')
  await page.shows('2030-01-31')
  page.find('button', 'Run now')
})

test('node ports are listed separately, and only TCP ports are links', async () => {
  const ports = [
    { name: 'a', port: 80, protocol: 'tcp', targetPort: 80, nodePort: 30_080 },
    { name: 'b', port: 53, protocol: 'udp', targetPort: 53, nodePort: 30_053 },
  ]
  const page = await openPage(
    '#/workloads/web',
    serving(only({}), ({ path }) => (path === 'services' ? list({ name: 'web', ports }) : list())),
  )
  await page.shows('port 30080 port 30053 (udp)')
  assert.throws(() => page.find('a', 'port 30053 (udp)'))
})

test('the access page shows an error, and retries', async () => {
  let isBack = false
  const page = await openPage(
    '#/access',
    serving({}, ({ path }) => {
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

test('a terminal that cannot be loaded shows an error', async () => {
  const page = await openPage(
    '#/pods/web.1?tab=terminal',
    serving({ workloads: { web: { workload: workload(), pods: [pod()] } } }),
  )
  await page.shows('could not be loaded')
})

test('after losing its node, the page links only to nodes that the browser can reach', async () => {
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

test("a workload's page opens with its history, names the nodes that it lacks, and draws gaps as gaps", async () => {
  const none = [null, null, null, null]
  const counts = {
    requests: [3, 0, null, 1_200],
    errors: [0, 0, null, 7],
    readyPods: none,
    desiredPods: none,
  }
  const series = [
    { kind: 'workload', name: 'web', cpuMillis: [250, 500, null, 125], memoryBytes: none, ...counts },
  ]
  const history = { startMs: 0, stepMs: 60_000, series, missing: [{ node: 'birch', reason: 'it is dead' }] }
  const page = await openPage(
    '#/workloads/web',
    serving(only({}), ({ path }) => (path.startsWith('stats/history') ? list(history) : list())),
  )
  for (const text of ['0.13', 'no data', '1.2K', '7 with 5xx', 'lacks the share of birch (it is dead)'])
    await page.shows(text)
  assert.equal(splitAtGaps([250, 500, null, 125]), [
    [
      [0, 250],
      [1, 500],
    ],
    [[3, 125]],
  ])
})

test('the health strip opens with the health that the nodes have recorded', async () => {
  const readyPods = [...Array<number>(30).fill(0), ...Array<number>(30).fill(1)]
  const series = [{ name: 'web', readyPods, desiredPods: readyPods.map(() => 1) }]
  const respond: Responder = ({ path }) =>
    path.startsWith('stats/history')
      ? list({ startMs: Date.now() - 3_600_000, stepMs: 60_000, series })
      : list()
  const page = await openPage('#/workloads/web?tab=spec', serving(only({}), respond))
  const labelsIn = (element: typeof page.body): readonly string[] => [
    element.attributes.get('aria-label') ?? '',
    ...element.childNodes.flatMap(labelsIn),
  ]
  const labels = (): string => labelsIn(page.body).join(' ')
  await until('the past hour', () => /healthy for 5\d % of the last (59|60)m/.test(labels()), labels)
})

test.run()
