/** Keeps backups from filling a node's disk: they leave a reserve for the node's volumes, images and Raft log. */
import { statfs } from 'node:fs/promises'

const RESERVE_SHARE = 0.1
const RESERVE_BYTES_MAX = 2 * 1024 ** 3

/** Returns how many bytes backups may still write to the file system of `path`. Negative within the reserve. */
export const measureSpareBytes = async (path: string): Promise<number> => {
  const { bavail, blocks, bsize } = await statfs(path)
  // Some FUSE file systems report no size.
  if (blocks === 0) return Number.POSITIVE_INFINITY
  return bavail * bsize - Math.min(RESERVE_BYTES_MAX, RESERVE_SHARE * blocks * bsize)
}

export const RESERVE_REASON = 'backups leave a tenth of a disk free, or 2 GiB if that is less'
