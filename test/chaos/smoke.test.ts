import { suite } from 'uvu'
import { prng } from '../harness/prng.ts'
import { LabCluster } from './cluster.ts'
import { allAddressesChange, allNodesDie } from './scenarios/blackout.ts'
import { engineHangs, imageIsMissing } from './scenarios/engine-failures.ts'
import { builtImageSpreads } from './scenarios/images.ts'
import { killRounds, runTen } from './scenarios/killing.ts'
import { podNeverRunsTwice } from './scenarios/never-twice.ts'
import { leaderIsCutOff } from './scenarios/partition.ts'
import { seedDies } from './scenarios/seed.ts'

/** Short versions of the machine failure scenarios. The tests share one cluster and run in order. */
const test = suite<{ cluster: LabCluster }>('chaos')

test.before(async context => {
  context.cluster = await LabCluster.found(5)
})

test.after(async context => {
  await context.cluster?.close()
})

test('ten containers run, spread evenly over five hosts', ({ cluster }) => runTen(cluster))

test('pods are rescheduled and no write is lost when machines crash, including the leader', async ({
  cluster,
}) => {
  await killRounds(cluster, 3, prng(7))
})

test('a minority partition rejects writes and keeps its containers, and healing leaves no duplicate pod', ({
  cluster,
}) => leaderIsCutOff(cluster))

for (const loss of ['the network is down', 'the daemon is killed'] as const)
  test(`an at-most-once pod exits before its replacement starts, when ${loss}`, async ({ cluster }) => {
    await podNeverRunsTwice(cluster, loss)
  })

test('a missing image is reported and does not affect other workloads', ({ cluster }) =>
  imageIsMissing(cluster))

test('an image that was built on one host runs on all', ({ cluster }) => builtImageSpreads(cluster))

test('doctor reports a hung engine, and the node recovers when the engine resumes', ({ cluster }) =>
  engineHangs(cluster))

test('daemons that are all killed at once adopt their containers after a restart', ({ cluster }) =>
  allNodesDie(cluster))

test('the cluster forms again after all nodes restart with new addresses', ({ cluster }) =>
  allAddressesChange(cluster))

test('the cluster survives the loss of its seed node, and a new host joins through another node', ({
  cluster,
}) => seedDies(cluster))

test.run()
