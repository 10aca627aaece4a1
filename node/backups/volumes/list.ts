/** Lists a volume's backups from all repositories that may have some. The volume itself need not exist. */
import { Failure, failureOf, hasCode } from '../../diagnostics/errors.ts'
import { listRepositories, type RepositoryLocation } from '../records.ts'
import type { JobDeps } from './job-deps.ts'
import { parseSnapshot, repositoryPathOf, type Snapshot } from './snapshots.ts'
import type { Backup, BackupQuery, VolumeBackups } from './volume-backups.ts'

const listAt = async (
  { targets }: JobDeps,
  location: RepositoryLocation,
  { name, signal }: BackupQuery,
): Promise<readonly Backup[]> => {
  const repository = await targets.openForReading(location, repositoryPathOf(name))
  const output = await repository.run(['snapshots', '--json'], { signal }).finally(() => repository.close())
  const snapshots: readonly Snapshot[] | null = JSON.parse(String(output))
  return (snapshots ?? []).flatMap(snapshot => parseSnapshot(snapshot, name, location) ?? [])
}

export const listBackups = async (deps: JobDeps, query: BackupQuery): ReturnType<VolumeBackups['list']> => {
  const { name, target: wanted, signal } = query
  const state = deps.consensus.state()
  const path = repositoryPathOf(name)
  const isWanted = ({ target }: RepositoryLocation): boolean => (wanted ?? target) === target
  const backups = new Map<string, Backup>()
  const failures: Failure[] = []
  for (const location of (await deps.targets.find(path)).filter(isWanted))
    try {
      // Several nodes may mount one directory, and then report the same snapshots.
      for (const backup of await listAt(deps, location, query))
        if (!backups.has(backup.snapshot)) backups.set(backup.snapshot, backup)
    } catch (thrown) {
      signal.throwIfAborted()
      if (!hasCode(thrown, 'E_NOT_FOUND')) failures.push(failureOf(thrown))
    }
  for (const known of listRepositories(state).filter(each => each.path === path && isWanted(each))) {
    const node = known.node === undefined ? undefined : state.nodes.get(known.node)
    if (node !== undefined && node.state !== 'alive')
      failures.push(
        new Failure('E_UNREACHABLE', {
          message: `node ${node.name} has backups of volume ${name}, and is ${node.state}`,
          try: 'tutti nodes',
        }),
      )
  }
  return { backups: [...backups.values()].sort((a, b) => b.atMs - a.atMs), failures }
}
