/** The rows and filters of `docker ps`. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { CONTAINER_FILTERS } from '../../../../node/dialects/docker/containers/filters.ts'
import { summaryOf } from '../../../../node/dialects/docker/containers/view-list.ts'
import { containersOf } from '../../../../node/dialects/docker/model/containers.ts'
import { findContainer } from '../../../../node/dialects/docker/model/find.ts'
import { formatDuration, formatStatus } from '../../../../node/dialects/docker/model/state.ts'
import { filterBy, readFilters } from '../../../../node/dialects/docker/protocol/filters.ts'
import { instantOf } from '../../../../node/dialects/docker/protocol/parameters.ts'
import { container, spec } from '../../scheduler/fixtures.ts'
import { clientOf, DockerWorld, UNSCOPED } from './world.ts'

const SECOND = 1_000
const MINUTE = 60 * SECOND
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

const PORT = { name: 'http', container: 80, host: null, protocol: 'tcp' } as const
const CHECK = {
  type: 'tcp',
  port: 'http',
  intervalMs: 1,
  timeoutMs: 1,
  startPeriodMs: 0,
  threshold: 1,
} as const

/** `web` runs on both nodes, `task` has exited with code 3, and `late` has not started. */
const cluster = new DockerWorld().init('ash', 'birch')
const web = container({ image: 'nginx:1.27', command: ['nginx', '-g'], ports: [PORT], health: CHECK })
cluster.apply({ count: 2, pod: { labels: { app: 'shop' }, containers: [web] } }).step()
for (const pod of cluster.live('web')) cluster.run(pod)
cluster.report(cluster.slot('web.1'), { health: 'healthy' })
cluster.wait(MINUTE)
cluster
  .apply({ name: 'task', kind: 'batch', count: 1, restart: { ...spec().restart, policy: 'never' } })
  .step()
cluster.run(cluster.slot('task.1')).end(cluster.slot('task.1'), 3)
cluster.wait(MINUTE)
cluster.apply({ name: 'late', count: 1 }).step()

const { state } = cluster

/** Returns the names of the containers that match the filters. */
const selected = (filters: Readonly<Record<string, readonly string[]>>): string => {
  const given = readFilters({ query: { filters: JSON.stringify(filters) } }, Object.keys(CONTAINER_FILTERS))
  const matches = filterBy(given, CONTAINER_FILTERS, { state, caller: UNSCOPED })
  const all = [...state.pods.values()].flatMap(pod => containersOf(state, pod))
  return all
    .filter(matches)
    .map(({ name }) => name)
    .join(' ')
}

test("the status has state, health, exit code and age in Docker's format", () => {
  const textOf = (name: string) => formatStatus(findContainer(state, name, UNSCOPED), cluster.nowMs)
  assert.is(textOf('web.1'), 'Up 2 minutes (healthy)')
  assert.is(textOf('web.2'), 'Up 2 minutes')
  assert.is(textOf('task'), 'Exited (3) About a minute ago')
  assert.is(textOf('late'), 'Created')
})

test('durations are formatted as by Docker', () => {
  const texts = new Map([
    [0, 'Less than a second'],
    [SECOND, '1 second'],
    [59 * SECOND, '59 seconds'],
    [MINUTE, 'About a minute'],
    [59 * MINUTE, '59 minutes'],
    [HOUR, 'About an hour'],
    [47 * HOUR, '47 hours'],
    [13 * DAY, '13 days'],
    [15 * DAY, '2 weeks'],
    [90 * DAY, '3 months'],
    [800 * DAY, '2 years'],
  ])
  for (const [ms, text] of texts) assert.is(formatDuration(ms), text)
})

test('a row has the image, the command, the published port and the labels', () => {
  const { pod } = findContainer(state, 'web.1', UNSCOPED)
  const row = summaryOf(state, findContainer(state, 'web.1', UNSCOPED), {
    nowMs: cluster.nowMs,
    networks: [],
    client: clientOf('1.41'),
    linked: new Map(),
  })
  assert.equal([row.Image, row.Command, row.Names], ['nginx:1.27', 'nginx -g', ['/web.1']])
  const node = state.nodes.get(pod.node)
  const port = { IP: node?.address, PrivatePort: 80, PublicPort: pod.ports[0]?.host, Type: 'tcp' }
  assert.equal(row.Ports, [port])
  assert.is(row.Labels.app, 'shop')
  assert.is(row.Labels['tutti.node'], node?.name)
})

test('filters select containers as in Docker', () => {
  const node = state.nodes.get(cluster.slot('web.2').node)!.name
  const cases: readonly (readonly [Readonly<Record<string, readonly string[]>>, string])[] = [
    [{}, 'web.1 web.2 task.1 late.1'],
    [{ name: ['^/web'] }, 'web.1 web.2'],
    [{ name: ['task', 'late'] }, 'task.1 late.1'],
    [{ label: ['app=shop'] }, 'web.1 web.2'],
    [{ label: ['app', 'app=bank'] }, ''],
    [{ status: ['exited', 'created'] }, 'task.1 late.1'],
    [{ health: ['healthy'] }, 'web.1'],
    [{ exited: ['3'] }, 'task.1'],
    [{ exited: ['0'] }, ''],
    [{ ancestor: ['nginx'] }, 'task.1 late.1'],
    [{ ancestor: ['docker.io/library/nginx:1.27'] }, 'web.1 web.2'],
    [{ before: ['task'] }, 'web.1 web.2'],
    [{ since: ['task'] }, 'late.1'],
    [{ expose: ['70-90'] }, 'web.1 web.2'],
    [{ expose: ['80/udp'] }, ''],
    [{ node: [node], label: ['app'] }, 'web.2'],
    [{ id: [state.pods.keys().next().value ?? ''] }, 'web.1'],
  ]
  for (const [filters, names] of cases) assert.is(selected(filters), names, JSON.stringify(filters))
})

test('filter values may be an object (docker) or a list (docker-compose)', () => {
  const read = (filters: string) => readFilters({ query: { filters } }, ['label'])
  const expected = new Map([['label', ['a=b']]])
  assert.equal(read('{"label":{"a=b":true}}'), expected)
  assert.equal(read('{"label":["a=b"]}'), expected)
  assert.equal(read(''), new Map())
})

test('invalid filters are rejected', () => {
  const refusals: readonly (readonly [string, RegExp])[] = [
    ['{"colour":["red"]}', /invalid filter 'colour'/],
    ['{"status":["asleep"]}', /status=asleep/],
    ['{"name":["("]}', /name=\(/],
    ['{"exited":["x"]}', /exited=x/],
    ['{"publish":["http"]}', /publish=http/],
    ['{"label":3}', /label/],
    ['[1]', /JSON/],
    ['{', /JSON/],
  ]
  for (const [filters, message] of refusals)
    assert.throws(() => {
      const given = readFilters({ query: { filters } }, Object.keys(CONTAINER_FILTERS))
      filterBy(given, CONTAINER_FILTERS, { state, caller: UNSCOPED })
    }, message)
})

test('timestamps are fractional Unix seconds or ISO 8601', () => {
  assert.is(instantOf({ query: { since: '1700000000.250000000' } }, 'since'), 1_700_000_000_250)
  assert.is(instantOf({ query: { since: '2026-01-01T00:00:00Z' } }, 'since'), Date.UTC(2026, 0, 1))
  assert.is(instantOf({ query: {} }, 'since'), null)
  assert.throws(() => instantOf({ query: { since: 'yesterday' } }, 'since'), /since must be/)
})

test.run()
