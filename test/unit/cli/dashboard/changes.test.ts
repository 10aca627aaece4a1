/** The dashboard's confirmation dialogs. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import type { UpdateView } from '../../../../node/dialects/native/schema/updates.ts'
import { list, openPage, type Page, type Responder, refusal, stream } from './page.ts'
import { live, workload } from './views.ts'

const openWeb = (view: Partial<WorkloadView> = {}, respond: Responder = () => list()): Promise<Page> =>
  openPage('#/workloads/web', request =>
    request.path.startsWith('live')
      ? stream(live({ workloads: { web: { workload: workload(view), pods: [] } } })).response
      : respond(request),
  )

const openDialog = async (page: Page, button: string): Promise<void> => {
  await page.shows(button)
  page.click('button', button)
  await page.shows('Cancel')
}

test('a late response closes only its own dialog', async () => {
  let respond: ((response: Response) => void) | undefined
  const page = await openWeb({}, ({ path }) =>
    path === 'workloads/web/restart'
      ? new Promise<Response>(resolve => {
          respond = resolve
        })
      : list(),
  )
  await openDialog(page, 'Restart')
  await page.submit()
  page.click('button', 'Cancel')
  await page.hides('Cancel')
  await openDialog(page, 'Stop')
  respond?.(Response.json({ message: 'web restarts' }))
  await page.shows('web restarts')
  assert.match(page.text(), 'tutti stop web')
})

test('a change that fails after its dialog was closed shows the error', async () => {
  let respond: ((response: Response) => void) | undefined
  const page = await openWeb({}, ({ path }) =>
    path === 'workloads/web/restart'
      ? new Promise<Response>(resolve => {
          respond = resolve
        })
      : list(),
  )
  await openDialog(page, 'Restart')
  await page.submit()
  page.click('button', 'Cancel')
  await page.hides('Cancel')
  respond?.(refusal(503, 'there is no leader'))
  await page.shows('Restart web: there is no leader')
})

test('a retry after a lost response reuses the request id', async () => {
  const ids: (string | null)[] = []
  const responses = [
    () => null,
    () => refusal(400, 'not now'),
    () => Response.json({ message: 'web restarts' }),
  ]
  const page = await openWeb({}, ({ path, requestId }) => {
    if (path !== 'workloads/web/restart') return list()
    ids.push(requestId)
    return responses[ids.length - 1]?.() ?? null
  })
  await openDialog(page, 'Restart')
  await page.submit()
  await page.shows('does not respond')
  await page.submit()
  await page.shows('not now')
  await page.submit()
  await page.shows('web restarts')
  const [first, second, third] = ids
  assert.ok(first)
  assert.is(second, first)
  assert.is.not(third, first, 'a retry after a rejection has a new request id')
})

test('a stopped workload is started, not restarted', async () => {
  const page = await openWeb({ stopped: true })
  await openDialog(page, 'Start')
  await page.shows('Start web')
  assert.not.match(page.text(), 'a few at a time')
})

test('an update in progress can be paused', async () => {
  const update: UpdateView = {
    state: 'updating',
    version: 2,
    from: 1,
    undone: null,
    since: '',
    ready: 1,
    total: 3,
    reason: null,
    waitsFor: null,
  }
  const page = await openWeb({ update })
  await openDialog(page, 'Pause')
  await page.shows('tutti pause web')
})

test.run()
