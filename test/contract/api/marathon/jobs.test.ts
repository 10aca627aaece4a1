/** When Chronos jobs run, and how kubectl shows their schedules. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nextTime } from '../../../../node/schedules/calendar.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { AT_MS } from '../../../harness/api/world.ts'
import { expectStatus, startMarathon } from './marathon-api.ts'

const test = suite('Chronos job schedules')
test.after.each(closeAll)

const JOBS = '/v1/scheduler/iso8601'
/** The test node's clock is frozen at this time. */
const NOW_MS = AT_MS + 60_000

test('a job whose start is empty or passed within epsilon runs immediately, and keeps its run count', async () => {
  const { admin, state } = await startMarathon()
  const cases: readonly (readonly [fields: object, runsNow: number, laterSeconds: readonly number[]])[] = [
    [{ schedule: 'R1//PT1H' }, 1, []],
    [{ schedule: 'R3//PT5S' }, 1, [5, 10]],
    [{ schedule: 'R2//P1D', scheduleTimeZone: 'Asia/Kolkata' }, 1, [86_400]],
    [{ schedule: 'R2//PT1H', scheduleTimeZone: 'America/New_York' }, 1, [3_600]],
    [{ schedule: 'R2/2026-01-01T00:00:50Z/PT1M' }, 1, [50]],
    [{ schedule: 'R2/2026-01-01T00:00:50Z/PT1M', epsilon: 'PT5S' }, 0, [50]],
    [{ schedule: 'R1/2026-01-01T00:01:10Z/PT1M' }, 0, [10]],
    [{ schedule: 'R1//PT1H', disabled: true }, 0, []],
    [{ schedule: 'R0//PT1H' }, 0, []],
  ]
  for (const [at, [fields, runsNow, laterSeconds]] of cases.entries()) {
    expectStatus(await admin('POST', JOBS, { name: `job${at}`, command: 'true', ...fields }), 204)
    // Sending the returned job back starts no extra run.
    const shown = (await admin('GET', `/v1/scheduler/job/job${at}`)).json<{ epsilon: string }>()
    expectStatus(await admin('PUT', JOBS, shown), 204)
    const { spec, runs } = state.workloads.get(`job${at}`)!
    const { schedule } = spec
    assert.ok(
      schedule !== undefined && 'interval' in schedule && runs?.decidedMs !== undefined,
      'has an interval',
    )
    const later: number[] = []
    for (let ms = nextTime(schedule, runs.decidedMs); ms !== null; ms = nextTime(schedule, ms))
      later.push((ms - NOW_MS) / 1_000)
    assert.equal([runs.last, later], [runsNow, laterSeconds], JSON.stringify(fields))
  }
})

test('kubectl shows the schedule of a job, and editing another field keeps the interval', async () => {
  const { admin, specOf } = await startMarathon()
  const cases: readonly (readonly [schedule: string, shown: string, scheduleTimeZone?: string])[] = [
    ['R/2099-03-02T18:05:00Z/P1D', '5 18 * * *'],
    ['R/2099-03-02T18:05:00+02:00/P1D', '5 16 * * *'],
    ['R5/2099-03-02T18:05:00Z/P1D', '5 18 * * *', 'Europe/Berlin'],
    ['R/2099-03-02T18:05:00Z/PT24H', '5 18 * * *'],
    ['R/2099-03-02T18:05:00Z/P1W', '5 18 * * 1'],
    ['R/2099-03-02T18:05:00Z/P1M', '5 18 2 * *'],
    ['R/2099-03-02T18:05:00Z/P3M', '5 18 2 3,6,9,12 *'],
    ['R1/2099-03-02T18:05:00Z/PT1H', '5 18 2 3 *'],
    ['R/2099-03-02T18:05:00Z/PT90M', '@every 1h30m'],
    ['R/2099-03-02T18:05:00Z/P2D', '@every 48h'],
  ]
  for (const [at, [schedule, shown, scheduleTimeZone]] of cases.entries()) {
    const name = `job${at}`
    const job = { name, command: 'true', schedule, scheduleTimeZone, container: { image: 'job:1' } }
    expectStatus(await admin('POST', JOBS, job), 204)
    const path = `/apis/batch/v1/namespaces/default/cronjobs/${name}`
    const cronJob = (await admin('GET', path)).json<{ spec: { schedule: string } }>()
    assert.is(cronJob.spec.schedule, shown)
    if (at > 2) continue
    const before = specOf(name).schedule
    expectStatus(await admin('PUT', path, { ...cronJob, spec: { ...cronJob.spec, suspend: true } }), 200)
    assert.equal(specOf(name).schedule, { ...before, suspended: true })
  }
})

test.run()
