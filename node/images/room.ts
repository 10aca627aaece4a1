/**
 * Evicts images and build cache before the engine's disk fills up. The less space is left, the more may go: first what nothing needs, then what
 * only saves time, then the builds of earlier versions, and the rollback targets last. What a workload runs always stays.
 */
import type { NodeId, State } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { measureDisk, type Space } from '../presence/disk-watch.ts'
import type { BuildStore, ImagePeers, ImageStore, SpaceNeed } from '../runtime/image-store.ts'
import { exactName } from '../runtime/images/name.ts'
import { type EvictionTier, findEvictable } from './eviction.ts'
import { isBuilt, listImageUses, namedImages } from './names.ts'

const CHECK_MS = 60_000
const GIGABYTE = 1_000_000_000

/** Free space: a share of the disk, or a number of bytes if that is less. */
type Level = { readonly share: number; readonly bytes: number }
/** Eviction starts below `low`, and stops at `enough`. */
type Watermarks = { readonly low: Level; readonly enough: Level }

/** Kubernetes begins at 85 % used as well, and ends at 80 %. Large disks need no such share. */
const FOR_UNUSED: Watermarks = {
  low: { share: 0.15, bytes: 10 * GIGABYTE },
  enough: { share: 0.2, bytes: 15 * GIGABYTE },
}
const FOR_USEFUL: Watermarks = {
  low: { share: 0.15, bytes: 2 * GIGABYTE },
  enough: { share: 0.2, bytes: 3 * GIGABYTE },
}
const FOR_ROLLBACK: Level = { share: 0.1, bytes: GIGABYTE }

/** An image takes this many times its size while it is built or copied: as an archive, unpacked, and in the cache. */
const PEAK_FACTOR = 3
/** After a build has found the disk full, nobody knows how much it needs. */
const AFTER_FAILURE_BYTES = 15 * GIGABYTE
/** Cache that no build has used for this long counts as unused. */
const STALE_CACHE_MS = 24 * 3_600_000
/** The oldest are forgotten. A keeper may then copy one of them once more. */
const EVICTED_MAX = 1_000

export type RoomDeps = {
  readonly self: NodeId
  /** Without `builds`, it only pulls. */
  readonly images: Pick<ImageStore, 'removeUnused'> & { readonly builds?: BuildStore }
  /** Where the engine keeps them. */
  readonly directory: string
  state(): Pick<State, 'workloads' | 'objects'>
  readonly clock: Clock
  readonly log: Log
  readonly measure?: typeof measureDisk
}

export type ImageRoom = Pick<ImagePeers, 'makeRoom' | 'measureDisk'> & {
  hasEvicted(id: string): boolean
  stop(): void
}

const hasLess = ({ freeBytes, totalBytes }: Space, level: Level, neededBytes = 0): boolean =>
  freeBytes < Math.max(neededBytes, Math.min(level.bytes, level.share * totalBytes))

