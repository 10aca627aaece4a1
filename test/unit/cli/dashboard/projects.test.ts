/** How the dashboard groups workloads into projects, and which state a project has. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import { spec } from '../../../harness/api/world.ts'
import { list, openPage, stream } from './page.ts'
import { live, workload } from './views.ts'

test('a project is a namespace or a Docker label, and has the state of its worst workload', async () => {
  const failed = { healthy: 0, running: 0, failed: 1, isConverged: false }
  const pending = { ...failed, failed: 0, pending: [{ slot: 1, reason: 'no node fits' }] }
  const ended = { succeeded: 0, startedAtMs: 0, endedAtMs: 1, reason: null }
  const views: readonly Partial<WorkloadView>[] = [
    { name: 'loose' },
    { name: 'chat/db' },
    { name: 'chat/web', ...pending },
    {
      name: 'jobs/backup',
      template: {
        state: 'scheduled',
        nextRunAt: null,
        lastRun: { name: 'jobs/backup-2', state: 'succeeded' },
      },
    },
    { name: 'jobs/backup-1', batch: { ...ended, state: 'failed' } },
    { name: 'jobs/backup-2', batch: { ...ended, state: 'succeeded' } },
    { name: 'shop/db' },
    { name: 'shop/web', ...failed },
    { name: 'blog/web' },
    { name: 'blog/old', stopped: true, running: 0 },
    { name: 'mail/smtp', ...failed },
    { name: 'wiki-app-1', spec: spec('wiki-app-1', { labels: { 'com.docker.compose.project': 'wiki' } }) },
    {
      name: 'ci_runner',
      stopped: true,
      running: 0,
      spec: spec('ci_runner', { labels: { 'com.docker.stack.namespace': 'ci' } }),
    },
  ]
  const workloads = Object.fromEntries(views.map(view => [view.name, { workload: workload(view), pods: [] }]))
  const page = await openPage('#/workloads', ({ path }) =>
    path.startsWith('live') ? stream(live({ workloads })).response : list(),
  )
  await page.shows('No project')
  const headings = page.body.all().filter(({ attributes }) => attributes.get('scope') === 'rowgroup')
  assert.equal(
    headings.map(heading =>
      heading.firstChild?.childNodes.map(({ textContent }) => textContent.replaceAll('\u00a0', ' ')),
    ),
    [
      ['blog', '● healthy', '1 healthy · 1 stopped'],
      ['chat', '◐ degraded', '1 pending · 1 healthy'],
      ['ci', '○ stopped', '1 stopped'],
      ['jobs', '● completed', '1 completed · 1 scheduled'],
      ['mail', '✗ failed', '1 failed'],
      ['shop', '✗ unhealthy', '1 failed · 1 healthy'],
      ['wiki', '● healthy', '1 healthy'],
      ['No project', '1 healthy'],
    ],
  )
})

test.run()
