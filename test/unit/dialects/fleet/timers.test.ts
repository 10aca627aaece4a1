/** Timers as systemd's manual describes them, with our own examples. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { parseUnit, translateUnits, type Unit } from '../../../../node/dialects/fleet/units/files.ts'
import { parseUnitName } from '../../../../node/dialects/fleet/units/syntax/names.ts'
import { readCalendar, writeCalendar } from '../../../../node/dialects/fleet/units/triggers/calendar.ts'
import { writeTimer } from '../../../../node/dialects/fleet/units/triggers/timers.ts'
import { nextTime, validate } from '../../../../node/schedules/cron.ts'

const triggered = (...units: Parameters<typeof translateUnits>) => translateUnits(...units).spec

/** Returns the error's message and hint. */
const refusalOf = (read: () => unknown): string => {
  try {
    read()
  } catch (thrown) {
    if (thrown instanceof Failure) return `${thrown.message}; ${thrown.hint ?? ''}`
    throw thrown
  }
  return 'none'
}

/** The first three times after noon on 1 January 2026, as `systemd-analyze calendar` prints them. */
const CALENDAR = [
  ['Tue, 7:05', '2026-01-06 07:05', '2026-01-13 07:05', '2026-01-20 07:05'],
  ['tuesday,Sat..Sun 6:00', '2026-01-03 06:00', '2026-01-04 06:00', '2026-01-06 06:00'],
  ['Fri *-*-13 9:30', '2026-02-13 09:30', '2026-03-13 09:30', '2026-11-13 09:30'],
  ['Tue,Wed *-*-8..14', '2026-01-13 00:00', '2026-01-14 00:00', '2026-02-10 00:00'],
  ['*-*~1 23:00', '2026-01-31 23:00', '2026-02-28 23:00', '2026-03-31 23:00'],
  ['Fri *-3,6~07/1 18:00', '2026-03-27 18:00', '2026-06-26 18:00', '2027-03-26 18:00'],
  ['Thu..Fri *-*~1..7', '2026-01-29 00:00', '2026-01-30 00:00', '2026-02-26 00:00'],
  ['semi-annually', '2026-07-01 00:00', '2027-01-01 00:00', '2027-07-01 00:00'],
  ['*-2/5-3 4..6/2:10', '2026-02-03 04:10', '2026-02-03 06:10', '2026-07-03 04:10'],
  ['*:*:10/25', '2026-01-01 12:00:10', '2026-01-01 12:00:35', '2026-01-01 12:01:10'],
  ['Thu 7:30:45', '2026-01-08 07:30:45', '2026-01-15 07:30:45', '2026-01-22 07:30:45'],
  ['27..29/2-*-5 6:00', '2027-01-05 06:00', '2027-02-05 06:00', '2027-03-05 06:00'],
  ['2028-2~2', '2028-02-28 00:00'],
  ['*-2~4 9:00', '2026-02-25 09:00', '2027-02-25 09:00', '2028-02-26 09:00'],
  ['*-*~5/2', '2026-01-27 00:00', '2026-01-29 00:00', '2026-01-31 00:00'],
  ['*-4~2..8/3 1:00', '2026-04-23 01:00', '2026-04-26 01:00', '2026-04-29 01:00'],
  ['Wed..Sun *-*~3', '2026-01-29 00:00', '2026-02-26 00:00', '2026-03-29 00:00'],
  ['@1801008000', '2027-01-27 00:00'],
] as const

for (const [text, ...times] of CALENDAR)
  test(`OnCalendar=${text} fires at the same times as in systemd`, () => {
    const { cron } = readCalendar(text)
    assert.is(validate(cron), null)
    let atMs = Date.parse('2026-01-01T12:00Z')
    const found = times.map(() => {
      atMs = nextTime(cron, 'UTC', atMs)!
      return new Date(atMs).toISOString().slice(0, 19).replace('T', ' ').replace(/:00$/, '')
    })
    assert.equal(found, times)
    if (times.length < 3) assert.is(nextTime(cron, 'UTC', atMs), null, 'there are no more times')
    assert.equal(writeCalendar({ cron })!.map(readCalendar), [{ cron }])
  })

