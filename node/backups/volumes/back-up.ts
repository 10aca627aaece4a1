/**
 * Backs up a group of volumes: runs the hooks around one capture, uploads each volume to its repository, and records each
 * outcome in the volume's status. A failing upload does not keep the group's other volumes from theirs.
 */
import { basename, dirname } from 'node:path'
import {
  type BackupRepository,
  type BackupStatus,
  isSame,
  VOLUME_KIND,
  type VolumeObject,
  volumeRefOf,
} from '../../../scheduler/index.ts'
import { conflict, Failure, failureOf, messageOf } from '../../diagnostics/errors.ts'
import type { Capture } from '../../volumes/files/volume-files.ts'
import type { Repository } from '../targets/repository.ts'
import { planHooks, withHooks } from './hooks.ts'
import { type JobDeps, SUBMIT_TIMEOUT_MS } from './job-deps.ts'
import { applyRetention } from './retention.ts'
import { formatTags, measureBytes, repositoryPathOf, scheduleTagOf } from './snapshots.ts'
import { type BackupOrder, type CreatedBackup, type Report, shortIdOf } from './volume-backups.ts'

/** The exit code of restic for a snapshot that lacks some files. */
const INCOMPLETE = 3
/** The limit for a failure's text in the replicated state. */
const MESSAGE_LENGTH_MAX = 500

type RecordedOutcome = Pick<BackupStatus, 'last' | 'failure'> & { readonly repository?: BackupRepository }
type Member = { readonly row: VolumeObject; readonly repository: Repository }
type Upload = { readonly backup: CreatedBackup; readonly fileCount: number }
type Job = { readonly deps: JobDeps; readonly order: BackupOrder; readonly report: Report }

/** Throws the first failure, after it has backed up all that it can. */
export const backUp = async (
  deps: JobDeps,
  order: BackupOrder,
  report: Report,
): Promise<readonly CreatedBackup[]> => {
  const { consensus, targets, stopped } = deps
  const job = { deps, order, report }
  const rows = order.names.map(name => {
    const row = VOLUME_KIND.get(consensus.state(), name)
    if (row?.spec.node === deps.self) return row
    throw conflict({ message: `volume ${name} is no longer on this node`, try: 'tutti volume ls' })
  })
  const failures = new Map<VolumeObject, Failure>()
  const fail = (row: VolumeObject) => (thrown: unknown) => {
    if (!failures.has(row)) failures.set(row, failureOf(thrown))
  }
  const members: Member[] = []
  const uploads = new Map<Member, Upload>()
  try {
    await deps.checkSource(order.names)
    // The repositories are opened first, so that an unreachable target does not pause the pod for nothing.
    for (const row of rows) {
      const target = order.target ?? row.spec.policy?.backup?.target
      await targets
        .openForWriting(target, repositoryPathOf(row.spec.name), stopped)
        .then(repository => void members.push({ row, repository }), fail(row))
    }
    if (members.length > 0) {
      const afterFailure = await withCapture(job, rows, async capture => {
        for (const member of members)
          await upload(job, member, capture).then(done => void uploads.set(member, done), fail(member.row))
      })
      for (const [member, done] of uploads) {
        await recordSuccess(deps, member.row, done.backup).catch(fail(member.row))
        await maintain(job, member, done).catch(fail(member.row))
      }
      if (afterFailure !== null) throw afterFailure
    }
  } catch (thrown) {
    for (const row of rows) fail(row)(thrown)
  } finally {
    await Promise.all(members.map(({ repository }) => repository.close()))
  }
  for (const [row, failure] of failures) if (!stopped.aborted) await recordFailure(deps, row, failure)
  const [failure] = failures.values()
  if (failure !== undefined) throw failure
  return [...uploads.values()].map(({ backup }) => backup)
}

/** Throws if the volume's files were replaced since `row` was read, because a capture may then have either or none. */
const checkLineage = ({ consensus }: JobDeps, row: VolumeObject): void => {
  const current = VOLUME_KIND.get(consensus.state(), row.spec.name)
  if (current === undefined || !isSame(volumeRefOf(current), volumeRefOf(row)))
    throw conflict({
      message: `the files of volume ${row.spec.name} were replaced during the backup`,
      try: `tutti volume backup ${row.spec.name}`,
    })
}

/** Returns the failure of an `after` hook, if there was one. */
const withCapture = async (
  { deps, order: { names }, report }: Job,
  rows: readonly VolumeObject[],
  act: (capture: Capture) => Promise<void>,
): Promise<Failure | null> => {
  const files = await deps.files()
  const hooks = planHooks(deps.consensus.state(), deps.self, names)
  const policies = rows.flatMap(({ spec }) => spec.policy?.backup ?? [])
  const pause = policies.length === 0 || policies.some(policy => policy.pause !== false)
  const { result: capture, afterFailure } = await withHooks(deps, { hooks, report }, () => {
    report({ volume: names.join(', '), phase: 'capture' })
    return files.capture(names, { pause, signal: deps.stopped })
  })
  try {
    // After a failover, this node's files have diverged, and must not become the newest backup.
    await deps.checkSource(names)
    for (const row of rows) checkLineage(deps, row)
    await act(capture)
    return afterFailure
  } finally {
    await capture.release()
    // A capture may be a full copy, which pays off only if another follows.
    for (const { spec } of rows)
      if (spec.policy?.backup === undefined && (spec.policy?.replicas ?? 1) < 2)
        await files
          .discardCaptures(spec.name)
          .catch(thrown =>
            deps.log.warn('failed to delete a capture', { volume: spec.name, error: messageOf(thrown) }),
          )
  }
}

