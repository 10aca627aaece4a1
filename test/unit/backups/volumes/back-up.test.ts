/** The steps of a backup, their order, and what each failure leaves. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { backUp } from '../../../../node/backups/volumes/back-up.ts'
import { openJournal } from '../../../../node/backups/volumes/journal.ts'
import { cleanUpRestore, restore } from '../../../../node/backups/volumes/restore.ts'
import { buildForgetArguments } from '../../../../node/backups/volumes/retention.ts'
import { createVolumeBackups } from '../../../../node/backups/volumes/service.ts'
import type { Backup } from '../../../../node/backups/volumes/volume-backups.ts'
import { conflict, Failure } from '../../../../node/diagnostics/errors.ts'
import { VOLUME_KIND, volumeRefOf } from '../../../../scheduler/index.ts'
import { until } from '../../../harness/run-command.ts'
import type { World } from '../../scheduler/fixtures.ts'
import { DAILY, type Scripted, startWorld, withJobs } from './fake-jobs.ts'

const HOOKED = { ...DAILY, before: ['before'], after: ['after'] }

/** Returns the failure of a scheduled backup, or null. */
const run = ({ deps }: Scripted, names = ['data']): Promise<Failure | null> =>
  backUp(deps, { names, target: null, isScheduled: true, isVerified: false }, () => undefined).then(
    () => null,
    thrown => thrown,
  )

const statusOf = (world: World, name = 'data') => VOLUME_KIND.get(world.state, name)?.status?.backup

test('a group has one capture between one pair of hooks, and retention follows a check', () =>
  withJobs(startWorld(HOOKED), async scripted => {
    assert.is(await run(scripted, ['data', 'wal']), null)
    assert.is(
      scripted.calls.join(', '),
      'open data, open wal, before, capture data wal, after, recheck, backup data, backup wal, release, check data, forget data, check wal, forget wal',
    )
    assert.ok(scripted.runs[0]?.includes('--tag=with=wal'), 'the snapshot names its group')
  }))

test('a failing before hook fails the backup, after still runs, and the output is not stored', () => {
  const world = startWorld({ ...HOOKED, before: ['failing'] })
  return withJobs(world, async scripted => {
    const failure = await run(scripted)
    assert.equal([failure?.code, failure?.why], ['E_BACKUP_HOOK', 'password=hunter2'])
    assert.equal(scripted.calls, ['open data', 'failing', 'after'])
    assert.is(statusOf(world)?.failure?.message, 'the before hook of volume data exited with code 1 in db.1')
  })
})

test('after runs when the capture fails', () =>
  withJobs(startWorld(HOOKED), async scripted => {
    scripted.faults.set('capture data', new Failure('E_DISK_FULL', 'no space'))
    assert.is((await run(scripted))?.code, 'E_DISK_FULL')
    assert.is(scripted.calls.at(-1), 'after')
  }))

test('a failing after hook is reported, and the backup is kept', () => {
  const world = startWorld({ ...HOOKED, after: ['failing'] })
  return withJobs(world, async scripted => {
    assert.is((await run(scripted))?.code, 'E_BACKUP_HOOK')
    assert.equal([statusOf(world)?.last?.id, statusOf(world)?.failure?.code], ['aaaaaaaa', 'E_BACKUP_HOOK'])
  })
})

test('hooks that name a missing container fail the backup', () =>
  withJobs(startWorld(HOOKED), async scripted => {
    const { spec } = VOLUME_KIND.get(scripted.deps.consensus.state(), 'data')!
    Object.assign(spec, { policy: { backup: { ...HOOKED, container: 'other' } } })
    assert.match((await run(scripted))?.why ?? '', 'a container other')
    assert.equal(scripted.calls, ['open data'])
  }))

test('after runs at the next start if the daemon crashed behind before', () =>
  withJobs(startWorld(HOOKED), async ({ deps, calls, directory }) => {
    const runtime = {
      exec(): Promise<never> {
        calls.push('crash')
        return new Promise(() => undefined)
      },
    }
    const order = { names: ['data'], target: null, isScheduled: false, isVerified: false }
    void backUp({ ...deps, runtime }, order, () => undefined)
    await until('the before hook', 30_000, () => calls.includes('crash') || null)
    const journal = await openJournal(directory, 'journal')
    const service = createVolumeBackups({ ...deps, journal })
    await until('the after hook', 30_000, () => calls.includes('after') || null)
    await service.idle()
    assert.equal((await openJournal(directory, 'journal')).abandoned(), [])
  }))

test('a node that lost the volume during the capture uploads nothing', () =>
  withJobs(startWorld(), async scripted => {
    scripted.faults.set('recheck', conflict('volume data was promoted'))
    assert.is((await run(scripted))?.code, 'E_CONFLICT')
    assert.equal(scripted.calls, ['open data', 'capture data', 'recheck', 'release'])
  }))

