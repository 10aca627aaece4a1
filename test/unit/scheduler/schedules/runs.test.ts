import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { DAY, HOUR, MINUTE, ScheduleWorld, template } from './template.ts'

const HOURLY = { cron: '0 * * * *' }

test('the overlap policy skips, allows or replaces a run that is due while another is running', () => {
  const runs = (overlap: 'allow' | 'skip' | 'replace'): string[] => {
    const world = new ScheduleWorld('2026-12-20T02:30:00Z')
    world.takesMs = 100 * MINUTE
    world.put(template({ ...HOURLY, overlap }))
    return world.pass(2 * HOUR).history()
  }
  assert.equal(runs('skip'), ['12-20 03:00 running', '12-20 04:00 skipped'])
  assert.equal(runs('allow'), ['12-20 03:00 running', '12-20 04:00 running'])
  assert.equal(runs('replace'), ['12-20 03:00 failed', '12-20 04:00 running'])
})

test('a skipped run produces an event', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.takesMs = 100 * MINUTE
  world.put(template(HOURLY)).pass(2 * HOUR)
  assert.equal(
    world.events.filter(({ verb }) => verb === 'skipped').map(({ subject, text }) => [subject, text]),
    [['workload/backup', 'a run: backup-1 was not over']],
  )
})

test('a replacing run starts only after the pods of the previous run have stopped', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.takesMs = DAY
  world.put(template({ ...HOURLY, overlap: 'replace' })).pass(HOUR)
  world.wait(HOUR)
  while (world.step()) assert.ok(world.live().length <= 1, 'at most one pod is live')
  assert.equal([...world.state.workloads.keys()], ['backup'], 'the old pod is still stopping')
  assert.is(world.events.findLast(({ verb }) => verb === 'removed')?.text, 'the next run replaces it')
  world.pass(0)
  assert.equal(
    world.live().map(pod => pod.workload),
    ['backup-2'],
  )
})

test('older runs are removed with their pods, and their results are retained', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.results = { 'backup-2': 'failed', 'backup-4': 'failed' }
  world.put(template({ ...HOURLY, keep: { succeeded: 2, failed: 1 } })).pass(6 * HOUR)
  assert.equal([...world.state.workloads.keys()], ['backup', 'backup-4', 'backup-5', 'backup-6'])
  assert.is(world.pods('backup-1').length, 0)
  const { succeeded, failed, recent } = world.state.workloads.get('backup')!.runs!
  assert.equal([succeeded, failed, recent.length], [4, 2, 6])
  assert.equal(
    world.events.filter(({ verb }) => verb === 'removed').map(({ subject, text }) => [subject, text]),
    ['backup-2', 'backup-1', 'backup-3'].map(name => [
      `workload/${name}`,
      'the run history limit was reached',
    ]),
  )
})

test('the history of results is bounded', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.put(template(HOURLY)).pass(4 * DAY)
  assert.is(world.runs().length, 50)
  assert.is(world.state.workloads.get('backup')!.runs!.succeeded, 96)
})

test('a run name that another workload uses is skipped', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.put(template(undefined, { name: 'backup-1' }))
  world.put(template(HOURLY)).pass(HOUR)
  assert.is(world.runs()[0]!.workload, 'backup-2')
})

test('a removed or stopped run does not block the next one', () => {
  for (const type of ['workload/Remove', 'workload/Stop'] as const) {
    const world = new ScheduleWorld('2026-12-20T02:30:00Z')
    world.takesMs = DAY
    world.put(template(HOURLY)).pass(HOUR)
    world.ok({ type, name: 'backup-1' }).pass(HOUR)
    assert.equal(world.history(), ['12-20 03:00 failed', '12-20 04:00 running'], type)
  }
})

test('removing a template removes its runs', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.put(template(HOURLY)).pass(3 * HOUR)
  world.ok({ type: 'workload/Remove', name: 'backup' }).pass(0)
  assert.is(world.state.workloads.size, 0)
})

test('a batch runs each time all its predecessors have succeeded again', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.results = { 'extract-2': 'failed' }
  world.put(template({ cron: '0 * * * *' }, { name: 'extract' }))
  world.put(template({ cron: '30 */2 * * *' }, { name: 'clean' }))
  world.put(template({ after: ['extract', 'clean'] }, { name: 'report' }))
  world.put(template({ after: ['report'] }, { name: 'mail' }))
  world.pass(4 * HOUR)
  // extract succeeds at 03:01, 05:01 and 06:01, clean at 04:31 and 06:31.
  const begun = (name: string): string[] =>
    world.runs(name).map(({ atMs }) => new Date(atMs).toISOString().slice(11, 16))
  assert.equal(begun('report'), ['04:31'])
  assert.equal(begun('mail'), ['04:32'])
  world.pass(HOUR)
  assert.equal(begun('report'), ['04:31', '06:31'])
})

test('an earlier success of an unscheduled predecessor triggers one run', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.put(template(undefined, { name: 'extract' })).pass(HOUR)
  world.put(template({ after: ['extract'] }, { name: 'report' })).pass(DAY)
  assert.is(world.runs('report').length, 1)
  world.ok({ type: 'workload/Restart', name: 'extract' }).pass(DAY)
  assert.is(world.runs('report').length, 2)
})

test('a cycle of predecessors is rejected, even an indirect one', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  const after = (name: string, other: string) => ({
    type: 'workload/Apply' as const,
    spec: template({ after: [other] }, { name }),
    checkIndex: null,
  })
  world.ok(after('b', 'a')).ok(after('c', 'b'))
  world.refused(after('a', 'c'), 'E_INVALID')
  const outcome = world.do(after('a', 'c'))
  assert.match(outcome.ok ? '' : outcome.refusal.message, /a waits for c waits for b waits for a/)
})

test('a run gets its parameters as environment variables, and requires those without a default', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  const facts = { name: 'report', parameters: { DATE: null, FORMAT: 'pdf' } }
  world.put(template(undefined, facts)).pass(HOUR)
  assert.is(world.runs('report').length, 0, 'no run starts automatically')
  world.refused({ type: 'workload/Run', name: 'report' }, 'E_INVALID')
  world.refused({ type: 'workload/Run', name: 'report', parameters: { DATE: '1', DAY: '2' } }, 'E_INVALID')
  world.ok({ type: 'workload/Run', name: 'report', parameters: { DATE: '2026-12-24' } })
  const [container] = world.state.workloads.get('report-1')!.spec.pod.containers
  assert.equal(container!.env, { DATE: '2026-12-24', FORMAT: 'pdf' })
  world.pass(HOUR)
  assert.is(world.runs('report')[0]!.state, 'succeeded')
})

test('a workload without a schedule and parameters has no runs', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.put(template())
  world.refused({ type: 'workload/Run', name: 'backup' }, 'E_INVALID')
  world.refused({ type: 'workload/Run', name: 'other' }, 'E_NOT_FOUND')
})

test.run()
