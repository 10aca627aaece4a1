/** A restore leaves a reserve on the disk that it shares with live volumes. */
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { download } from '../../../../node/backups/volumes/download.ts'
import { parseSnapshot } from '../../../../node/backups/volumes/snapshots.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { assertSpace, measureSpareBytes } from '../../../../node/volumes/files/disk-space.ts'
import { startWorld, withJobs } from './fake-jobs.ts'

const GIB = 1024 ** 3
const { statfs } = fs

const replaceStatfs = (replacement: unknown): void => {
  Object.assign(fs, { statfs: replacement })
  syncBuiltinESMExports()
}

test.after.each(() => replaceStatfs(statfs))

test('a restore that would use the reserve is rejected before its download, and holes do not count', async () => {
  replaceStatfs(async () => ({ bsize: GIB, blocks: 100, bavail: 10 }))
  for (const [minor, sizeGib, diskGib, code] of [
    [14, 9, 1, 'E_DISK_FULL'],
    [18, 9, 9, 'E_DISK_FULL'],
    [14, 7, 7, 'E_TIMEOUT'],
    [18, 500, 7, 'E_TIMEOUT'],
  ] as const)
    await withJobs(startWorld(), async ({ deps, faults }) => {
      faults.set('restore data', new Failure('E_TIMEOUT', 'the download has begun'))
      const openForReading: typeof deps.targets.openForReading = async (...args) => ({
        ...(await deps.targets.openForReading(...args)),
        version: { major: 0, minor, text: `0.${minor}.0` },
      })
      const tags = ['at=1', `bytes=${sizeGib * GIB}`, `disk=${diskGib * GIB}`]
      const from = parseSnapshot({ id: 'a', tags }, 'data', { target: 'default' })!
      const job = { name: 'data', from, label: 'restore-r1', signal: deps.stopped, report: () => undefined }
      const targets = { ...deps.targets, openForReading }
      const outcome = await download({ ...deps, targets }, job).catch(thrown => thrown.code)
      assert.is(outcome, code, `${sizeGib} GiB with restic 0.${minor}`)
    })
})

test('a file system that reports no size does not count as full', async () => {
  replaceStatfs(async () => ({ bsize: 4_096, blocks: 0, bavail: 0 }))
  await assertSpace('/', GIB)
  assert.is(await measureSpareBytes('/'), Number.POSITIVE_INFINITY)
})

test.run()
