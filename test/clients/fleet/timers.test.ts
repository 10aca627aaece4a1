/** Schedules on a real node: systemd timers fire on time, and CronJobs survive a round trip through kubectl. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { needKubectl } from '../../harness/prerequisites/clients.ts'
import { until } from '../../harness/run-command.ts'
import { KubectlClient } from '../kubectl-client.ts'

const SOON_MS = 60_000

let cluster: LocalCluster
test.before(async () => {
  cluster = await LocalCluster.start(1)
})
test.after(() => cluster?.stop())

const tutti = async (args: readonly string[], input?: string): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(cluster.node(0), args, input)
  assert.is(code, 0, `tutti ${args.join(' ')}: ${stderr}`)
  return stdout
}

test('a timer runs its service on activation, and again OnUnitInactiveSec after each run', async () => {
  const file = (name: string, text: string): readonly string[] => {
    const path = join(cluster.directory, name)
    writeFileSync(path, text)
    return ['-f', path]
  }
  await tutti([
    'apply',
    ...file('sweep.service', '[Service]\nExecStart=/bin/echo swept\\x20clean\n'),
    ...file('sweep.timer', '[Timer]\nOnActiveSec=0\nOnUnitInactiveSec=1s\n'),
  ])
  const runs = await until('three runs', SOON_MS, async () => {
    const { items } = JSON.parse(await tutti(['runs', 'sweep', '-o', 'json'])) as {
      readonly items: readonly { readonly state: string; readonly at: string; readonly endedAt: string }[]
    }
    return items.filter(({ state }) => state === 'succeeded').length >= 3 ? items.toReversed() : null
  })
  const [first, second] = runs
  const pauseMs = Date.parse(second!.at) - Date.parse(first!.endedAt)
  assert.ok(pauseMs >= 900, `the second run began ${pauseMs} ms after the end of the first`)
  await tutti(['stop', 'sweep'])
})

test('a CronJob survives kubectl get and apply, also after it was deleted', async () => {
  const kubectl = await KubectlClient.create(needKubectl(), cluster, cluster.node(0))
  const times = [
    '0 3 L * *',
    '0 3 * * MON#L',
    '0 3 1-7 * +MON',
    '0 3 * * 7',
    '30 0 3 L-2 * *',
    '0 3 * * *; 0 7 * * SAT',
  ]
  for (const cron of times) {
    await tutti(
      ['apply', '-f', '-'],
      JSON.stringify({ name: 'own', schedule: { cron }, pod: { containers: [{ image: 'busybox:1' }] } }),
    )
    const spec = async () => JSON.parse(await tutti(['workloads', 'own', '-o', 'json'])).items?.[0]?.spec
    const before = await spec()
    const manifest = await kubectl.ok('get', 'cronjob', 'own', '-o', 'yaml')
    const apply = async () => {
      const { code, stderr } = await kubectl.run(['apply', '-f', '-'], manifest)
      assert.is(code, 0, `${cron}: ${stderr}`)
    }
    await apply()
    assert.equal(await spec(), before)
    if (cron.endsWith('7')) continue
    await kubectl.ok('delete', 'cronjob', 'own')
    await apply()
    assert.is((await spec()).schedule.cron, cron)
  }
  kubectl.close()
})

test.run()
