/** Schedules whose times are relative to their start or to the previous run. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Schedule } from '../../../../scheduler/index.ts'
import { DAY, HOUR, MINUTE, ScheduleWorld, template } from './template.ts'

/** Starts a schedule and advances the clock by `ms`. Each run takes a minute. */
const started = (schedule: Schedule, ms: number): ScheduleWorld =>
  new ScheduleWorld('2026-12-20T02:00:00Z').put(template(schedule)).pass(ms)

const timesOf = (world: ScheduleWorld): readonly string[] =>
  world.history().map(text => text.replace('12-20 ', '').replace(' succeeded', ''))

test('an initial delay alone triggers one run', () => {
  assert.equal(timesOf(started({ initialDelayMs: 5 * MINUTE }, 4 * MINUTE)), [])
  assert.equal(timesOf(started({ initialDelayMs: 5 * MINUTE }, DAY)), ['02:05'])
  assert.equal(timesOf(started({ initialDelayMs: 0 }, DAY)), ['02:00'])
})

test('an interval counts from the start of the previous run, and the first run follows the initial delay', () => {
  const schedule = { initialDelayMs: 5 * MINUTE, intervalMs: 20 * MINUTE }
  assert.equal(timesOf(started(schedule, HOUR)), ['02:05', '02:25', '02:45'])
  const long = { initialDelayMs: 30 * MINUTE, intervalMs: 10 * MINUTE }
  assert.equal(timesOf(started(long, HOUR)), ['02:30', '02:40', '02:50', '03:00 running'])
})

test('a delay counts from the end of the previous run, or from the start of the schedule', () => {
  assert.equal(timesOf(started({ delayMs: 10 * MINUTE }, 35 * MINUTE)), ['02:10', '02:21', '02:32'])
  const both = { initialDelayMs: 0, delayMs: 10 * MINUTE }
  assert.equal(timesOf(started(both, 30 * MINUTE)), ['02:00', '02:11', '02:22'])
})

test('both the cron expression and the interval can trigger the next run', () => {
  const schedule = { cron: '30 2,4 * * *', intervalMs: 50 * MINUTE }
  assert.equal(timesOf(started(schedule, 3 * HOUR)), ['02:30', '03:20', '04:10', '04:30'])
})

test('an interval that elapses during a run skips one run, and counts from the skipped time', () => {
  const world = new ScheduleWorld('2026-12-20T02:00:00Z')
  world.takesMs = 15 * MINUTE
  world.put(template({ initialDelayMs: 0, intervalMs: 10 * MINUTE })).pass(45 * MINUTE)
  assert.equal(timesOf(world), ['02:00', '02:10 skipped', '02:20', '02:30 skipped', '02:40 running'])
})

test('a manual run shifts the next one', () => {
  const world = started({ initialDelayMs: 0, intervalMs: 30 * MINUTE }, 20 * MINUTE)
  world.ok({ type: 'workload/Run', name: 'backup' }).pass(35 * MINUTE)
  assert.equal(timesOf(world), ['02:00', '02:20', '02:50'])
})

test('after a period without a leader, one run starts at once and none counts as missed', () => {
  const world = started({ initialDelayMs: 0, intervalMs: 10 * MINUTE, startWithinMs: MINUTE }, 5 * MINUTE)
  world.wait(5 * HOUR)
  world.pass(15 * MINUTE)
  assert.equal(timesOf(world), ['02:00', '07:05', '07:15'])
})

test('an image change keeps the times, and a resumed schedule counts from its restart', () => {
  const schedule = { initialDelayMs: 10 * MINUTE, delayMs: HOUR }
  const world = started(schedule, 5 * MINUTE)
  const [container] = template().pod.containers
  const pod = { ...template().pod, containers: [{ ...container!, image: 'backup:2' }] }
  world.put(template(schedule, { pod })).pass(10 * MINUTE)
  assert.equal(timesOf(world), ['02:10'])
  world.ok({ type: 'workload/Stop', name: 'backup' }).pass(3 * HOUR)
  assert.equal(timesOf(world), ['02:10'], 'stopped')
  world.ok({ type: 'workload/Restart', name: 'backup' }).pass(15 * MINUTE)
  assert.equal(timesOf(world), ['02:10', '05:25'])
})

test('a leader whose clock was ahead does not delay later runs', () => {
  for (const schedule of [{ initialDelayMs: 0, intervalMs: 10 * MINUTE }, { delayMs: 10 * MINUTE }]) {
    const world = started(schedule, 5 * MINUTE)
    world.nowMs += 10 * DAY
    world.pass(15 * MINUTE)
    world.nowMs -= 10 * DAY
    const count = world.runs().length
    world.pass(HOUR)
    assert.ok(world.runs().length >= count + 4, `runs continue: ${world.history().join(', ')}`)
  }
})

test.run()
