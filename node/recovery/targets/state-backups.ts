/** Backs up the cluster's state to each target: the file that `tutti backup` writes, as a restic snapshot. */
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type BackupHead, createBackup } from '../../api/operations/recovery/backup.ts'
import {
  putRecord,
  STATE_BACKUP_KIND,
  STATE_FILE,
  STATE_PATH,
  type StateBackupRecord,
  TARGET_TAG,
} from '../../backups/records.ts'
import { digestInputs, listStateBackups } from '../../backups/state-health.ts'
import type { Repository } from '../../backups/targets/repository.ts'
import { writeRecord } from '../../backups/targets/vault-keys.ts'
import { Failure, failureOf } from '../../diagnostics/errors.ts'
import { encodeBackup } from '../backup-file.ts'
import type { RecoveryParts, Task } from './parts.ts'
import { isStateBackupDue } from './state-due.ts'

type Last = NonNullable<StateBackupRecord['last']>

const ATTEMPT_MS_MAX = 900_000
const BARRIER_TIMEOUT_MS = 30_000
const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS
const RETENTION = ['--keep-last=10', '--keep-hourly=24', '--keep-daily=14', '--keep-weekly=8']

export const listStateTasks = (parts: RecoveryParts): readonly Task[] => {
  const state = parts.consensus.state()
  const nowMs = parts.clock.wallMs()
  return listStateBackups(state, nowMs)
    .filter(({ target }) => isStateBackupDue(state, target, nowMs))
    .map(({ target }) => ({
      key: `state ${target} ${digestInputs(state)}`,
      lane: `target ${target}`,
      run: () => attempt(parts, target),
    }))
}

const attempt = async (parts: RecoveryParts, target: string): Promise<void> => {
  const { consensus, clock, stopped } = parts
  const read = (): StateBackupRecord =>
    STATE_BACKUP_KIND.read(consensus.state(), target) ?? { sinceMs: clock.wallMs() }
  const write = (record: StateBackupRecord) =>
    writeRecord(parts, putRecord(STATE_BACKUP_KIND, target, record))
  const timeout = AbortSignal.timeout(ATTEMPT_MS_MAX)
  const signal = AbortSignal.any([stopped, timeout])
  let repository: Repository | undefined
  try {
    repository = await (await parts.targets()).openForWriting(target, STATE_PATH, signal)
    const { sinceMs, last: previous } = read()
    const last = await backUp(parts, repository, signal)
    await write({ sinceMs, last })
    await applyRetention(repository, previous ?? last, last, signal).catch((thrown: unknown) =>
      parts.log.warn('failed to prune backups of the state', { target, error: failureOf(thrown).message }),
    )
  } catch (thrown) {
    const { code, message, why } = failureOf(thrown, 'E_BACKUP_FAILED')
    const failure = {
      atMs: clock.wallMs(),
      code,
      message: why === undefined ? message : `${message}: ${why}`,
    }
    const known = read().failure
    if (!stopped.aborted && (known?.code !== code || failure.atMs - known.atMs > HOUR_MS))
      await write({ ...read(), failure })
    throw thrown
  } finally {
    await repository?.close()
  }
}

const backUp = async (parts: RecoveryParts, repository: Repository, signal: AbortSignal): Promise<Last> => {
  const { consensus, clock } = parts
  const { target, node } = repository.location
  // A deposed leader must not make its outdated state the newest backup.
  await consensus.barrier({ timeoutMs: BARRIER_TIMEOUT_MS })
  const inputs = digestInputs(consensus.state())
  let head!: BackupHead
  const chunks: Buffer[] = []
  for await (const line of createBackup(consensus.state(), consensus.status(), parts.node, clock))
    if (line.type === 'head') head = line
    else chunks.push(Buffer.from(line.base64, 'base64'))
  const { type: _, ...header } = head
  // restic would store a truncated file if it read standard input while this daemon dies.
  const cwd = join(parts.dataDirectory, 'restic', 'tmp', `state-${target}`)
  let id: unknown
  try {
    await mkdir(cwd, { recursive: true, mode: 0o700 })
    await writeFile(join(cwd, STATE_FILE), encodeBackup({ header, state: Buffer.concat(chunks) }), {
      mode: 0o600,
    })
    const flags = ['--json', '--force', '--host', repository.host, '--tag', `${TARGET_TAG}${target}`]
    await repository.run(['backup', ...flags, STATE_FILE], {
      cwd,
      signal,
      onMessage: message => {
        id = message.snapshot_id ?? id
      },
    })
  } finally {
    await rm(cwd, { recursive: true, force: true })
  }
  if (typeof id !== 'string') throw new Failure('E_BACKUP_FAILED', 'restic has reported no snapshot')
  return { id: id.slice(0, 8), atMs: head.takenAtMs, index: head.index, inputs, ...(node ? { node } : {}) }
}

/** Forgets snapshots with the first backup of each hour, and prunes their data with the first of each day. */
const applyRetention = async (repository: Repository, previous: Last, last: Last, signal: AbortSignal) => {
  const begins = (periodMs: number): boolean =>
    Math.floor(previous.atMs / periodMs) !== Math.floor(last.atMs / periodMs)
  if (begins(HOUR_MS))
    await repository.run(['forget', '--host', repository.host, '--group-by=host', ...RETENTION], { signal })
  if (begins(DAY_MS)) await repository.run(['prune'], { signal })
}
