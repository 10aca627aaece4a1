/** Backs up the Raft log and the snapshots into a subdirectory of the data directory, before the node replaces them. */
import { existsSync } from 'node:fs'
import { cp, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { SqliteLog } from '../consensus/disk/sqlite-log.ts'
import { classifyError, failureOfDiskError } from '../consensus/disk-failure.ts'
import { Failure } from '../diagnostics/errors.ts'

/** To roll back to the copy, stop the node, remove its raft.db-wal, and move the copied files over the current ones. */
export const backUpLogIn =
  (dataDirectory: string, log: SqliteLog) =>
  async (name: string): Promise<string> => {
    const copy = join(dataDirectory, name)
    const snapshots = join(dataDirectory, 'snapshots')
    try {
      await mkdir(copy, { recursive: true, mode: 0o700 })
      await log.copyTo(copy)
      if (existsSync(snapshots)) await cp(snapshots, join(copy, 'snapshots'), { recursive: true })
      return copy
    } catch (thrown) {
      throw thrown instanceof Failure ? thrown : failureOfDiskError(classifyError(copy, thrown))
    }
  }