test('a calendar expression may end with a time zone', () => {
  assert.equal(readCalendar('6:00 utc'), { cron: '0 6 * * *', timeZone: 'UTC' })
  assert.equal(readCalendar('yearly Asia/Tokyo'), { cron: '0 0 1 1 *', timeZone: 'Asia/Tokyo' })
})

const INVALID_CALENDARS = [
  ['227-04-01 6:00', /has the year 227.*from 1970 to 2199/],
  ['6:00:60', /has the second 60/],
  ['6:00:20.5', /has a part of a second.*whole seconds/],
  ['*-*~29', /has the day 29.*from 1 to 28/],
  ['Sat..Tue 6:00', /days Sat\.\.Tue.*from Monday to Sunday/],
  ['Tuesdays 6:00', /has the day Tuesdays/],
  ['24:00', /has the hour 24.*from 0 to 23/],
  ['*:0/75', /has the minute 0\/75/],
  ['*-0-1', /has the month 0/],
  ['*-*-32', /has the day 32/],
  ['*-*-9..3', /has the day 9\.\.3/],
  ['0 6 * * *', /cannot be read/],
  ['6', /cannot be read/],
  ['', /cannot be read/],
] as const

for (const [text, expected] of INVALID_CALENDARS)
  test(`OnCalendar=${text} is rejected with the reason and a hint`, () => {
    const refusal = refusalOf(() => readCalendar(text))
    assert.ok(refusal.startsWith(`OnCalendar=${text} `), refusal)
    assert.match(refusal, expected)
  })

test('a cron schedule from another API is written as OnCalendar only if systemd can express it', () => {
  const written = (cron: string) => writeCalendar({ cron })
  assert.equal(written('0 6 * * 1-5'), ['Mon..Fri *-*-* 6:0:00'])
  assert.equal(written('*/5 0-12/4 * * *'), ['*-*-* 0..12/4:0/5:00'])
  assert.equal(written('0 6 * * SUN-TUE'), ['Sun,Mon,Tue *-*-* 6:0:00'])
  assert.equal(written('5 0 6 * * *; 0 7 L-2 * *'), ['*-*-* 6:0:5', '*-*~3 7:0:00'])
  // Cron matches either the day of the month or the day of the week, but systemd requires both.
  assert.is(written('0 6 1 * MON'), null)
  assert.is(written('0 6 * JAN *'), null)
})

const unit = (name: string, text: string): Unit => parseUnit(parseUnitName(name), text)
const SERVICE = '[Service]\nExecStart=/usr/bin/sweep'
/** Translates the service `sweep` with timers or sockets that have these lines. */
const withTrigger = (type: 'timer' | 'socket', ...texts: readonly string[]) =>
  triggered(
    unit('sweep.service', SERVICE),
    texts.map((text, at) =>
      unit(`sweep-${at}.${type}`, `[${type === 'timer' ? 'Timer' : 'Socket'}]\n${text}`),
    ),
  )
const scheduleOf = (...texts: readonly string[]) => withTrigger('timer', ...texts).schedule
const LATE = { startWithinMs: 60_000 }

test('OnCalendar lines that differ in one field merge into one cron expression', () => {
  assert.equal(scheduleOf('OnCalendar=6:00\nOnCalendar=18:00'), { cron: '0 6,18 * * *', ...LATE })
  assert.equal(scheduleOf('OnCalendar=Mon..Thu 6:00\nOnCalendar=Sat 6:00'), {
    cron: '0 6 * * MON-THU,SAT',
    ...LATE,
  })
  assert.equal(scheduleOf('OnCalendar=Tue *-*-1..7\nOnCalendar=Wed *-*-1..7'), {
    cron: '0 0 1-7 * +TUE,WED',
    ...LATE,
  })
  // The second timer of the same service.
  assert.equal(scheduleOf('OnCalendar=6:00', 'OnCalendar=7:00'), { cron: '0 6,7 * * *', ...LATE })
})