export const createImageRoom = (deps: RoomDeps): ImageRoom => {
  const { self, images, directory, state, clock, log, measure = measureDisk } = deps
  const { builds } = images
  const evicted = new Set<string>()

  const isShort = async (level: Level, neededBytes: number): Promise<boolean> => {
    const room = await measure(directory)
    return room !== null && hasLess(room, level, neededBytes)
  }

  /** Whether anything went. */
  const clean = async ({ isFull, imageBytes }: SpaceNeed): Promise<boolean> => {
    const peakBytes = imageBytes === undefined ? 0 : isFull ? AFTER_FAILURE_BYTES : PEAK_FACTOR * imageBytes
    if (!isFull && !(await isShort(FOR_UNUSED.low, peakBytes))) return false
    const removed: string[] = []
    let cacheBytes = 0
    const prune = async (unusedForMs: number): Promise<void> => {
      cacheBytes += (await builds?.pruneCache(unusedForMs)) ?? 0
    }
    const evict = async (tier: EvictionTier, isNeeded: () => Promise<boolean>): Promise<void> => {
      if (builds === undefined || !(await isNeeded())) return
      const how = { tier, nowMs: clock.wallMs() }
      for (const build of findEvictable(state(), await builds.list(), how)) {
        // A removal takes a while, and a workload may come meanwhile.
        if (findEvictable(state(), [build], how).length === 0 || !(await builds.remove(build))) continue
        removed.push(build.tags[0] ?? build.id)
        evicted.add(build.id)
        for (const oldest of evicted) if (evicted.size > EVICTED_MAX) evicted.delete(oldest)
        // The cache holds on to the layers of the image.
        if (tier !== 'unused') await prune(0)
        if (!(await isNeeded())) return
      }
    }

    const lacksForUnused = (): Promise<boolean> => isShort(FOR_UNUSED.enough, peakBytes)
    await evict('unused', lacksForUnused)
    removed.push(
      ...(await images.removeUnused({
        isWanted: name => wantedImages(state(), self).has(name),
        isEnough: async () => !(await lacksForUnused()),
      })),
    )
    if (builds !== undefined && (await lacksForUnused())) await prune(STALE_CACHE_MS)
    if (builds !== undefined && (await isShort(FOR_USEFUL.low, peakBytes))) {
      await prune(0)
      await evict('older', () => isShort(FOR_USEFUL.enough, peakBytes))
      await evict('rollback', () => isShort(FOR_ROLLBACK, (imageBytes ?? 0) * (isFull ? PEAK_FACTOR : 1)))
    }
    if (removed.length === 0 && cacheBytes === 0) return false
    log.info('unused images removed, because their disk filled up', {
      images: removed.join(', '),
      cacheBytes,
    })
    return true
  }

  /** One eviction at a time. Callers with the same need share the next one. */
  let last: Promise<unknown> = Promise.resolve()
  const waiting = new Map<string, Promise<boolean>>()
  const makeRoom: ImagePeers['makeRoom'] = async need => {
    const { isFull, imageBytes } = need
    if (!isFull && !(await isShort(FOR_UNUSED.low, PEAK_FACTOR * (imageBytes ?? 0)))) return false
    const key = `${isFull} ${imageBytes}`
    const known = waiting.get(key)
    if (known !== undefined) return known
    const next = last
      .then(() => {
        waiting.delete(key)
        return clean(need)
      })
      .catch(thrown => {
        log.warn('unused images not removed', { error: messageOf(thrown) })
        return false
      })
    waiting.set(key, next)
    last = next
    return next
  }

  let cancel = (): void => undefined
  let isOver = false
  const check = async (): Promise<void> => {
    await makeRoom({ isFull: false })
    if (!isOver) cancel = clock.after(CHECK_MS, () => void check())
  }
  void check()
  return {
    makeRoom,
    async measureDisk() {
      const room = await measure(directory)
      return (
        room && {
          freeBytes: room.freeBytes,
          totalBytes: room.totalBytes,
          isLow: hasLess(room, FOR_USEFUL.low),
        }
      )
    },
    hasEvicted: id => evicted.has(id),
    stop() {
      isOver = true
      cancel()
    },
  }
}

/**
 * The images of workloads that are to run, also of versions that are being replaced, and those that this node keeps for the others. A built
 * image cannot be pulled again, so it is also wanted by a stopped workload, and for a rollback.
 */
const wantedImages = (state: ReturnType<RoomDeps['state']>, self: NodeId): ReadonlySet<string> => {
  const kept = namedImages(state).filter(({ keepers }) => keepers.includes(self))
  const wanted = new Set(kept.map(({ name, id }) => exactName(name, id)))
  for (const { workload, image, imageDigest, role } of listImageUses(state)) {
    const isRun = role === 'current' && state.workloads.get(workload)?.stopped === false
    if (isRun || (role !== 'older' && isBuilt(state, image, imageDigest)))
      wanted.add(exactName(image, imageDigest))
  }
  return wanted
}
