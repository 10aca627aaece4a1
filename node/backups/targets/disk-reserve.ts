/** Keeps backups from filling a node's disk: they leave a reserve for the node's volumes, images and Raft log. */
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { measureSpareBytes as measureWithReserve } from '../../volumes/files/disk-space.ts'

const RESERVE_SHARE = 0.1
/** restic writes a pack under this name, and then renames it. */
const PARTIAL_PACK = /^[0-9a-f]{64}-tmp-\d+$/

/** Returns how many bytes backups may still write to the file system of `path`. Negative within the reserve. */
export const measureSpareBytes = (path: string): Promise<number> => measureWithReserve(path, RESERVE_SHARE)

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
