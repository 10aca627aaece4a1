/** Versions and updates on the command line, against a fake node. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { HistoryView } from '../../../node/dialects/native/schema/updates.ts'
import { FakeApi } from '../../harness/api/fake-api.ts'
import { workload } from '../../harness/fake-cluster.ts'
import { tutti } from '../../harness/fake-terminal.ts'

const test = suite<{ api: FakeApi }>('updates')

test.before.each(async context => {
  context.api = await FakeApi.start()
})
test.after.each(async context => {
  await context.api.stop()
})

const version = (number: number, more: Partial<HistoryView> = {}): HistoryView => ({
  workload: 'web',
  version: number,
  state: 'replaced',
  reason: null,
  since: '2026-12-24T18:05:00.000Z',
  until: null,
  changes: [`image nginx:${number}`],
  by: null,
  spec: workload('web', 3).spec,
  ...more,
})

test('history lists versions, with reasons and authors only where there are any', async ({ api }) => {
  api.history = [version(2, { state: 'running' }), version(1, { changes: null })]
  const plain = (await tutti(api.socket, ['history', 'web'])).out.trimEnd().split('\n')
  assert.match(plain[0] ?? '', /^VERSION +STATE +SINCE +CHANGED$/)
  assert.match(plain[1] ?? '', /^2 +● running +2026-12-2\d \d\d:05 +image nginx:2$/)
  assert.match(plain[2] ?? '', /^1 +○ replaced .* created$/)
  api.history = [version(2, { state: 'rolled back', reason: 'web.1 failed', by: 'ci' })]
  const { out } = await tutti(api.socket, ['history', 'web'])
  assert.match(out, /BY +CHANGED +REASON\n2 +✗ rolled back .* ci +image nginx:2 +web\.1 failed\n/)
  assert.is((await tutti(api.socket, ['history', 'web', '-q'])).out, 'web@2\n')
})

const withImage = (image: string, env = {}): HistoryView['spec'] => {
  const { spec } = workload('web', 3)
  const [container] = spec.pod.containers
  return { ...spec, pod: { labels: {}, containers: [{ ...container!, image, env }] } }
}

test('diff compares versions, hides the values of variables, and exits with 1 on a difference', async ({
  api,
}) => {
  api.history = [
    version(5, { spec: withImage('nginx:5', { PASSWORD: 'new' }) }),
    version(4, { spec: withImage('nginx:4', { PASSWORD: 'old' }) }),
    version(3, { spec: withImage('nginx:5', { PASSWORD: 'new' }) }),
  ]
  const image = 'pod.containers[0].image: nginx:4 → nginx:5'
  const last = await tutti(api.socket, ['diff', 'web'])
  assert.is(last.out, `web@4 → web@5\n  ${image}\n  pod.containers[0].env.PASSWORD: changed\n`)
  assert.is(last.code, 1)
  assert.is((await tutti(api.socket, ['diff', 'web@4'])).out, last.out)
  assert.is((await tutti(api.socket, ['diff', 'web@4', 'web@5'])).out, last.out)
  const same = await tutti(api.socket, ['diff', 'web@3', 'web@5'])
  assert.equal([same.code, same.out], [0, ''])
  const unknown = await tutti(api.socket, ['diff', 'web@1', 'web@5'])
  assert.is(unknown.code, 3)
  assert.match(unknown.err, /web has no version 1\n.*the known versions are 5, 4, 3/)
  assert.is((await tutti(api.socket, ['diff', 'a', 'b', 'c'])).code, 2)
})

test('rollback accepts NAME VERSION and NAME@VERSION', async ({ api }) => {
  api.workloads.push(workload('hello@1', 1))
  for (const words of [['web', '3'], ['web@3'], ['hello@1']])
    await tutti(api.socket, ['rollback', ...words, '--detach'])
  assert.equal(
    api.writes.map(({ path, body }) => [decodeURIComponent(path), body]),
    [
      ['workloads/web/rollback', { version: 3 }],
      ['workloads/web/rollback', { version: 3 }],
      ['workloads/hello@1/rollback', {}],
    ],
  )
})

test('updates are paused, resumed, aborted and promoted', async ({ api }) => {
  for (const verb of ['pause', 'resume', 'abort', 'promote']) {
    const { code } = await tutti(api.socket, verb === 'pause' ? [verb, 'web'] : [verb, 'web', '-d'])
    assert.is(code, 0, verb)
  }
  assert.equal(
    api.writes.map(({ path, body }) => [path, body]),
    ['pause', 'resume', 'abort', 'promote'].map(action => ['workloads/web/rollout', { action }]),
  )
})

test.run()
