/** Downloads a backup into a side directory of a volume, and verifies it. The live files are not touched. */
import { readdir, rename } from 'node:fs/promises'
import { join } from 'node:path'
import { pause } from '../../async/stream.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { measureSpareBytes } from '../../volumes/files/disk-space.ts'
import type { Repository } from '../targets/repository.ts'
import type { JobDeps } from './job-deps.ts'
import { measureBytes, repositoryPathOf } from './snapshots.ts'
import { type Backup, type Report, shortIdOf } from './volume-backups.ts'

const DISK_CHECK_MS = 200
/** The pause between measurements of the download, for versions of restic that report no progress. */
const MEASURE_EVERY_MS = 2_000
/** The minor versions of restic that introduced `restore --sparse`, and progress as JSON. */
const SPARSE_SINCE = 15
const PROGRESS_SINCE = 16

/** The side `label` has files only once they are complete. Until then they are in this one. */
export const partialLabelOf = (label: string): string => `${label}-partial`

type Download = {
  readonly name: string
  readonly from: Backup
  readonly label: string
  readonly signal: AbortSignal
  readonly report: Report
}

const isAtLeast = ({ version }: Repository, minor: number): boolean =>
  version.major > 0 || version.minor >= minor

const noSpace = ({ name, from }: Download): Failure =>
  new Failure('E_DISK_FULL', {
    message: `this node has too little disk space to restore volume ${name}`,
    why: `the backup${from.bytes === null ? '' : ` has ${Math.ceil(from.bytes / 1024 ** 2)} MiB, and`} is downloaded beside the current files, where it must leave a reserve for the live volumes`,
    try: 'free disk space, or choose another node with --on',
  })

export const download = async (deps: JobDeps, job: Download): Promise<void> => {
  const { name, from, label } = job
  const files = await deps.files()
  const partial = await files.side(name, partialLabelOf(label))
  const repository = await deps.targets.openForReading(from.location, repositoryPathOf(from.volume))
  try {
    await runRestore(deps, job, repository, partial)
  } finally {
    await repository.close()
  }
  const [root, ...others] = await readdir(partial, { withFileTypes: true })
  if (root?.isDirectory() !== true || others.length > 0)
    throw new Failure('E_BACKUP_DAMAGED', {
      message: `backup ${shortIdOf(from)} is not the backup of a volume`,
      why: 'it must contain exactly one directory',
      try: `restore another one: tutti volume backups ${from.volume}`,
    })
  await rename(join(partial, root.name), await files.side(name, label))
  // restic flushes nothing, and a committed restore is activated even after a power failure.
  await files.flushSide(name, label)
  await files.removeSide(name, partialLabelOf(label))
}

const runRestore = async (
  { clock }: JobDeps,
  job: Download,
  repository: Repository,
  into: string,
): Promise<void> => {
  const { name: volume, from, report } = job
  const isSparse = isAtLeast(repository, SPARSE_SINCE)
  const hasProgress = isAtLeast(repository, PROGRESS_SINCE)
  // A sparse file may need far less than its size.
  const requiredBytes = (isSparse ? from.diskBytes : from.bytes) ?? 0
  if ((await measureSpareBytes(into)) < requiredBytes) throw noSpace(job)
  const ended = new AbortController()
  const signal = AbortSignal.any([job.signal, ended.signal])
  const show = (doneBytes: number | null): void => {
    if (doneBytes !== null && !signal.aborted)
      report({ volume, phase: 'download', doneBytes, totalBytes: from.bytes })
  }
  const repeat = async (everyMs: number, act: () => Promise<void>): Promise<void> => {
    for (await pause(clock, everyMs, signal); !signal.aborted; await pause(clock, everyMs, signal))
      await act().catch(thrown => ended.abort(thrown))
  }
  show(0)
  void repeat(DISK_CHECK_MS, async () => {
    if ((await measureSpareBytes(into)) < 0) throw noSpace(job)
  })
  if (!hasProgress) void repeat(MEASURE_EVERY_MS, async () => show(await measureBytes(into, signal)))
  const options = ['--verify', ...(isSparse ? ['--sparse'] : []), ...(hasProgress ? ['--json'] : [])]
  try {
    await repository.run(['restore', from.snapshot, '--target', into, ...options], {
      signal,
      onMessage: ({ bytes_restored: bytes }) => show(typeof bytes === 'number' ? bytes : null),
    })
  } catch (thrown) {
    // A restore writes nothing to the target, so the full disk is this node's.
    throw thrown instanceof Failure && thrown.code === 'E_BACKUP_FULL' ? noSpace(job) : thrown
  } finally {
    ended.abort()
  }
}
