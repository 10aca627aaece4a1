/** Removes the scheduled backups that a policy no longer keeps. It runs only after a backup has succeeded. */
import type { BackupRetention } from '../../../scheduler/index.ts'
import type { Repository } from '../targets/repository.ts'

/** Pruning rewrites parts of the repository, which costs traffic and locks it. So it runs once in each such period. */
const PRUNE_EVERY_MS = 7 * 86_400_000

export type Retention = {
  readonly keep: BackupRetention
  /** Only snapshots with this tag are removed. */
  readonly tag: string
  /** The instants of the new backup and of the one before it. */
  readonly atMs: number
  readonly previousMs: number
}

export const buildForgetArguments = (
  host: string,
  { keep, tag, atMs, previousMs }: Retention,
): readonly string[] => [
  'forget',
  // One group, although the snapshots have the paths of different nodes.
  ...['--host', host, '--tag', tag, '--group-by', 'host'],
  // The new backup is kept by name, because after a clock error it may not be the last by time.
  ...['--keep-tag', `at=${atMs}`],
  ...Object.entries({ ...keep, last: Math.max(1, keep.last ?? 1) }).map(
    ([unit, count]) => `--keep-${unit}=${count}`,
  ),
  ...(Math.floor(atMs / PRUNE_EVERY_MS) === Math.floor(previousMs / PRUNE_EVERY_MS) ? [] : ['--prune']),
]

/**
 * The check comes first: an incremental backup succeeds even if data that it refers to is missing, and older backups may
 * then be the only good ones.
 */
export const applyRetention = async (
  repository: Repository,
  retention: Retention,
  signal: AbortSignal,
): Promise<void> => {
  await repository.run(['check', '--with-cache'], { signal })
  await repository.run(buildForgetArguments(repository.host, retention), { signal })
}
