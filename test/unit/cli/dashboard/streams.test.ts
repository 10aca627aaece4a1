/** The dashboard's streams of events, logs and audit records, which end when their node stops. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { EventView, LogView } from '../../../../node/dialects/native/schema/api.ts'
import { list, openPage, type Responder, refusal, type Stream, stream } from './page.ts'
import { live, pod, workload } from './views.ts'

const event = (text: string): EventView => ({
  index: 1,
  at: new Date().toISOString(),
  subject: 'pod/web.1',
  verb: 'started',
  text,
})

const log = (line: string, changes: Partial<LogView> = {}): LogView => ({
  pod: 'web.1',
  node: 'ash',
  container: 'main',
  at: new Date().toISOString(),
  stream: 'stdout',
  line,
  ...changes,
})

const workloads = { web: { workload: workload(), pods: [pod()] } }

/** Each request for the path gets the next response, and the last response repeats. */
const nodeWith = (path: string, responses: readonly (() => Response | null)[]): Responder => {
  let next = 0
  return request => {
    if (request.path.startsWith('live')) return stream(live({ workloads })).response
    if (!request.path.startsWith(path)) return list()
    return (responses[next++] ?? responses.at(-1))?.() ?? null
  }
}

test('the event stream reconnects, and shows no event twice', async () => {
  let first: Stream | undefined
  const page = await openPage(
    '#/events',
    nodeWith('events', [
      () => {
        first = stream(event('old news'))
        return first.response
      },
      () => null,
      () => refusal(503, 'the node starts'),
      () => stream(event('old news'), event('later news')).response,
    ]),
  )
  await page.shows('old news')
  first?.breakOff()
  await page.shows('the node does not respond')
  assert.match(page.text(), 'old news')
  await page.shows('later news')
  await page.hides('the node does not respond')
  assert.is(page.text().split('old news').length, 2, page.text())
})

test('a hidden tab closes its event stream, which frees a connection for other tabs', async () => {
  const signals: AbortSignal[] = []
  const page = await openPage('#/events', request => {
    if (request.path.startsWith('events') && request.signal) signals.push(request.signal)
    return nodeWith('events', [() => stream(event(`news ${signals.length}`)).response])(request)
  })
  await page.shows('news 1')
  page.hide(true)
  assert.equal(
    signals.map(({ aborted }) => aborted),
    [true],
  )
  page.hide(false)
  await page.shows('news 2')
  assert.not.match(page.text(), 'does not respond')
})

test('the log stream reconnects after the node has closed it', async () => {
  const page = await openPage(
    '#/workloads/web?tab=logs',
    nodeWith('logs', [
      () => {
        const { response, end } = stream(log('before'))
        end()
        return response
      },
      () => stream(log('after')).response,
    ]),
  )
  await page.shows('before')
  await page.shows('after')
})

test('the log filter is case-insensitive', async () => {
  const page = await openPage(
    '#/workloads/web?tab=logs',
    nodeWith('logs', [() => stream(log('An ERROR'), log('a joy')).response]),
  )
  await page.shows('a joy')
  page.type(page.find('input'), 'error')
  await page.hides('a joy')
  assert.match(page.text(), 'An ERROR')
})

test('an event of another day is shown with its date', async () => {
  const old = { ...event('long ago'), at: '2026-01-31T12:00:00.000Z' }
  const page = await openPage('#/events', nodeWith('events', [() => stream(old).response]))
  await page.shows('long ago')
  assert.match(page.text(), '2026-01-31')
})

const record = (number: number, action: string) => ({
  type: 'record',
  trail: 'done',
  hash: '',
  text: JSON.stringify({
    number,
    index: number,
    atMs: 0,
    who: 'local',
    name: null,
    from: null,
    node: 'ash',
    action,
    target: 'web',
    detail: '',
    outcome: 'ok',
    requestId: '',
  }),
})

test('an audit trail that restarts from the beginning shows no record twice', async () => {
  const trail = { type: 'trail', trail: 'done', anchor: '', next: 1, head: '' }
  const audit = stream(trail, record(1, 'workload/Apply'))
  const page = await openPage('#/access', request => {
    if (request.path.startsWith('whoami'))
      return list({ name: 'local', role: 'admin', namespace: null, grants: [] })
    return nodeWith('audit', [() => audit.response])(request)
  })
  await page.shows('workload/Apply')
  for (const line of [trail, record(1, 'workload/Apply'), record(2, 'workload/Remove')]) audit.send(line)
  await page.shows('workload/Remove')
  assert.is(page.text().split('workload/Apply').length, 2, page.text())
})

test.run()
