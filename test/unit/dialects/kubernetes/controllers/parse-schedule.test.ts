/** CronJob schedules have the semantics of robfig/cron v3. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseSchedule } from '../../../../../node/dialects/kubernetes/kinds/controllers/cronjobs/parse-schedule.ts'
import { loadCalendar, nextTime, validateTime } from '../../../../../node/schedules/calendar.ts'

/** A Monday. */
const START_MS = Date.UTC(2026, 5, 1)
await loadCalendar([{ cron: '' }, { interval: '' }])

const timesOf = (text: string, count = 3): readonly string[] => {
  const read = parseSchedule(text)
  if (read === null) throw new Error(`${text} is no schedule`)
  const times: string[] = []
  for (let atMs: number | null = START_MS; times.length < count; ) {
    atMs = nextTime({ ...read }, atMs)
    if (atMs === null) break
    times.push(new Date(atMs).toISOString().slice(5, 16).replace('T', ' '))
  }
  return times
}

const TIMES: readonly (readonly [text: string, ...times: readonly string[]])[] = [
  ['0/5 * * * *', '06-01 00:05', '06-01 00:10', '06-01 00:15'],
  ['50/5 * * * *', '06-01 00:50', '06-01 00:55', '06-01 01:50'],
  ['10-20/5 3 * * *', '06-01 03:10', '06-01 03:15', '06-01 03:20'],
  ['7/100 * * * *', '06-01 00:07', '06-01 01:07', '06-01 02:07'],
  ['0 12 ? * ?', '06-01 12:00', '06-02 12:00', '06-03 12:00'],
  ['0 0 * * Mon-fri/2', '06-03 00:00', '06-05 00:00', '06-08 00:00'],
  ['0 0 1 JAN,jul *', '07-01 00:00', '01-01 00:00', '07-01 00:00'],
  ['+5,,6 01 * * *', '06-01 01:05', '06-01 01:06', '06-02 01:05'],
  // Either the day of the month or the day of the week must match, unless one of them is a wildcard.
  ['0 0 13 * 5', '06-05 00:00', '06-12 00:00', '06-13 00:00'],
  ['0 0 */10 * 5', '06-05 00:00', '06-11 00:00', '06-12 00:00'],
  ['0 0 1-31 * 5', '06-02 00:00', '06-03 00:00', '06-04 00:00'],
  ['0 0 */1 * 5', '06-05 00:00', '06-12 00:00', '06-19 00:00'],
  ['0 0 *,3 * 5', '06-05 00:00', '06-12 00:00', '06-19 00:00'],
  ['0 0 31 2 1', '02-01 00:00', '02-08 00:00', '02-15 00:00'],
  ['0 0 29 2 *', '02-29 00:00', '02-29 00:00', '02-29 00:00'],
  ['@hourly', '06-01 01:00', '06-01 02:00', '06-01 03:00'],
  ['@every 1.5h', '06-01 01:30', '06-01 03:00', '06-01 04:30'],
  ['@every 1h0m100ms', '06-01 01:00', '06-01 02:00', '06-01 03:00'],
  // Extensions from workload files, which kube-apiserver lacks.
  ['0 0 L * *', '06-30 00:00', '07-31 00:00', '08-31 00:00'],
  ['0 0 * * MON#L', '06-29 00:00', '07-27 00:00', '08-31 00:00'],
  ['0 0 1-7 * +MON', '07-06 00:00', '08-03 00:00', '09-07 00:00'],
  ['0 30 3 * * *', '06-01 03:30', '06-02 03:30', '06-03 03:30'],
  ['30 3 * * *; 0 4 * * MON', '06-01 03:30', '06-01 04:00', '06-02 03:30'],
  // Schedules that never fire.
  ['59 23 31 2 *'],
  ['0 0 31 4,6,9,11 *'],
  ['0 0 30-31 2 ?'],
  [', * * * *'],
]

for (const [text, ...times] of TIMES)
  test(`${text} fires at: ${times.join(', ') || 'never'}`, async () => {
    assert.equal(timesOf(text), times)
    const read = parseSchedule(text)
    assert.is(read && (await validateTime(read)), null, 'the schedule is valid')
  })

for (const text of [
  ...[
    '* * * *',
    '0 0 * * 7',
    '0 0 0 * *',
    '9-5 * * * *',
    '*/0 * * * *',
    '1/2/3 * * * *',
    '1-2-3 * * * *',
    '0 0 1,15 * mo',
  ],
  ...['TZ=UTC 0 0 * * *', '@reboot', '@every 5', '@every 5x', '@every soon', '@every '],
])
  test(`${text} is rejected, as by kube-apiserver`, () => assert.is(parseSchedule(text), null))

test.run()
