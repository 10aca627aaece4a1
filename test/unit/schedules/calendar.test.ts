import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { loadCalendar, nextTime, planningTimes, validateTime } from '../../../node/schedules/calendar.ts'

test('an invalid cron expression or interval is rejected with the reason', async () => {
  const wrong: readonly (readonly [string, RegExp])[] = [
    ['0 25 * * *', /"25" as its hour; hours go from 0 to 23/],
    ['60 3 * * *', /minutes go from 0 to 59/],
    ['0 3 * * FOO', /days of the week go from 0 to 7/],
    ['0 3 * *', /has 4 fields instead of 5/],
    ['', /has 0 fields/],
    ['0 0 31 2 *', /never fires/],
    ['0 3 * * *; 0 25 * * *', /"25" as its hour/],
    ['0 3 * * *;', /has 0 fields/],
    ['60 0 3 * * *', /"60" as its second; seconds go from 0 to 59/],
    ['0 0 3 * * * 20x', /"20x" as its year/],
    ['0 0 3 * * * 2027 1', /has 8 fields/],
    ['0 3 L-28 * *', /"L-28" as its day/],
    ['0 3 L-2 * MON', /requires a plus.*\+MON/],
  ]
  for (const [cron, why] of wrong) assert.match((await validateTime({ cron })) ?? 'right', why, cron)
  const intervals: readonly (readonly [string, RegExp])[] = [
    ['P1X', /"P1X" as its duration/],
    ['R/2026-13-01/P1D', /"2026-13-01" as its start/],
    ['R5/P1D', /needs a start/],
    ['R0/2026-12-24/P1D', /has no run/],
    ['PT0S', /shorter than a second/],
  ]
  for (const [interval, why] of intervals)
    assert.match((await validateTime({ interval })) ?? 'right', why, interval)
})

test('common cron expressions and intervals are accepted', async () => {
  for (const cron of ['@daily', '*/15 8-18 * * MON-FRI', '0 0 L * *', '0 0 29 2 *'])
    assert.is(await validateTime({ cron }), null, cron)
  for (const interval of [
    'PT15M',
    'P1W',
    'R/2026-12-24/P1M',
    'R5/2026-12-24T18:00:00+01:00/P1DT12H',
    '2026-12-24/P1D',
  ])
    assert.is(await validateTime({ interval }), null, interval)
})

const FIRST_MS = Date.parse('2028-01-31T12:00Z')
const TIMES = [
  ['20 30 7 * * *', '2028-02-01 07:30:20', '2028-02-02 07:30:20'],
  ['0 30 7 1 3 * 2029-2030', '2029-03-01 07:30:00', '2030-03-01 07:30:00'],
  ['30 7 L-1 * *', '2028-02-28 07:30:00', '2028-03-30 07:30:00'],
  ['30 7 1,L-27 2 *', '2028-02-01 07:30:00', '2028-02-02 07:30:00'],
  ['30 7 L-2 * +SAT-SUN', '2028-02-27 07:30:00', '2028-07-29 07:30:00'],
  [
    '0 0 1 * *; 0 12 * * TUE; 0 12 1 2 *',
    '2028-02-01 00:00:00',
    '2028-02-01 12:00:00',
    '2028-02-08 12:00:00',
  ],
] as const

test('cron supports seconds, years, offsets from the end of the month, and multiple expressions', async () => {
  await loadCalendar([{ cron: '' }])
  for (const [cron, ...times] of TIMES) {
    assert.is(await validateTime({ cron }), null, cron)
    let atMs = FIRST_MS
    const found = times.map(() => {
      atMs = nextTime({ cron }, atMs) ?? Number.NaN
      return new Date(atMs).toISOString().slice(0, 19).replace('T', ' ')
    })
    assert.equal(found, times, cron)
  }
})

test('a new leader evaluates only a few schedules per plan', async () => {
  await loadCalendar([{ cron: '0 3 * * *' }])
  const schedules = Array.from({ length: 25 }, () => ({ cron: '0 3 * * *' }))
  let known = 0
  let plans = 0
  for (let isComplete = false; !isComplete; plans++) {
    const times = planningTimes()
    known = schedules.filter(schedule => times.nextTime(schedule, 0) !== null).length
    isComplete = times.isComplete()
  }
  assert.equal([known, plans], [25, 3])
})

test('an unknown time zone yields no next run', async () => {
  await loadCalendar([{ cron: '0 3 * * *' }])
  assert.is(planningTimes().nextTime({ cron: '0 3 * * *', timeZone: 'Mars/Base' }, 0), null)
})

test.run()
