/** Real databases under steady writers survive the loss of their machine, a move, and a restore from a backup. */
import * as assert from 'uvu/assert'
import { RESTIC, RSYNC } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { must } from '../../harness/run-command.ts'
import type { Host } from '../host.ts'
import { timed } from '../scenarios/options.ts'
import { assertIntact, assertOneWriterAtATime, type Loss, measureLoss } from './checks.ts'
import { Databases } from './databases.ts'
import { FAULTS, type Fault, type FaultName } from './faults.ts'
import type { Database } from './journal.ts'
import { addSpecialFiles, describeSpecialFiles, describeTree } from './trees.ts'

const NAMES: readonly Database[] = ['postgresql', 'sqlite']
const FAILOVER_MS_MAX = 30_000

export type Sizes = { readonly megabytes: number; readonly copyEveryS: number; readonly maxDataLossS: number }
export type Scenario = { readonly databases: Databases; readonly sizes: Sizes; readonly specialFiles: string }

export const openScenario = async (sizes: Sizes): Promise<Scenario> => {
  need(RSYNC)
  need(RESTIC)
  const databases = await Databases.open({ names: NAMES, megabytes: sizes.megabytes })
  try {
    const durations = { copyEvery: `${sizes.copyEveryS}s`, maxDataLoss: `${sizes.maxDataLossS}s` }
    await databases.apply({ replicas: 2, ...durations })
    const volume = databases.livePath(await databases.waitForWrites(0), 'sqlite')
    addSpecialFiles(volume)
    return { databases, sizes, specialFiles: describeSpecialFiles(volume) }
  } catch (thrown) {
    await databases.cluster.close()
    throw thrown
  }
}

/** Waits until the cluster lists data of each volume as set aside on the host, and returns its directories. */
const waitForSetAside = async (databases: Databases, host: Host, sinceMs: number): Promise<string[]> => {
  const labels = await databases.until(`${host.name} to set its data aside`, async () => {
    const volumes = await databases.volumes()
    const found = NAMES.map(
      name =>
        volumes
          .find(volume => volume.name === name)
          ?.setAside.find(({ node, at }) => node === host.name && Date.parse(at) > sinceMs)?.label,
    )
    return found.includes(undefined) ? null : found
  })
  return NAMES.map((name, index) =>
    must('find', [host.directory, '-type', 'd', '-path', `*${name}*${labels[index]}`]).trim(),
  )
}

type Failover = { readonly downMs: number; readonly losses: readonly Loss[] }

/** Returns the time from the fault until both databases accepted writes on another host, and what each has lost. */
export const failOver = async (scenario: Scenario, name: FaultName): Promise<Failover> => {
  const { databases, sizes, specialFiles } = scenario
  const fault: Fault = FAULTS[name]
  await databases.waitForVoters()
  const sinceMs = Date.now()
  const owner = await databases.waitForWrites(sinceMs)
  // A new standby's first copy is a full transfer, and may be too old for a failover by the time it is complete.
  const { standby, asOfMs } = await databases.waitForCopy(Date.now(), (sizes.maxDataLossS * 1_000) / 4)
  const oldPaths = NAMES.map(volume => databases.livePath(owner, volume))

  await fault.inject(databases, owner, standby)
  const lostMs = Date.now()
  databases.lost.add(owner)
  const successor = await databases.waitForWrites(lostMs)
  const downMs = Date.now() - lostMs

  const diverged = oldPaths.map(describeTree)
  await fault.heal(owner)
  fault.check?.(databases, successor)
  await assertIntact(databases)
  assert.is(describeSpecialFiles(databases.livePath(successor, 'sqlite')), specialFiles)
  const losses: Loss[] = []
  for (const database of NAMES) {
    const loss = await measureLoss(databases, database, { sinceMs, durableMs: asOfMs })
    assert.ok(loss.ms < sizes.maxDataLossS * 1_000, `${database} lost the writes of ${loss.ms} ms`)
    losses.push(loss)
  }

  await databases.cluster.memberIsKnown(owner, successor)
  const aside = await waitForSetAside(databases, owner, lostMs)
  assert.equal(aside.map(describeTree), diverged)
  databases.lost.delete(owner)
  for (const database of NAMES) assertOneWriterAtATime(databases.journal, database)
  return { downMs, losses }
}

/** Moves the volumes to the host that has no copy. Returns the longest interruption of writes. */
export const move = async ({ databases, specialFiles }: Scenario): Promise<number> => {
  const sinceMs = Date.now()
  const owner = await databases.waitForWrites(sinceMs)
  const { standby } = await databases.waitForCopy(0)
  const target = databases.hosts.find(host => host !== owner && host !== standby)!
  await databases.tutti(['volume', 'move', 'postgresql', target.name])
  assert.is((await databases.waitForWrites(Date.now())).name, target.name)
  await assertIntact(databases)
  assert.is(describeSpecialFiles(databases.livePath(target, 'sqlite')), specialFiles)
  for (const database of NAMES) {
    await measureLoss(databases, database, { sinceMs, durableMs: Number.POSITIVE_INFINITY })
    assertOneWriterAtATime(databases.journal, database)
  }
  return Math.max(...NAMES.map(database => databases.journal.longestGapMs(database, sinceMs)))
}

/** Backs up to the default target under load, deletes rows of each database, and restores in place. */
export const backUpAndRestore = async ({ databases }: Scenario): Promise<void> => {
  const sinceMs = Date.now()
  await databases.waitForWrites(sinceMs)
  const durableMs = Date.now()
  await databases.tutti(['volume', 'backup', 'postgresql'])
  await databases.waitForWrites(Date.now())
  for (const database of NAMES) await databases.query(database, 'DELETE FROM writes')
  await databases.tutti(['volume', 'restore', 'postgresql', '--group', '--yes'])
  await databases.waitForWrites(Date.now())
  await assertIntact(databases)
  for (const database of NAMES) {
    const { writes } = await measureLoss(databases, database, { sinceMs, durableMs })
    assert.ok(writes > 0, `${database} has none of the writes that followed the backup`)
    assertOneWriterAtATime(databases.journal, database)
  }
}

const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

export const volumes = async (): Promise<void> => {
  const scenario = await openScenario({ megabytes: 1_000, copyEveryS: 15, maxDataLossS: 60 })
  const slow: string[] = []
  try {
    for (const name of Object.keys(FAULTS) as FaultName[])
      await timed(name, async () => {
        const { downMs, losses } = await failOver(scenario, name)
        const lost = losses.map(
          ({ writes, ms }, at) => `${NAMES[at]} ${writes} writes (${formatSeconds(ms)})`,
        )
        console.log(`  failover after ${formatSeconds(downMs)}; lost: ${lost.join(', ')}`)
        if (downMs > FAILOVER_MS_MAX) slow.push(name)
      })
    await timed('a move', async () => console.log(`  interrupted for ${formatSeconds(await move(scenario))}`))
    await timed('a backup and a restore', () => backUpAndRestore(scenario))
    assert.equal(slow, [], `a failover took more than ${formatSeconds(FAILOVER_MS_MAX)}: ${slow.join('; ')}`)
  } finally {
    await scenario.databases.cluster.close()
  }
}
