import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { DAY, HOUR, MINUTE, ScheduleWorld, template } from './template.ts'

test('a run starts at each scheduled time, as a batch that the template owns', () => {
  const world = new ScheduleWorld('2026-12-20T02:00:00Z')
  world.put(template({ cron: '0 3 * * *', overlap: 'allow' })).pass(3 * DAY)
  assert.equal(
    world.runs().map(({ workload, dueAtMs }) => [workload, new Date(dueAtMs!).toISOString()]),
    [
      ['backup-1', '2026-12-20T03:00:00.000Z'],
      ['backup-2', '2026-12-21T03:00:00.000Z'],
      ['backup-3', '2026-12-22T03:00:00.000Z'],
    ],
  )
  const run = world.state.workloads.get('backup-3')!
  assert.is(run.owner, 'workload/backup')
  assert.is(run.spec.schedule, undefined)
  assert.is(world.pods('backup').length, 0, 'the template has no pods')
  assert.is(world.pods('backup-3').length, 1)
  assert.is(world.pods('backup-3')[0]!.createdAtMs, Date.parse('2026-12-22T03:00:00Z'))
})

test('after several times pass without a leader, only the latest runs and the others are missed', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.put(template({ cron: '*/15 * * * *' }))
  world.wait(HOUR)
  world.pass(0)
  assert.equal(world.history(), ['12-20 03:30 missed 3', '12-20 03:30 running'])
  assert.is(world.state.workloads.get('backup')!.runs!.missed, 3)
})

test('a run that cannot start within startWithinMs is missed', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.put(template({ cron: '0 3 * * *', startWithinMs: 10 * MINUTE }))
  world.wait(HOUR)
  world.pass(0)
  assert.equal(world.history(), ['12-20 03:00 missed'])
  world.wait(DAY - 25 * MINUTE)
  world.pass(0)
  assert.equal(world.history(), ['12-20 03:00 missed', '12-21 03:00 running'])
})

test('catching up after a month without a leader is fast', () => {
  const world = new ScheduleWorld('2026-11-20T02:30:00Z')
  world.put(template({ cron: '* * * * *' }))
  world.wait(30 * DAY)
  const before = process.cpuUsage()
  world.pass(0)
  assert.ok(process.cpuUsage(before).user < 2_000_000, 'the search does not visit all 43,200 times')
  assert.equal(world.history(), ['12-20 02:30 missed 100', '12-20 02:30 running'])
})

test('two plans for the same scheduled time start one run', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.put(template({ cron: '0 3 * * *' }))
  world.wait(HOUR)
  const plan = world.nextPlan()!
  world.ok({ type: 'plan/Apply', plan })
  world.refused({ type: 'plan/Apply', plan }, 'E_STALE_PLAN')
  assert.is(world.runs().length, 1)
})

test('a changed or resumed schedule does not catch up on earlier times', () => {
  const world = new ScheduleWorld('2026-12-20T03:30:00Z')
  world.put(template({ cron: '0 3 * * *' }))
  world.wait(DAY)
  world.put(template({ cron: '30 2 * * *' })).pass(0)
  assert.equal(world.history(), [], 'changed')
  world.ok({ type: 'workload/Stop', name: 'backup' }).pass(2 * DAY)
  world.ok({ type: 'workload/Restart', name: 'backup' }).pass(0)
  assert.equal(world.history(), [], 'stopped and started')
  world.pass(DAY)
  assert.equal(world.history().length, 1)
})

test('a change outside the schedule does not drop an overdue run', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.put(template({ cron: '0 3 * * *' }))
  world.wait(HOUR)
  world.put(template({ cron: '0 3 * * *' }, { labels: { team: 'db' } })).pass(0)
  assert.equal(world.history(), ['12-20 03:00 running'])
})

test('a leader whose clock is ahead by less than a period repeats no run', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.put(template({ cron: '0 3 * * *', overlap: 'allow' }))
  world.wait(HOUR)
  world.pass(0)
  world.wait(-HOUR)
  world.pass(2 * HOUR)
  assert.is(world.runs().length, 1)
  world.pass(DAY)
  assert.is(world.runs().length, 2)
})

test('a clock that was a year ahead does not delay later runs', () => {
  const world = new ScheduleWorld('2026-12-20T02:30:00Z')
  world.put(template({ cron: '0 3 * * *', overlap: 'allow' }))
  world.wait(365 * DAY)
  world.pass(0)
  assert.is(world.runs().filter(({ state }) => state === 'running').length, 1)
  world.wait(-365 * DAY)
  world.pass(2 * DAY)
  assert.equal(world.history().slice(-2), ['12-20 03:00 succeeded', '12-21 03:00 succeeded'])
})

test.run()
