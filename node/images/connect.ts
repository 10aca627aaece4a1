/**
 * Peer-to-peer image distribution. A node's runtime can copy an image from another node instead of pulling it. An image
 * that was built or loaded in the cluster exists in no registry, so designated nodes (its `keepers`) hold replicas.
 * `names.ts` records which image each tag refers to, `sources.ts` selects the node to copy from, and
 * `garbage-collector.ts` frees disk space. This file wires them to the runtime, and runs the replication loop.
 */
import type { NodeId, State } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { createPeerApi } from '../peers/peer-api.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { Transport } from '../transport/transport.ts'
import { createImageGc, type ImageGc } from './garbage-collector.ts'
import { imageNamed, isBuilt, listImageUses, namedImages } from './names.ts'
import { createCopyOf } from './sources.ts'

export type ImageParts = {
  readonly self: NodeId
  readonly runtime: Runtime
  /** The engine's image directory. Null if the engine is on another machine, or the runtime has no images. */
  readonly directory: string | null
  state(): State
  readonly transport: Transport
  readonly clock: Clock
  readonly log: Log
}

/** Returns a function that stops replication and garbage collection. */
export const connectImages = ({ runtime, directory, transport, ...parts }: ImageParts): (() => void) => {
  const { images } = runtime
  if (images === undefined) return () => undefined
  const peers = createPeerApi(transport, parts.clock)
  const copyOf = createCopyOf({ ...parts, peers, random: Math.random })
  const gc = directory === null ? null : createImageGc({ ...parts, images, directory })
  images.connect({
    copyOf,
    freeSpace: gc?.freeSpace ?? (async () => false),
    measureDisk: gc?.measureDisk ?? (async () => null),
    isBuilt: (image, id) => isBuilt(parts.state(), image, id),
    variantsOf(image, id) {
      const named = imageNamed(parts.state(), image)
      return (named?.id === id && named.variants) || null
    },
  })
  const stopReplication = replicateImages({ ...parts, images, room: gc })
  return () => {
    stopReplication()
    gc?.stop()
  }
}

/**
 * The poll interval of replication. Builds often come in quick succession, and only the last build of a tag is copied.
 */
const CHECK_MS = 10_000
/** The retry delay when no node that has the image responds. */
const RETRY_MS = 120_000
/** The resync interval without a state change, because `docker image prune --all` may have removed a replica. */
const RECHECK_MS = 600_000

type ReplicationDeps = {
  readonly self: NodeId
  state(): Pick<State, 'index' | 'objects' | 'workloads'>
  readonly images: Pick<NonNullable<Runtime['images']>, 'copyHere'>
  readonly room: Pick<ImageGc, 'hasEvicted' | 'measureDisk'> | null
  readonly clock: Clock
  readonly log: Log
}

/**
 * Copies each image that no registry has to this node if it is one of the image's `keepers`, so that the image outlives
 * the node that built it. Returns a function that stops the loop.
 */
export const replicateImages = ({ self, state, images, room, clock, log }: ReplicationDeps): (() => void) => {
  const stopped = new AbortController()
  let checkedIndex = -1
  let nextCheckMs = 0
  /** The next retry time by image ID, so that an image that no node has does not delay the others. */
  let retryAtMs = new Map<string, number>()
  let cancel = (): void => undefined

  /** Prevents thrashing: an image that no workload runs is not copied if it was evicted, or if disk space is low. */
  const isWorthSpace = async (id: string): Promise<boolean> => {
    if (room === null || (!room.hasEvicted(id) && (await room.measureDisk())?.isLow !== true)) return true
    return listImageUses(state()).some(({ ids, role }) => role === 'current' && ids.includes(id))
  }

  const copyMissing = async (): Promise<void> => {
    const failed = new Map<string, number>()
    for (const { name, id, keepers } of namedImages(state())) {
      if (stopped.signal.aborted) return
      if (!keepers.includes(self) || failed.has(id)) continue
      const waitsUntilMs = retryAtMs.get(id) ?? 0
      if (clock.monotonicMs() < waitsUntilMs) {
        failed.set(id, waitsUntilMs)
        continue
      }
      if (!(await isWorthSpace(id))) continue
      const isHere = await images.copyHere(name, id, stopped.signal).catch(thrown => {
        if (!stopped.signal.aborted)
          log.warn('failed to copy image', { image: name, error: messageOf(thrown) })
        return false
      })
      if (!isHere) failed.set(id, clock.monotonicMs() + RETRY_MS)
    }
    retryAtMs = failed
    nextCheckMs = clock.monotonicMs() + (failed.size === 0 ? RECHECK_MS : RETRY_MS)
  }

  const check = async (): Promise<void> => {
    const { index } = state()
    if (index !== checkedIndex || clock.monotonicMs() >= nextCheckMs) await copyMissing()
    checkedIndex = index
    if (!stopped.signal.aborted) cancel = clock.after(CHECK_MS, () => void check())
  }
  cancel = clock.after(CHECK_MS, () => void check())
  return () => {
    stopped.abort()
    cancel()
  }
}
