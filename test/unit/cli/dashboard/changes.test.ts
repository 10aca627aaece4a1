/** The questions before changes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import type { UpdateView } from '../../../../node/dialects/native/schema/updates.ts'
import { type Answer, list, openPage, type Page, refusal, stream } from './page.ts'
import { live, workload } from './views.ts'

const openWeb = (view: Partial<WorkloadView> = {}, answer: Answer = () => list()): Promise<Page> =>
  openPage('#/workloads/web', asked =>
    asked.path.startsWith('live')
      ? stream(live({ workloads: { web: { workload: workload(view), pods: [] } } })).response
      : answer(asked),
  )

const ask = async (page: Page, button: string): Promise<void> => {
  await page.shows(button)
  page.click('button', button)
  await page.shows('Cancel')
}

test('a late answer closes only its own question', async () => {
  let answer: ((response: Response) => void) | undefined
  const page = await openWeb({}, ({ path }) =>
    path === 'workloads/web/restart'
      ? new Promise<Response>(resolve => {
          answer = resolve
        })
      : list(),
  )
  await ask(page, 'Restart')
  await page.submit()
  page.click('button', 'Cancel')
  await page.hides('Cancel')
  await ask(page, 'Stop')
  answer?.(Response.json({ message: 'web restarts' }))
  await page.shows('web restarts')
  assert.match(page.text(), 'tutti stop web')
})

test('a change that fails after its question was closed is told', async () => {
  let answer: ((response: Response) => void) | undefined
  const page = await openWeb({}, ({ path }) =>
    path === 'workloads/web/restart'
      ? new Promise<Response>(resolve => {
          answer = resolve
        })
      : list(),
  )
  await ask(page, 'Restart')
  await page.submit()
  page.click('button', 'Cancel')
  await page.hides('Cancel')
  answer?.(refusal(503, 'there is no leader'))
  await page.shows('Restart web: there is no leader')
})

test('a change that is tried again after it had no answer is applied once', async () => {
  const ids: (string | null)[] = []
  const answers = [
    () => null,
    () => refusal(400, 'not now'),
    () => Response.json({ message: 'web restarts' }),
  ]
  const page = await openWeb({}, ({ path, requestId }) => {
    if (path !== 'workloads/web/restart') return list()
    ids.push(requestId)
    return answers[ids.length - 1]?.() ?? null
  })
  await ask(page, 'Restart')
  await page.submit()
  await page.shows('does not respond')
  await page.submit()
  await page.shows('not now')
  await page.submit()
  await page.shows('web restarts')
  const [first, second, third] = ids
  assert.ok(first)
  assert.is(second, first)
  assert.is.not(third, first, 'a refusal is no answer to the next try')
})

test('a stopped workload is started, not restarted', async () => {
  const page = await openWeb({ stopped: true })
  await ask(page, 'Start')
  await page.shows('Start web')
  assert.not.match(page.text(), 'a few at a time')
})

test('an update that goes on can be paused', async () => {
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
  await ask(page, 'Pause')
  await page.shows('tutti pause web')
})

test.run()