const upload = async (
  { deps, order, report }: Job,
  { row, repository }: Member,
  capture: Capture,
): Promise<Upload> => {
  const { name: volume } = row.spec
  const { location, host, warnings } = repository
  const { stopped: signal } = deps
  const path = capture.pathOf(volume)
  report({ volume, phase: 'upload' })
  const facts = {
    atMs: Math.floor(capture.asOfMs),
    bytes: await measureBytes(path, signal),
    diskBytes: await measureBytes(path, signal, 'disk'),
    group: order.names.filter(name => name !== volume),
  }
  const tags = [...formatTags(facts), ...(order.isScheduled ? [scheduleTagOf(row)] : [])]
  let summary: Readonly<Record<string, unknown>> = {}
  const onMessage = (message: typeof summary): void => {
    if (message.message_type === 'summary') summary = message
    if (message.message_type === 'status')
      report({ volume, phase: 'upload', doneBytes: Number(message.bytes_done ?? 0), totalBytes: facts.bytes })
  }
  // restic picks the last snapshot with this host and path as the parent, and reads only the files that changed since.
  const args = ['backup', '--json', '--host', host, ...tags.map(tag => `--tag=${tag}`), '--', basename(path)]
  await repository.run(args, { cwd: dirname(path), signal, onMessage }).catch(async (thrown: unknown) => {
    // If restic cannot read a file, it fails but saves a snapshot without it, which would pass for a backup.
    if (failureOf(thrown).facts.exitCode === INCOMPLETE && typeof summary.snapshot_id === 'string')
      await repository.run(['forget', summary.snapshot_id]).catch(() => undefined)
    throw thrown
  })
  const { snapshot_id: snapshot, data_added: added = 0, total_files_processed: fileCount = 0 } = summary
  if (typeof snapshot !== 'string')
    throw new Failure('E_BACKUP_FAILED', `restic reported no snapshot of volume ${volume}`)
  const { isScheduled } = order
  const { pausedMs } = capture
  return {
    backup: {
      ...facts,
      volume,
      snapshot,
      isScheduled,
      location,
      addedBytes: Number(added),
      pausedMs,
      warnings,
    },
    fileCount: Number(fileCount),
  }
}

const maintain = async (
  { deps, order, report }: Job,
  { row, repository }: Member,
  done: Upload,
): Promise<void> => {
  const { volume, atMs } = done.backup
  if (order.isVerified) {
    report({ volume, phase: 'verify' })
    await repository.run(['check', '--read-data'], { signal: deps.stopped })
  }
  // The current policy, because the user may have raised the retention during the upload.
  const keep = VOLUME_KIND.get(deps.consensus.state(), volume)?.spec.policy?.backup?.keep
  // Backups of a volume that has lost all its files must not displace those that have them.
  if (!order.isScheduled || keep === undefined || done.fileCount === 0) return
  const previousMs = row.status?.backup?.last?.atMs ?? atMs
  await applyRetention(repository, { keep, tag: scheduleTagOf(row), atMs, previousMs }, deps.stopped)
}

const record = async (
  { consensus, self, clock }: JobDeps,
  row: VolumeObject,
  outcome: RecordedOutcome,
): Promise<void> => {
  const { spec, createdIndex } = row
  // A rejection means that the volume was removed or has moved. The backup remains valid.
  await consensus.submit(
    { type: 'volume/BackedUp', name: spec.name, createdIndex, node: self, atMs: clock.wallMs(), ...outcome },
    { timeoutMs: SUBMIT_TIMEOUT_MS },
  )
}

const recordSuccess = (deps: JobDeps, row: VolumeObject, backup: CreatedBackup): Promise<void> => {
  const { volume, atMs, bytes, addedBytes, location } = backup
  const id = shortIdOf(backup)
  deps.log.info('a volume was backed up', { volume, backup: id, target: location.target, addedBytes })
  return record(deps, row, { last: { id, atMs, bytes: bytes ?? 0, addedBytes }, repository: location })
}

const recordFailure = async (
  deps: JobDeps,
  row: VolumeObject,
  { code, message: what, why }: Failure,
): Promise<void> => {
  const isSafe = why !== undefined && code !== 'E_BACKUP_HOOK'
  const message = (isSafe ? `${what}: ${why}` : what).slice(0, MESSAGE_LENGTH_MAX)
  const volume = row.spec.name
  deps.log.warn('the backup of a volume failed', { volume, code, error: message })
  // Another node is responsible now, and its backups have not failed.
  if (VOLUME_KIND.get(deps.consensus.state(), volume)?.spec.node !== deps.self) return
  await record(deps, row, { failure: { atMs: deps.clock.wallMs(), code, message } }).catch(thrown =>
    deps.log.warn('failed to record a failed backup', { volume, error: messageOf(thrown) }),
  )
}