test('a capture that overlaps a restore in place is not uploaded', () => {
  const world = startWorld()
  return withJobs(world, async scripted => {
    const { deps, calls } = scripted
    const checkSource = async (): Promise<void> => {
      const volumes = [volumeRefOf(VOLUME_KIND.get(world.state, 'data')!)]
      if (calls.includes('capture data'))
        world.ok({ type: 'volume/Restore', id: 'r1', node: deps.self, volumes })
    }
    assert.is((await run({ ...scripted, deps: { ...deps, checkSource } }))?.code, 'E_CONFLICT')
    assert.equal(calls, ['open data', 'capture data', 'release'])
  })
})

test('a failed upload removes no backup, and does not stop the rest of its group', () => {
  const world = startWorld()
  return withJobs(world, async scripted => {
    scripted.faults.set('backup data', new Failure('E_BACKUP_FULL', 'the target is full'))
    assert.is((await run(scripted, ['data', 'wal']))?.code, 'E_BACKUP_FULL')
    assert.not(scripted.calls.includes('forget data'), 'no snapshot of data is removed')
    assert.equal([statusOf(world)?.last, statusOf(world)?.failure?.code], [undefined, 'E_BACKUP_FULL'])
    assert.equal([statusOf(world, 'wal')?.last?.atMs, statusOf(world, 'wal')?.failure], [5_000, undefined])
  })
})

test('a snapshot that lacks unreadable files is removed', () =>
  withJobs(startWorld(), async scripted => {
    scripted.faults.set(
      'backup data',
      new Failure('E_BACKUP_FAILED', 'unreadable', { facts: { exitCode: 3 } }),
    )
    assert.is((await run(scripted))?.code, 'E_BACKUP_FAILED')
    assert.equal(scripted.runs.slice(1), [['forget', 'a'.repeat(64)]])
  }))

test('retention removes nothing from a damaged repository, or for a volume without files', () =>
  withJobs(startWorld(), async scripted => {
    scripted.faults.set('check data', new Failure('E_BACKUP_DAMAGED', 'a pack is missing'))
    assert.is((await run(scripted))?.code, 'E_BACKUP_DAMAGED')
    scripted.faults.clear()
    scripted.summary.total_files_processed = 0
    assert.is(await run(scripted), null)
    assert.not(scripted.calls.includes('forget data'), 'no snapshot is removed')
  }))

test('retention keeps the new backup by name, and prunes once a week', () => {
  const DAY_MS = 86_400_000
  const forget = (day: number): readonly string[] =>
    buildForgetArguments('tutti', {
      keep: { daily: 7 },
      tag: 'schedule=1',
      atMs: day * DAY_MS,
      previousMs: (day - 1) * DAY_MS,
    })
  assert.match(
    forget(1).join(' '),
    `--tag schedule=1 --group-by host --keep-tag at=${DAY_MS} --keep-daily=7 --keep-last=1`,
  )
  assert.equal(
    Array.from({ length: 15 }, (_, day) => day + 1).filter(day => forget(day).includes('--prune')),
    [7, 14],
  )
})

test('the files of a restore are kept while it may still be committed or activated', () => {
  const world = startWorld()
  return withJobs(world, async ({ deps, calls }) => {
    const cleanup = { type: 'restore', names: ['data'], keepUntilMs: 1 } as const
    await cleanUpRestore(deps, 'r1', { ...cleanup, keepUntilMs: deps.clock.wallMs() + 1 })
    const volumes = [volumeRefOf(VOLUME_KIND.get(world.state, 'data')!)]
    world.ok({ type: 'volume/Restore', id: 'r1', node: deps.self, volumes })
    await cleanUpRestore(deps, 'r1', cleanup)
    assert.equal(calls, [])
    await cleanUpRestore(deps, 'r0', cleanup)
    assert.equal(calls, ['remove data restore-r0-partial', 'remove data restore-r0'])
  })
})

test('a restore is committed only when its files would survive a power failure', () => {
  const world = startWorld()
  return withJobs(world, async ({ deps, faults, directory }) => {
    mkdirSync(join(directory, 'restore-id0-partial', 'root'), { recursive: true })
    faults.set('flush data restore-id0', new Failure('E_DISK_FAILED', 'the flush has failed'))
    const from = { volume: 'data', snapshot: 'a', bytes: 0, location: { target: 'default' } } as Backup
    const order = {
      volumes: [{ name: 'data', from }],
      isInPlace: true,
      isForced: false,
      signal: deps.stopped,
    }
    const submit = () => Promise.reject(new Failure('E_CONFLICT', 'the restore was submitted'))
    const restoring = restore({ ...deps, consensus: { ...deps.consensus, submit } }, order, () => undefined)
    assert.is(await restoring.catch(thrown => thrown.message), 'the flush has failed')
  })
})

test.run()
