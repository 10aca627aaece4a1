/**
 * Monitors the free space and inodes of this node's disks, with hysteresis: a disk counts as full below a threshold,
 * and as usable again only at twice the threshold, so that the result does not flap.
 */
import { statfs } from 'node:fs/promises'
import type { DiskProblem } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'

export type Space = {
  readonly freeBytes: number
  readonly totalBytes: number
  readonly freeFiles: number
  /** The number of inodes, or 0 if the file system has no fixed limit. */
  readonly totalFiles: number
}

type WatchedDisk = { readonly path: string; readonly problem: DiskProblem }

const CHECK_MS = 5_000
/**
 * Debounces the image disk: it counts as full only after this many consecutive checks, `RECHECK_MS` apart. A pull or
 * build that does not fit fills the disk briefly and frees the space when it fails, which must not keep other pods off
 * the node.
 */
const IMAGES_FULL_CHECKS = 20
const RECHECK_MS = 250
/** Below this, the daemon's own writes may soon fail. */
const FULL_BYTES = 64 * 1024 * 1024
/** On small disks, the thresholds are capped at this share of the total. */
const FULL_SHARE = 0.05
const FULL_FILES = 1_000

/** `wasFull` is the previous result. */
export const isFull = (
  { freeBytes, totalBytes, freeFiles, totalFiles }: Space,
  wasFull: boolean,
): boolean => {
  const factor = wasFull ? 2 : 1
  const lacksBytes = freeBytes < factor * Math.min(FULL_BYTES, FULL_SHARE * totalBytes)
  return lacksBytes || freeFiles < factor * Math.min(FULL_FILES, FULL_SHARE * totalFiles)
}

/** Returns null if the path cannot be measured, for example for a container engine on another machine. */
export const measureDisk = async (path: string): Promise<Space | null> => {
  const found = await statfs(path).catch(() => null)
  return found === null
    ? null
    : {
        freeBytes: found.bavail * found.bsize,
        totalBytes: found.blocks * found.bsize,
        freeFiles: found.ffree,
        totalFiles: found.files,
      }
}

export type DiskWatch = {
  /** The path of the data directory. */
  readonly data: string
  /** The path of the container engine's image store, or null if it is not on this machine. */
  readonly images: string | null
  readonly clock: Clock
  readonly measure?: typeof measureDisk
}

/**
 * Calls `onChange` when the most important problem changes, and with null when no problem is left. Returns a function
 * that stops the watch.
 */
export const watchDisks = (
  { data, images, clock, measure = measureDisk }: DiskWatch,
  onChange: (problem: DiskProblem | null) => void,
): (() => void) => {
  // Ordered by importance.
  const disks: readonly WatchedDisk[] = [
    { path: data, problem: 'full' },
    ...(images === null ? [] : [{ path: images, problem: 'images' } as const]),
  ]
  let reported: DiskProblem | null = null
  let imagesFullCount = 0
  let isStopped = false
  let cancel = (): void => undefined
  const checkAll = async (): Promise<void> => {
    const spaces = await Promise.all(disks.map(({ path }) => measure(path)))
    if (isStopped) return
    const full = disks.find(({ problem }, position) => {
      const space = spaces[position] ?? null
      return space !== null && isFull(space, problem === reported)
    })
    const problem = full?.problem ?? null
    imagesFullCount = problem === 'images' ? imagesFullCount + 1 : 0
    const isUnconfirmed = problem === 'images' && reported === null && imagesFullCount < IMAGES_FULL_CHECKS
    if (problem !== reported && !isUnconfirmed) {
      reported = problem
      onChange(problem)
    }
    cancel = clock.after(isUnconfirmed ? RECHECK_MS : CHECK_MS, () => void checkAll())
  }
  void checkAll()
  return () => {
    isStopped = true
    cancel()
  }
}
