/** Every API dialect can render every schedule, and writing a document back unchanged changes nothing. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { acceptDocument, renderDocument } from '../../../node/api/manifests/shared-workload.ts'
import { UNITS } from '../../../node/dialects/fleet/units/translation.ts'
import { CRON_JOBS } from '../../../node/dialects/kubernetes/kinds/controllers/cronjobs/translation.ts'
import { JOBS } from '../../../node/dialects/marathon/chronos/translation.ts'
import { templateSentences } from '../../../node/dialects/native/views/explain-schedules.ts'
import { parseWorkload } from '../../../node/dialects/native/workload-file.ts'
import { loadCalendar } from '../../../node/schedules/calendar.ts'
import type { Workload, WorkloadSpec } from '../../../scheduler/index.ts'

const MINUTE = 60_000

const specOf = (schedule: unknown): WorkloadSpec => {
  const parsed = parseWorkload({ name: 'sweep', schedule, pod: { containers: [{ image: 'sweep:1' }] } })
  if (!parsed.ok) throw new Error(parsed.issues.map(({ message }) => message).join('\n'))
  return parsed.spec
}

/** Each schedule as written in a workload file, as stored in the spec, and as printed by `tutti explain`. */
const SCHEDULES = [
  ['0 3 * * *; 0 7 L-2 * *', { cron: '0 3 * * *; 0 7 L-2 * *' }, '0 3 * * *; 0 7 L-2 * *'],
  [{ cron: ['0 3 * * *', '30 7 * * SAT'] }, { cron: '0 3 * * *; 30 7 * * SAT' }, '0 3 * * *; 30 7 * * SAT'],
  [{ initialDelay: '5m' }, { initialDelayMs: 5 * MINUTE }, '5 min after its start'],
  [
    { initialDelay: 0, interval: 'PT1H30M' },
    { initialDelayMs: 0, intervalMs: 90 * MINUTE },
    '0 s after its start, 90 min after the beginning of each run',
  ],
  [{ delay: '10m' }, { delayMs: 10 * MINUTE }, '10 min after the end of each run'],
  [
    { cron: '0 3 * * *', interval: '1h', delay: '2m', timeZone: 'Asia/Tokyo' },
    { cron: '0 3 * * *', intervalMs: 60 * MINUTE, delayMs: 2 * MINUTE, timeZone: 'Asia/Tokyo' },
    '0 3 * * *, 60 min after the beginning of each run, 2 min after the end of each run',
  ],
] as const

const DIALECTS = [CRON_JOBS, JOBS, UNITS]

for (const [written, schedule, text] of SCHEDULES)
  test(`${JSON.stringify(written)} survives a round trip through every dialect`, async () => {
    await loadCalendar([{ cron: '' }])
    const spec = specOf(written)
    assert.equal(spec.schedule, schedule)
    assert.equal(specOf(spec.schedule).schedule, schedule, 'the API accepts the schedule that it returns')
    for (const dialect of DIALECTS) {
      const document = renderDocument(dialect, { spec })
      assert.equal(
        acceptDocument(dialect, { spec }, document).change.spec,
        spec,
        `written back by ${dialect.name}`,
      )
    }
    const nowMs = Date.parse('2026-12-20T02:00:00Z')
    const runs = {
      last: 0,
      succeeded: 0,
      failed: 0,
      missed: 0,
      recent: [],
      decidedMs: nowMs,
      startedMs: nowMs,
    }
    const [sentence = ''] =
      templateSentences({ spec, stopped: false, runs } as unknown as Workload, nowMs) ?? []
    assert.match(sentence, 'sweep runs next in ')
    assert.match(sentence, `(${text})`)
  })

const WRONG = [
  [{ timeZone: 'UTC' }, /requires one of cron, interval, initialDelay, delay and after/],
  [{ after: ['a'], delay: '5m' }, /after cannot be combined/],
  [{ cron: '0 3 * * *', interval: 'P1M' }, /counts from the previous run.*a duration such as 1h, got "P1M"/],
  [{ delay: '20ms' }, /1000/],
] as const

for (const [written, expected] of WRONG)
  test(`${JSON.stringify(written)} is rejected with the reason`, () => {
    assert.throws(() => specOf(written), expected)
  })

test.run()
