/** Batches from the command line, with real pods on one node. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { PodView, WorkloadView } from '../../../node/dialects/native/schema/api.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import type { Finished } from '../../harness/run-command.ts'

const test = suite<{ cluster: LocalCluster }>('batches')

test.before(async context => {
  context.cluster = await LocalCluster.start(1)
})
test.after(async ({ cluster }) => {
  await cluster?.stop()
})

const on = (cluster: LocalCluster, ...args: readonly string[]): Promise<Finished> =>
  cluster.tutti(cluster.node(0), args)

const itemsOf = async <Item>(cluster: LocalCluster, ...args: readonly string[]): Promise<readonly Item[]> =>
  JSON.parse((await on(cluster, ...args, '-o', 'json')).stdout).items

const run = (cluster: LocalCluster, flags: string, script: string): Promise<Finished> =>
  on(cluster, 'run', '--batch', ...flags.split(' '), '--', 'sh', '-c', script)

test('run --batch waits for completion, each pod gets its index, and the logs are retained', async ({
  cluster,
}) => {
  const script = 'echo part $TUTTI_INDEX $JOB_COMPLETION_INDEX'
  const { code, stderr } = await run(cluster, '--name job --count 3 --parallelism 2', script)
  assert.is(code, 0, stderr)
  assert.match(stderr, /job succeeded: 3\/3 in /)
  const { stdout } = await on(cluster, 'logs', 'job', '-q')
  assert.equal(stdout.trim().split('\n').sort(), ['part 0 0', 'part 1 1', 'part 2 2'])
  assert.is((await on(cluster, 'logs', 'job.3')).stdout, 'part 2 2\n')
  const [job] = await itemsOf<WorkloadView>(cluster, 'workloads', 'job')
  assert.equal([job?.batch?.state, job?.batch?.succeeded], ['succeeded', 3])
  const pods = await itemsOf<PodView>(cluster, 'ps', '-a', 'job')
  assert.equal(
    pods.flatMap(({ containers }) => containers.map(({ exitCode }) => exitCode)),
    [0, 0, 0],
  )
})

test('the exit code of a single pod becomes that of the command, also after a signal', async ({
  cluster,
}) => {
  const failed = await run(cluster, '--name bad --retries 0', 'echo oops; exit 3')
  assert.is(failed.code, 3, failed.stderr)
  assert.match(failed.stderr, /why: bad\.1 has failed: exited with code 3/)
  assert.match(failed.stderr, /logs bad\.1/)
  assert.is((await on(cluster, 'logs', 'bad.1')).stdout, 'oops\n')
  assert.match((await on(cluster, 'ps', 'bad')).stdout, /✗ failed +- .*exited with code 3/)
  assert.is((await run(cluster, '--name killed --retries 0', 'kill -9 $$')).code, 137)
})

test('a batch that exceeds its deadline stops its pods and retains their logs', async ({ cluster }) => {
  const script = 'echo begun; exec sleep 1000'
  // The deadline includes the time that the pods take to start.
  const { code, stderr } = await run(cluster, '--name slow --count 2 --deadline 10s', script)
  assert.is(code, 8, stderr)
  assert.match(stderr, /its deadline of 10 s has passed, with 0 of 2 succeeded/)
  assert.is((await on(cluster, 'logs', 'slow', '-q')).stdout, 'begun\nbegun\n')
  assert.match((await on(cluster, 'workloads', 'slow')).stdout, /failed.*its deadline of 10 s/)
})

test('conflicting flags are rejected', async ({ cluster }) => {
  const both = await run(cluster, '--name job --retries 1 --restart never', 'true')
  assert.is(both.code, 2)
  assert.match(both.stderr, /--retries and --restart/)
})

test('batch flags are rejected without --batch', async ({ cluster }) => {
  const service = await on(cluster, 'run', '--name', 'web', '--parallelism', '2', '--', 'sleep', '9')
  assert.is(service.code, 2)
  assert.match(service.stderr, /--parallelism is only for batches/)
  assert.match(service.stderr, /--batch/)
  const workloads = await itemsOf<WorkloadView>(cluster, 'workloads')
  assert.not(workloads.some(({ name }) => name === 'web'))
})

test.run()
