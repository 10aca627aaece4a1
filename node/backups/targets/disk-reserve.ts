/** Keeps backups from filling a node's disk: they leave a reserve for the node's volumes, images and Raft log. */
import { readdir, rm, statfs } from 'node:fs/promises'
import { join } from 'node:path'

const RESERVE_SHARE = 0.1
const RESERVE_BYTES_MAX = 2 * 1024 ** 3
/** restic writes a pack under this name, and then renames it. */
const PARTIAL_PACK = /^[0-9a-f]{64}-tmp-\d+$/

/** Returns how many bytes backups may still write to the file system of `path`. Negative within the reserve. */
export const measureSpareBytes = async (path: string): Promise<number> => {
  const { bavail, blocks, bsize } = await statfs(path)
  // Some FUSE file systems report no size.
  if (blocks === 0) return Number.POSITIVE_INFINITY
  return bavail * bsize - Math.min(RESERVE_BYTES_MAX, RESERVE_SHARE * blocks * bsize)
}

export const RESERVE_REASON = 'backups leave a tenth of a disk free, or 2 GiB if that is less'

/**
 * Deletes the packs that an interrupted restic was writing to a local repository. Nothing refers to them, and `prune`
 * ignores them. A restic that is still writing one fails to rename it, so its backup never lacks data.
 */
export const removePartialPacks = async (repository: string): Promise<void> => {
  const entries = await readdir(join(repository, 'data'), { recursive: true, withFileTypes: true })
  for (const { parentPath, name } of entries)
    if (PARTIAL_PACK.test(name)) await rm(join(parentPath, name), { force: true })
}
