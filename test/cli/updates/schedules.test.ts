/** Schedules and their runs from the command line, with real pods on one node. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import type { Finished } from '../../harness/run-command.ts'

const test = suite<{ cluster: LocalCluster }>('schedules')

test.before(async context => {
  context.cluster = await LocalCluster.start(1)
})
test.after(async ({ cluster }) => {
  await cluster?.stop()
})

const on = (cluster: LocalCluster, line: string, ...script: readonly string[]): Promise<Finished> =>
  cluster.tutti(cluster.node(0), [...line.split(' '), ...script])

test('dispatch waits for the run to complete, and returns the exit code of its only pod', async ({
  cluster,
}) => {
  const created = await on(cluster, 'run --name report --param CODE --retries 0 -- sh -c', 'exit $CODE')
  assert.match(created.stderr, /report runs on demand: .*dispatch report/)
  const incomplete = await on(cluster, 'dispatch report')
  assert.is(incomplete.code, 2)
  assert.match(incomplete.stderr, /report needs CODE=…/)
  const good = await on(cluster, 'dispatch report CODE=0')
  assert.is(good.code, 0, good.stderr)
  assert.match(good.stderr, /report-1 succeeded: 1\/1/)
  assert.is((await on(cluster, 'dispatch report CODE=4')).code, 4)
  assert.match((await on(cluster, 'runs report')).stdout, /report-2 .*failed.*\n.*report-1 .*succeeded/)
})

test('commands about pods of a schedule point to its runs', async ({ cluster }) => {
  const created = await on(cluster, 'run --name backup --schedule PT30S -- true')
  assert.match(created.stderr, /backup runs next at \d{4}-\d\d-\d\d \d\d:\d\d(:30)? /)
  for (const line of ['ps backup', 'logs backup', 'history backup'])
    assert.match((await on(cluster, line)).stderr, /backup has runs instead of pods: .*runs backup/, line)
  const stopped = await on(cluster, 'stop backup')
  assert.match(stopped.stderr, /no run starts automatically/)
  assert.match((await on(cluster, 'workloads backup')).stdout, /○ stopped/)
})

test('a batch without a schedule has no runs, and restart prints how to watch it', async ({ cluster }) => {
  await on(cluster, 'run --name job --batch -- true')
  const runs = await on(cluster, 'runs job')
  assert.is(runs.code, 2)
  assert.match(runs.stderr, /job has no runs, because it has neither a schedule nor parameters/)
  assert.match((await on(cluster, 'history job')).stdout, /succeeded/)
  await on(cluster, 'run --name long --batch -d -- sleep 1000')
  const { code, stderr } = await on(cluster, 'restart long')
  assert.is(code, 0, stderr)
  assert.match(stderr, /long runs again/)
  assert.match(stderr, /to watch it: .*workloads -w long/)
  assert.match((await on(cluster, 'workloads long')).stdout, /● running .* 0 of 1 succeeded/)
})

test.run()
