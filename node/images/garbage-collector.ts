/**
 * Image garbage collection. Evicts images and build cache before the engine's disk fills up. As free space shrinks,
 * more becomes evictable: first what is unused, then the build cache, then builds of older workload versions, and
 * rollback targets last. Images that a workload runs are never evicted.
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

/** A threshold of free space: the smaller of a fraction of the disk and a number of bytes. */
type Level = { readonly share: number; readonly bytes: number }
/** Eviction starts below `low`, and stops at `enough`. */
type Watermarks = { readonly low: Level; readonly enough: Level }

/**
 * Like the kubelet, starts at 85 % disk usage and stops at 80 %. The byte limits apply to large disks, which need no
 * such fraction.
 */
const FOR_UNUSED: Watermarks = {
  low: { share: 0.15, bytes: 10 * GIGABYTE },
  enough: { share: 0.2, bytes: 15 * GIGABYTE },
}
const FOR_USEFUL: Watermarks = {
  low: { share: 0.15, bytes: 2 * GIGABYTE },
  enough: { share: 0.2, bytes: 3 * GIGABYTE },
}
const FOR_ROLLBACK: Level = { share: 0.1, bytes: GIGABYTE }

/**
 * Building or copying an image temporarily takes this multiple of its size: as an archive, unpacked, and in the cache.
 */
const PEAK_FACTOR = 3
/** The space to free after a build has failed on a full disk, since the size it needs is unknown. */
const AFTER_FAILURE_BYTES = 15 * GIGABYTE
/** Cache that no build has used for this long counts as unused. */
const STALE_CACHE_MS = 24 * 3_600_000
/**
 * How many evicted image IDs are remembered. Beyond that the oldest are dropped, and replication may copy them again.
 */
const EVICTED_MAX = 1_000

export type ImageGcDeps = {
  readonly self: NodeId
  /** `builds` is absent if the runtime can only pull images. */
  readonly images: Pick<ImageStore, 'removeUnused'> & { readonly builds?: BuildStore }
  /** The directory in which the engine stores images. */
  readonly directory: string
  state(): Pick<State, 'workloads' | 'objects'>
  readonly clock: Clock
  readonly log: Log
  readonly measure?: typeof measureDisk
}

export type ImageGc = Pick<ImagePeers, 'freeSpace' | 'measureDisk'> & {
  hasEvicted(id: string): boolean
  stop(): void
}

const hasLess = ({ freeBytes, totalBytes }: Space, level: Level, neededBytes = 0): boolean =>
  freeBytes < Math.max(neededBytes, Math.min(level.bytes, level.share * totalBytes))

export const createImageGc = (deps: ImageGcDeps): ImageGc => {
  const { self, images, directory, state, clock, log, measure = measureDisk } = deps
  const { builds } = images
  const evicted = new Set<string>()

  const isShort = async (level: Level, neededBytes: number): Promise<boolean> => {
    const room = await measure(directory)
    return room !== null && hasLess(room, level, neededBytes)
  }

  /** Runs one garbage collection. Returns whether anything was removed. */
  const collect = async ({ isFull, imageBytes }: SpaceNeed): Promise<boolean> => {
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
        // Checks again, because each removal takes a while and a workload may have started to use the image.
        if (findEvictable(state(), [build], how).length === 0 || !(await builds.remove(build))) continue
        removed.push(build.tags[0] ?? build.id)
        evicted.add(build.id)
        for (const oldest of evicted) if (evicted.size > EVICTED_MAX) evicted.delete(oldest)
        // The build cache still references the image's layers.
        if (tier !== 'unused') await prune(0)
        if (!(await isNeeded())) return
      }
    }

    const lacksForUnused = (): Promise<boolean> => isShort(FOR_UNUSED.enough, peakBytes)
    await evict('unused', lacksForUnused)
    removed.push(
      ...(await images.removeUnused({
        isWanted: name => requiredImages(state(), self).has(name),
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
    log.info('unused images removed to free disk space', {
      images: removed.join(', '),
      cacheBytes,
    })
    return true
  }

  /** Collections run one at a time. Callers with the same request share the next one (single-flight). */
  let last: Promise<unknown> = Promise.resolve()
  const waiting = new Map<string, Promise<boolean>>()
  const freeSpace: ImagePeers['freeSpace'] = async need => {
    const { isFull, imageBytes } = need
    if (!isFull && !(await isShort(FOR_UNUSED.low, PEAK_FACTOR * (imageBytes ?? 0)))) return false
    const key = `${isFull} ${imageBytes}`
    const known = waiting.get(key)
    if (known !== undefined) return known
    const next = last
      .then(() => {
        waiting.delete(key)
        return collect(need)
      })
      .catch(thrown => {
        log.warn('failed to remove unused images', { error: messageOf(thrown) })
        return false
      })
    waiting.set(key, next)
    last = next
    return next
  }

  let cancel = (): void => undefined
  let isStopped = false
  const check = async (): Promise<void> => {
    await freeSpace({ isFull: false })
    if (!isStopped) cancel = clock.after(CHECK_MS, () => void check())
  }
  void check()
  return {
    freeSpace,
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
      isStopped = true
      cancel()
    },
  }
}

/**
 * Lists the images that must not be removed: those of workloads that should run, including versions that are being
 * replaced, and the replicas that this node holds. A built image cannot be pulled again, so it is also retained for a
 * stopped workload and for a rollback.
 */
const requiredImages = (state: ReturnType<ImageGcDeps['state']>, self: NodeId): ReadonlySet<string> => {
  const replicas = namedImages(state).filter(({ keepers }) => keepers.includes(self))
  const retained = new Set(replicas.map(({ name, id }) => exactName(name, id)))
  for (const { workload, image, imageDigest, role } of listImageUses(state)) {
    const isRun = role === 'current' && state.workloads.get(workload)?.stopped === false
    if (isRun || (role !== 'older' && isBuilt(state, image, imageDigest)))
      retained.add(exactName(image, imageDigest))
  }
  return retained
}
