/**
 * Watches the free space of this node's disks. A disk counts as full below a limit, and as usable again with twice as much free space, so
 * that the result does not flap.
 */
import { statfs } from 'node:fs/promises'
import type { DiskProblem } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'

export type Room = {
  readonly freeBytes: number
  readonly totalBytes: number
  readonly freeFiles: number
  /** 0: the file system has no limit of its own. */
  readonly totalFiles: number
}

type WatchedDisk = { readonly path: string; readonly problem: DiskProblem }

const CHECK_MS = 5_000
/**
 * Debounces the disk for images: it counts as full after this many checks in a row, `RECHECK_MS` apart. A pull or build that does not fit fills
 * the disk for a moment and frees it when it fails, which must not keep other pods off the node.
 */
const IMAGES_FULL_CHECKS = 20
const RECHECK_MS = 250
/** With less, writes of the node itself may fail soon. */
const FULL_BYTES = 64 * 1024 * 1024
/** For small disks. */
const FULL_SHARE = 0.05
const FULL_FILES = 1_000

/** `wasFull`: the previous result. */
export const isFull = ({ freeBytes, totalBytes, freeFiles, totalFiles }: Room, wasFull: boolean): boolean => {
  const factor = wasFull ? 2 : 1
  const lacksBytes = freeBytes < factor * Math.min(FULL_BYTES, FULL_SHARE * totalBytes)
  return lacksBytes || freeFiles < factor * Math.min(FULL_FILES, FULL_SHARE * totalFiles)
}

/** Null: unknown, for example for an engine on another machine. */
export const roomAt = async (path: string): Promise<Room | null> => {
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
  /** The data directory. */
  readonly data: string
  /** The engine's images; null: they are not on this machine. */
  readonly images: string | null
  readonly clock: Clock
  readonly measure?: typeof roomAt
}

/** Calls `onChange` with the first problem, and with null after the last one. The returned function ends it. */
export const watchDisks = (
  { data, images, clock, measure = roomAt }: DiskWatch,
  onChange: (problem: DiskProblem | null) => void,
): (() => void) => {
  // The most important first.
  const disks: readonly WatchedDisk[] = [
    { path: data, problem: 'full' },
    ...(images === null ? [] : [{ path: images, problem: 'images' } as const]),
  ]
  let reported: DiskProblem | null = null
  let imagesFullCount = 0
  let isOver = false
  let cancel = (): void => undefined
  const checkAll = async (): Promise<void> => {
    const rooms = await Promise.all(disks.map(({ path }) => measure(path)))
    if (isOver) return
    const full = disks.find(({ problem }, position) => {
      const room = rooms[position] ?? null
      return room !== null && isFull(room, problem === reported)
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
    isOver = true
    cancel()
  }
}
