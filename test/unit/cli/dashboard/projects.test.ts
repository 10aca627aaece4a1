/** How the dashboard groups workloads into projects, and which state a project has. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import { spec } from '../../../harness/api/world.ts'
import { list, openPage, stream } from './page.ts'
import { live, workload } from './views.ts'

test('a project is a namespace or a Docker label, and has the state of its worst workload', async () => {
  const failed = { healthy: 0, failed: 1 }
  const views: readonly Partial<WorkloadView>[] = [
    { name: 'loose' },
    { name: 'shop/db' },
    { name: 'shop/web', ...failed },
    { name: 'blog/web' },
    { name: 'blog/old', stopped: true },
    { name: 'mail/smtp', ...failed },
    { name: 'wiki-app-1', spec: spec('wiki-app-1', { labels: { 'com.docker.compose.project': 'wiki' } }) },
    {
      name: 'ci_runner',
      stopped: true,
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
      ['ci', '○ stopped', '1 stopped'],
      ['mail', '✗ failed', '1 failed'],
      ['shop', '✗ degraded', '1 failed · 1 healthy'],
      ['wiki', '● healthy', '1 healthy'],
      ['No project', '1 healthy'],
    ],
  )
})

test.run()
