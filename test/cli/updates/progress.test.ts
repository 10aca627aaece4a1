/** Output and exit codes of commands whose update fails, rolls back or awaits promotion, against a fake node. */

import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { WorkloadView } from '../../../node/dialects/native/schema/api.ts'
import type { UpdateView } from '../../../node/dialects/native/schema/updates.ts'
import { FakeApi } from '../../harness/api/fake-api.ts'
import { log, pod, workload } from '../../harness/fake-cluster.ts'
import { type CliResult, FakeTerminal, tutti } from '../../harness/fake-terminal.ts'
import { until } from '../../harness/run-command.ts'

const test = suite<{ api: FakeApi }>('progress of updates')

test.before.each(async context => {
  context.api = await FakeApi.start()
})
test.after.each(async context => {
  await context.api.stop()
})

const updating = (update: Partial<UpdateView> = {}, more: Partial<WorkloadView> = {}): WorkloadView => ({
  ...workload('web', 3, { generation: 5, isConverged: false, ...more }),
  update: {
    state: 'updating',
    version: 5,
    from: 4,
    undone: null,
    since: '2026-12-24T18:05:00.000Z',
    ready: 0,
    total: 3,
    reason: null,
    waitsFor: null,
    ...update,
  },
})

/** Restarts the workload, and changes the node's responses after the first few polls. */
const restart = async (api: FakeApi, change: () => unknown): Promise<CliResult> => {
  const running = tutti(api.socket, ['restart', 'web'], { terminal: new FakeTerminal() })
  await until('progress', 10_000, () => (api.asked.length > 5 ? true : null))
  await change()
  return running
}

test('after an automatic rollback, the command exits with 8 and prints the reason and the last log lines', async ({
  api,
}) => {
  api.pods = [pod(1, { generation: 5, failures: 3, reason: 'exited with code 1' }), pod(2), pod(3)]
  api.workloads = [updating()]
  api.logs = [log(1, 'no such table: users', { pod: 'pod1' })]
  const reason = 'web.1 has failed 3 times in a row: exited with code 1'
  const rollback = (state: 'rolling back' | 'rolled back') =>
    updating({ state, version: 6, undone: 5, reason }, { generation: 6, isConverged: true })
  const { code, err } = await restart(api, async () => {
    api.pods = [pod(1, { generation: 6 }), pod(2), pod(3)]
    api.workloads = [rollback('rolling back')]
    // All pods are ready again before the cluster reports the rollback as complete.
    const before = api.asked.length
    await until('seven more polls', 30_000, () => api.asked.length >= before + 14 || null)
    api.workloads = [rollback('rolled back')]
  })
  assert.is(code, 8)
  assert.match(err, /web is rolling back to the previous version: web\.1 has failed 3 times/)
  assert.match(err, /error: the update of web to version 5 failed; rolled back to the previous version\n/)
  assert.match(err, /why: web\.1 has failed 3 times in a row: exited with code 1\n +last output:\n +no such/)
  assert.match(err, /try: tutti diff web@5 · tutti history web\n/)
})

test('the command exits with 8 as soon as the cluster reports the update as failed', async ({ api }) => {
  api.workloads = [updating()]
  const { code, err } = await restart(api, () => {
    api.workloads = [updating({ state: 'failed', reason: 'web.1 is not ready' })]
  })
  assert.is(code, 8)
  assert.match(err, /version 5 failed; its pods are left unchanged\n {3}why: web\.1 is not ready/)
  assert.match(err, /try: tutti explain web · tutti rollback web\n/)
})

test('an earlier failed update does not fail the command', async ({ api }) => {
  const old = { state: 'rolled back', version: 5, undone: 4, reason: 'web.1 has failed' } as const
  api.workloads = [updating(old, { isConverged: true })]
  assert.is((await tutti(api.socket, ['scale', 'web=3'])).code, 0)
})

test('with a canary, the command returns when the update awaits promotion, and prints the next step', async ({
  api,
}) => {
  api.workloads = [updating()]
  const { code, err } = await restart(api, () => {
    api.workloads = [updating({ state: 'waiting', ready: 1 })]
  })
  assert.is(code, 0)
  assert.match(
    err,
    /web awaits promotion: 1 of 3 pods have the new version\n {2}continue: {2}tutti promote web\n/,
  )
})

test('workloads, status and top summarize the state of an update', async ({ api }) => {
  const reason = 'web.1 has failed'
  const cases: readonly (readonly [Partial<UpdateView>, RegExp])[] = [
    [
      { ready: 1, waitsFor: 'web.2 to be ready' },
      /◐ updating .* 1 of 3 updated, waiting for web\.2 to be rea/,
    ],
    [{ state: 'waiting', ready: 1 }, /○ waiting .* 1 of 3 updated, waiting for: tutti promote web\n/],
    [{ state: 'paused', ready: 1 }, /◐ paused .* 1 of 3 updated, then paused: tutti resume web\n/],
    [{ state: 'failed', reason }, /✗ failed .* the update failed: web\.1 has failed\n/],
    [
      { state: 'rolling back', undone: 4, reason },
      /◐ rolling back .* rolling back from version 4: web\.1 has/,
    ],
    [{ state: 'done' }, /◐ converging .* -\n/],
  ]
  for (const [update, expected] of cases) {
    api.workloads = [updating(update)]
    assert.match((await tutti(api.socket, ['workloads'])).out, expected)
  }
  api.workloads = [updating({ state: 'rolled back', undone: 4, reason }, { isConverged: true })]
  const text = 'rolled back from version 4: web.1 has failed'
  assert.ok((await tutti(api.socket, ['workloads'])).out.includes(text), 'workloads')
  assert.ok((await tutti(api.socket, ['status'])).out.includes(`updates   web: ${text}`), 'status')
  assert.ok((await tutti(api.socket, ['top'])).out.includes(`3/3    ${text}`), 'top')
})

test.run()
