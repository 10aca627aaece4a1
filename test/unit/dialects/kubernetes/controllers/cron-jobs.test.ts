import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { closeAll } from '../../../../harness/api/api-cluster.ts'
import { KubernetesCluster, template } from './cluster.ts'

const cluster = await KubernetesCluster.start()
const CRON_JOBS = '/apis/batch/v1/namespaces/default/cronjobs'

test.after(closeAll)

const job: JsonMap = { template: { spec: { ...(template().spec as JsonMap), restartPolicy: 'Never' } } }
const cronJob = (name: string, schedule: string): JsonMap => ({
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name },
  spec: { schedule, concurrencyPolicy: 'Forbid', jobTemplate: { spec: job } },
})

const timeOf = (name: string) => {
  const schedule = cluster.specOf(name)?.schedule
  return schedule && ('cron' in schedule ? schedule.cron : 'interval' in schedule && schedule.interval)
}

test('a CronJob can switch between a schedule that never fires, for manual jobs, and a real one', async () => {
  await cluster.create(CRON_JOBS, cronJob('by-hand', '59 23 31 2 *'))
  assert.match(String(timeOf('by-hand')), /^R1\/2001/)
  const change = async (schedule: string): Promise<void> => {
    const { spec } = await cluster.patch(`${CRON_JOBS}/by-hand`, { spec: { schedule } })
    assert.equal([spec.schedule, spec.concurrencyPolicy], [schedule, 'Forbid'])
  }
  await change('0/5 * * * *')
  assert.is(timeOf('by-hand'), '*/5 * * * *')
  await change('0 0 31 2 *')
  assert.match(String(timeOf('by-hand')), /^R1\/2001/)
  await change('@every 90m')
  assert.is(timeOf('by-hand'), 'PT1H30M')
})

test('a patch of other fields preserves a schedule that Kubernetes cannot express', async () => {
  const schedule = { after: ['by-hand'] }
  const spec = { name: 'report', schedule, pod: { containers: [{ image: 'nginx' }] } }
  await cluster.send(200, 'POST', '/tutti/v1/workloads', { spec })
  const shown = await cluster.get(`${CRON_JOBS}/report`)
  assert.is(shown.spec.schedule, '0 0 31 2 *')
  await cluster.patch(`${CRON_JOBS}/report`, { metadata: { labels: { a: '1' } } })
  assert.equal(cluster.specOf('report')?.schedule, schedule)
})

const NATIVE_SCHEDULES = [
  '0 0 L * *',
  '0 0 * * MON#L',
  '0 0 1-7 * +MON',
  '0 3 * * 7',
  '20 0 3 * * *',
  '0 3 * * *; 0 7 L-2 * *',
]

for (const cron of NATIVE_SCHEDULES)
  test(`a CronJob with the schedule ${cron} from another API can be written back unchanged`, async () => {
    const spec = { name: 'own', schedule: { cron }, pod: { containers: [{ image: 'nginx' }] } }
    await cluster.send(200, 'POST', '/tutti/v1/workloads', { spec })
    const before = cluster.specOf('own')
    const { status: _, ...shown } = await cluster.get(`${CRON_JOBS}/own`)
    assert.is(shown.spec.schedule, cron)
    await cluster.send(200, 'PUT', `${CRON_JOBS}/own`, shown)
    assert.equal(cluster.specOf('own'), before)
  })

test.run()