test('OnCalendar lines that cannot merge become several expressions of one schedule', () => {
  assert.equal(scheduleOf('OnCalendar=6:00\nOnCalendar=Sat 7:30\nOnCalendar=Sat 8:30'), {
    cron: '0 6 * * *; 30 7,8 * * SAT',
    ...LATE,
  })
  assert.match(
    refusalOf(() => scheduleOf('OnCalendar=6:00\nOnCalendar=7:30 Asia/Tokyo')),
    /OnCalendar.*several time zones.*a timer and a service for each/,
  )
})

const SPANS = [
  ['90', 90],
  ['2 hours 5minutes', 7_500],
  ['1M', 2_629_800],
  ['1month', 2_629_800],
  ['1y', 31_557_600],
  ['10s600ms', 11],
] as const

for (const [text, seconds] of SPANS)
  test(`OnUnitActiveSec=${text} is ${seconds} seconds`, () => {
    assert.equal(scheduleOf(`OnUnitActiveSec=${text}`), {
      interval: `PT${seconds}S`,
      ...LATE,
    })
  })

const DELAYS = [
  ['OnBootSec=3min', { initialDelayMs: 180_000 }],
  ['OnActiveSec=0', { initialDelayMs: 0 }],
  ['OnStartupSec=20', { initialDelayMs: 20_000 }],
  ['OnBootSec=3min\nOnUnitActiveSec=1h', { initialDelayMs: 180_000, intervalMs: 3_600_000 }],
  ['OnUnitInactiveSec=4min', { delayMs: 240_000 }],
  ['OnActiveSec=1s\nOnUnitInactiveSec=4min', { initialDelayMs: 1_000, delayMs: 240_000 }],
  ['OnCalendar=6:00\nOnUnitActiveSec=1h', { cron: '0 6 * * *', intervalMs: 3_600_000, ...LATE }],
  ['OnCalendar=6:00\nOnBootSec=5\nPersistent=yes', { cron: '0 6 * * *', initialDelayMs: 5_000 }],
  // A timer fires whenever any interval elapses, so the longer one never does.
  ['OnUnitActiveSec=1h\nOnUnitActiveSec=3h', { interval: 'PT3600S', ...LATE }],
] as const

for (const [text, schedule] of DELAYS)
  test(`a timer with ${text.replaceAll('\n', ' and ')} is relative to its start or to the previous run`, () => {
    assert.equal(scheduleOf(text), schedule)
    const written = writeTimer(schedule) as Readonly<Record<string, readonly string[]>>
    const lines = Object.entries(written).flatMap(([name, values]) => values.map(value => `${name}=${value}`))
    assert.equal(scheduleOf(lines.join('\n')), schedule, 'the schedule round-trips')
  })

const INVALID_TIMERS = [
  [
    'OnBootSec=3min\nOnActiveSec=20',
    /one time after its start, got 20s and 180s.*a timer and a service for each/,
  ],
  ['OnBootSec=soon', /OnBootSec must be a time.*"soon"/],
  ['OnUnitInactiveSec=5ms', /OnUnitInactiveSec must be a second or more/],
  ['OnClockChange=yes', /OnClockChange/],
  ['OnCalender=daily', /needs a time.*OnCalendar/],
  ['Persistent=true', /needs a time.*OnCalendar/],
  ['OnUnitActiveSec=200ms', /OnUnitActiveSec.*a second or more/],
] as const

for (const [text, expected] of INVALID_TIMERS)
  test(`a timer with ${text.replace('\n', ' and ')} is rejected instead of starting its service immediately`, () => {
    assert.match(
      refusalOf(() => scheduleOf(text)),
      expected,
    )
  })

test.run()
