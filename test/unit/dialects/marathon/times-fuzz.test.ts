/** The ISO 8601 parsers of Chronos jobs handle any string quickly, and return a schedule or a client error. */
import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { DocumentReader } from '../../../../node/api/manifests/document-reader.ts'
import { hasCode } from '../../../../node/diagnostics/errors.ts'
import { readSchedule, writeSchedule } from '../../../../node/dialects/marathon/chronos/times.ts'
import { nextTime, validate } from '../../../../node/schedules/interval.ts'

const CPU_MS_MAX = 250
const NOW_MS = Date.UTC(2026, 0, 1)

const token = fc.constantFrom(...'P T R / Y M W D H S Z + - : . , 0 1 99 [ \n'.split(' '))
/** Long runs of one token are what makes a backtracking parser slow. */
const noise = fc
  .array(fc.tuple(token, fc.constantFrom(1, 1, 1, 2, 20, 200, 30_000)), { maxLength: 6 })
  .map(runs => runs.map(([text, count]) => text.repeat(count)).join(''))
const amount = fc.constantFrom('0', '1', '7', '1.5', '0.001', '400', '999999999', '99999999999999999999')
const units = (letters: string) =>
  fc
    .tuple(
      ...[...letters].map(unit =>
        fc.option(
          amount.map(count => count + unit),
          { nil: '', freq: 2 },
        ),
      ),
    )
    .map(parts => parts.join(''))
const duration = fc.oneof(
  fc.tuple(units('YMWD'), units('HMS')).map(([date, time]) => `P${date}${time && `T${time}`}`),
  noise.map(text => `P${text}`),
)
const start = fc.oneof(
  fc.constantFrom('', '2026-03-29T02:30:00', '0000-01-31T00:00Z', '-271000-01-01T00:00+01:00', '9999-12-31'),
  noise,
)
const schedule = fc
  .tuple(fc.constantFrom('R', 'R0', 'R3', 'R999999999999'), start, duration)
  .map(parts => parts.join('/'))
const job = fc.oneof(
  fc.record({ schedule, scheduleTimeZone: fc.constantFrom('', 'Europe/Berlin') }),
  fc.record({ schedule: fc.constant('R//P1D'), epsilon: duration }),
)

test('any schedule or epsilon is parsed or rejected within the CPU limit, and parsed ones round-trip', () => {
  nextTime('P1D', 'Europe/Berlin', NOW_MS)
  fc.assert(
    fc.property(job, fields => {
      const before = process.cpuUsage()
      try {
        const read = readSchedule(new DocumentReader(fields))
        assert.ok(read !== null && 'interval' in read, 'the job has an interval')
        if (validate(read.interval) === null) {
          assert.equal(readSchedule(new DocumentReader(writeSchedule(read))), read)
          nextTime(read.interval, read.timeZone ?? 'UTC', NOW_MS)
        }
      } catch (thrown) {
        // An out-of-range time throws a RangeError, which the calendar treats as "never".
        if (!hasCode(thrown, 'E_INVALID') && !(thrown instanceof RangeError)) throw thrown
      }
      const { user, system } = process.cpuUsage(before)
      assert.ok((user + system) / 1_000 < CPU_MS_MAX, 'CPU time of one job')
    }),
    { numRuns: 500, endOnFailure: true },
  )
})

test.run()
