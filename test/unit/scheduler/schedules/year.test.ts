/**
 * Schedules over a whole year with both daylight saving changes, in three time zones. One zone shifts by half an hour.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { nextTime } from '../../../../node/schedules/calendar.ts'
import type { ScheduleTime } from '../../../../scheduler/index.ts'
import { DAY, HOUR, ScheduleWorld, template } from './template.ts'

const YEAR = { from: Date.parse('2026-01-01T00:00:00Z'), to: Date.parse('2027-01-01T00:00:00Z') }

const timesOf = (time: ScheduleTime, timeZone: string, { from, to } = YEAR): readonly number[] => {
  const schedule = { ...time, timeZone }
  const times: number[] = []
  for (let at = nextTime(schedule, from - 1); at !== null && at < to; at = nextTime(schedule, at))
    times.push(at)
  return times
}

const dayIn = (timeZone: string, atMs: number): string =>
  new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle: 'short' }).format(atMs)

/**
 * A time zone, a cron time that daylight saving skips or repeats, and when a skipped time runs instead (null if
 * repeated).
 */
const ZONES = [
  ['Europe/Berlin', '30 2 * * *', '2026-03-29 03:00'],
  ['America/New_York', '30 2 * * *', '2026-03-08 03:00'],
  ['America/New_York', '30 1 * * *', null],
  ['Australia/Lord_Howe', '15 2 * * *', '2026-10-04 02:30'],
  ['Australia/Lord_Howe', '45 1 * * *', null],
] as const

for (const [timeZone, cron, replaced] of ZONES) {
  test(`${cron} runs once on each day of a year in ${timeZone}`, () => {
    const days = timesOf({ cron }, timeZone).map(at => dayIn(timeZone, at))
    const [minute = '', hour = ''] = cron.split(' ')
    const expectedTime = `${hour.padStart(2, '0')}:${minute}`
    assert.is(new Set(days.map(day => day.slice(0, 10))).size, 365)
    assert.is(days.length, 365)
    assert.equal(
      days.filter(day => !day.endsWith(expectedTime)),
      replaced === null ? [] : [replaced],
    )
  })

  test(`a daily interval matches ${cron} in ${timeZone}`, () => {
    const [minute = '', hour = ''] = cron.split(' ')
    const interval = `R/2025-12-31T${hour.padStart(2, '0')}:${minute}/P1D`
    assert.equal(timesOf({ interval }, timeZone), timesOf({ cron }, timeZone))
  })
}

const CHANGES = [
  ['Europe/Berlin', '2026-03-29'],
  ['Europe/Berlin', '2026-10-25'],
  ['America/New_York', '2026-03-08'],
  ['America/New_York', '2026-11-01'],
] as const

for (const [timeZone, day] of CHANGES)
  test(`an hourly schedule runs in each real hour around ${day} in ${timeZone}`, () => {
    const range = { from: Date.parse(day) - DAY, to: Date.parse(day) + DAY }
    assert.is(timesOf({ cron: '0 * * * *' }, timeZone, range).length, 48)
    assert.is(timesOf({ interval: 'PT1H' }, timeZone, range).length, 48)
  })

test('a monthly interval from the 31st uses the last day of shorter months, and returns to the 31st', () => {
  const days = timesOf({ interval: 'R/2026-01-31T12:00/P1M' }, 'UTC').map(at => dayIn('UTC', at).slice(5, 10))
  assert.equal(days.slice(0, 5), ['01-31', '02-28', '03-31', '04-30', '05-31'])
})

/** Returns the history of a nightly schedule that `disturb` interrupts just before the change to summer time. */
const nights = (
  facts: { readonly startWithinMs?: number },
  disturb: (world: ScheduleWorld) => void,
): string[] => {
  const world = new ScheduleWorld('2026-03-27T12:00:00Z')
  world.put(template({ cron: '30 2 * * *', timeZone: 'Europe/Berlin', ...facts }))
  world.pass(DAY + 12.5 * HOUR)
  disturb(world)
  world.pass(2 * DAY)
  return world.history()
}

test('an hour without quorum over the change to summer time delays the run', () => {
  assert.equal(
    nights({}, world => world.wait(HOUR)),
    ['03-28 01:30 succeeded', '03-29 01:00 succeeded', '03-30 00:30 succeeded', '03-31 00:30 succeeded'],
  )
})

test('with startWithinMs, the run in an hour without quorum is missed', () => {
  const history = nights({ startWithinMs: HOUR / 4 }, world => world.wait(HOUR))
  assert.equal(history.slice(0, 3), ['03-28 01:30 succeeded', '03-29 01:00 missed', '03-30 00:30 succeeded'])
})

test('a new leader with a clock that is some seconds behind does not repeat the run', () => {
  const history = nights({}, world => {
    world.pass(HOUR / 2)
    world.wait(-20_000)
  })
  assert.is(history.filter(run => run.startsWith('03-29')).length, 1)
})

test.run()
