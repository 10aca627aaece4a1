/**
 * The format of a volume's restic snapshots. A snapshot has one directory, which is the volume's root with its owner, mode
 * and ACLs. Its tags hold what Tutti needs to list it without the cluster's state:
 *
 *   at=MS         the instant of the capture, equal for a group
 *   bytes=N       the size of the files
 *   disk=N        the disk space that the files use
 *   with=NAME     one for each other volume of the group, without the namespace
 *   schedule=ID   marks a scheduled backup. The id differs for a later volume of the same name, whose retention therefore
 *                 leaves this backup alone.
 */
import { execFile } from 'node:child_process'
import { bareName, type ClusterObject, inNamespace, namespaceOf } from '../../../scheduler/index.ts'
import type { RepositoryLocation } from '../records.ts'
import type { Backup } from './volume-backups.ts'

/** The namespace is always part of the path. Otherwise the repository of `prod/data` would be within that of `prod`. */
export const repositoryPathOf = (name: string): string => `volumes/${namespaceOf(name)}/${bareName(name)}`

export const scheduleTagOf = ({ createdIndex, createdAtMs = 0 }: ClusterObject): string =>
  `schedule=${createdIndex}-${createdAtMs}`

export const formatTags = ({
  atMs,
  bytes,
  diskBytes = null,
  group,
}: Pick<Backup, 'atMs' | 'bytes' | 'diskBytes' | 'group'>): readonly string[] => [
  `at=${atMs}`,
  ...(bytes === null ? [] : [`bytes=${bytes}`]),
  ...(diskBytes === null ? [] : [`disk=${diskBytes}`]),
  ...group.map(name => `with=${bareName(name)}`),
]

export type Snapshot = { readonly id: string; readonly tags?: readonly string[] | null }

/** Parses an entry of `restic snapshots --json`. Returns null for a snapshot that Tutti did not write. */
export const parseSnapshot = (
  { id, tags }: Snapshot,
  volume: string,
  location: RepositoryLocation,
): Backup | null => {
  const values = (key: string): string[] =>
    (tags ?? []).flatMap(tag => (tag.startsWith(`${key}=`) ? [tag.slice(key.length + 1)] : []))
  const integer = (key: string): number | null =>
    /^\d{1,15}$/.test(values(key)[0] ?? '') ? Number(values(key)[0]) : null
  const atMs = integer('at')
  if (atMs === null) return null
  const group = values('with').map(name => inNamespace(namespaceOf(volume), name))
  return {
    volume,
    snapshot: id,
    atMs,
    bytes: integer('bytes'),
    diskBytes: integer('disk'),
    isScheduled: values('schedule').length > 0,
    group,
    location,
  }
}

/** Returns the apparent size or the disk usage of a directory tree, or null on failure. Symbolic links are not followed. */
export const measureBytes = (
  path: string,
  signal: AbortSignal,
  kind: 'apparent' | 'disk' = 'apparent',
): Promise<number | null> =>
  new Promise(resolve => {
    execFile('du', ['-s', kind === 'disk' ? '-B1' : '-b', '--', path], { signal }, (_error, output) => {
      const [digits] = /^\d+/.exec(output) ?? []
      resolve(digits === undefined ? null : Number(digits))
    })
  })
