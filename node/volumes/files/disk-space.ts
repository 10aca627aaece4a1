/** Keeps copies from filling the disk, which they share with live volumes. */
import { statfs } from 'node:fs/promises'
import type { Clock } from '../../async/clock.ts'
import { Failure } from '../../diagnostics/errors.ts'

const MIB = 1024 * 1024
/** A copy must leave this share of the disk free, up to RESERVE_BYTES_MAX. */
const RESERVE_SHARE = 0.05
const RESERVE_BYTES_MAX = 2_048 * MIB
const POLL_MS = 500

const measure = async (
  path: string,
  share = RESERVE_SHARE,
): Promise<{ freeBytes: number; reserveBytes: number }> => {
  const { bavail, blocks, bsize } = await statfs(path)
  return {
    // Some FUSE file systems report no size.
    freeBytes: blocks === 0 ? Number.POSITIVE_INFINITY : bavail * bsize,
    reserveBytes: Math.min(RESERVE_BYTES_MAX, blocks * bsize * share),
  }
}

/** Returns how many bytes a copy may still write to the file system of `path`. Negative within the reserve. */
export const measureSpareBytes = async (path: string, reserveShare?: number): Promise<number> => {
  const { freeBytes, reserveBytes } = await measure(path, reserveShare)
  return freeBytes - reserveBytes
}

const diskFull = (path: string, requiredBytes: number, freeBytes: number): Failure =>
  new Failure('E_DISK_FULL', {
    message: 'there is not enough disk space for a copy of the volume',
    why: `${path} requires ${Math.ceil(requiredBytes / MIB)} MiB including a reserve, and ${Math.floor(freeBytes / MIB)} MiB are free`,
    try: 'free disk space on the node, or enlarge its disk',
  })

/** Throws E_DISK_FULL unless `bytes` more fit on the file system of `path`, with the reserve. */
export const assertSpace = async (path: string, bytes: number): Promise<void> => {
  const { freeBytes, reserveBytes } = await measure(path)
  if (bytes > 0 && freeBytes < bytes + reserveBytes) throw diskFull(path, bytes + reserveBytes, freeBytes)
}

/** Runs `act`, and aborts it with E_DISK_FULL if half of the reserve is used, because files grow while they are copied. */
export const watchingSpace = async <T>(
  path: string,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
  act: (signal: AbortSignal) => Promise<T>,
): Promise<T> => {
  const full = new AbortController()
  const poll = (): void => {
    cancel = clock.after(POLL_MS, poll)
    measure(path).then(
      ({ freeBytes, reserveBytes }) => {
        if (freeBytes < reserveBytes / 2) full.abort(diskFull(path, reserveBytes, freeBytes))
      },
      thrown => full.abort(thrown),
    )
  }
  let cancel = clock.after(POLL_MS, poll)
  try {
    return await act(AbortSignal.any([signal, full.signal]))
  } catch (thrown) {
    throw full.signal.aborted ? full.signal.reason : thrown
  } finally {
    cancel()
  }
}
