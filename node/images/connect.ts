/** Lets a node's runtime take images from other nodes, and keeps room for them. */
import type { NodeId, State } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { createPeerApi } from '../peers/peer-api.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { Transport } from '../transport/transport.ts'
import { createCopyOf } from './holders.ts'
import { imageNamed, isBuilt, listImageUses, namedImages } from './names.ts'
import { createImageRoom, type ImageRoom } from './room.ts'

export type ImageParts = {
  readonly self: NodeId
  readonly runtime: Runtime
  /** Null: the images are on another machine, or there are none. */
  readonly directory: string | null
  state(): State
  readonly transport: Transport
  readonly clock: Clock
  readonly log: Log
}

/** The returned function ends it. */
export const connectImages = ({ runtime, directory, transport, ...parts }: ImageParts): (() => void) => {
  const { images } = runtime
  if (images === undefined) return () => undefined
  const peers = createPeerApi(transport, parts.clock)
  const copyOf = createCopyOf({ ...parts, peers, random: Math.random })
  const room = directory === null ? null : createImageRoom({ ...parts, images, directory })
  images.connect({
    copyOf,
    makeRoom: room?.makeRoom ?? (async () => false),
    measureDisk: room?.measureDisk ?? (async () => null),
    isBuilt: (image, id) => isBuilt(parts.state(), image, id),
    variantsOf(image, id) {
      const named = imageNamed(parts.state(), image)
      return (named?.id === id && named.variants) || null
    },
  })
  const endKeeping = keepImages({ ...parts, images, room })
  return () => {
    endKeeping()
    room?.stop()
  }
}

/** Builds often come in a row, and only the last one of a name is copied. */
const CHECK_MS = 10_000
/** When no node that has an image answers. */
const RETRY_MS = 120_000
/** Also without a change of the state, because `docker image prune --all` may have removed a copy. */
const RECHECK_MS = 600_000

type KeepDeps = {
  readonly self: NodeId
  state(): Pick<State, 'index' | 'objects' | 'workloads'>
  readonly images: Pick<NonNullable<Runtime['images']>, 'copyHere'>
  readonly room: Pick<ImageRoom, 'hasEvicted' | 'measureDisk'> | null
  readonly clock: Clock
  readonly log: Log
}

/**
 * Copies images that no registry has to the nodes that are to keep them, so that they outlive the node that built them. The returned
 * function ends it.
 */
export const keepImages = ({ self, state, images, room, clock, log }: KeepDeps): (() => void) => {
  const ended = new AbortController()
  let checkedIndex = -1
  let nextCheckMs = 0
  /** By ID. An image that no node has must not delay the copies of the others. */
  let retryAtMs = new Map<string, number>()
  let cancel = (): void => undefined

  /** A copy that no workload runs must not bring the eviction back that has just removed it. */
  const isWorthSpace = async (id: string): Promise<boolean> => {
    if (room === null || (!room.hasEvicted(id) && (await room.measureDisk())?.isLow !== true)) return true
    return listImageUses(state()).some(({ ids, role }) => role === 'current' && ids.includes(id))
  }

  const copyMissing = async (): Promise<void> => {
    const failed = new Map<string, number>()
    for (const { name, id, keepers } of namedImages(state())) {
      if (ended.signal.aborted) return
      if (!keepers.includes(self) || failed.has(id)) continue
      const waitsUntilMs = retryAtMs.get(id) ?? 0
      if (clock.monotonicMs() < waitsUntilMs) {
        failed.set(id, waitsUntilMs)
        continue
      }
      if (!(await isWorthSpace(id))) continue
      const isHere = await images.copyHere(name, id, ended.signal).catch(thrown => {
        if (!ended.signal.aborted) log.warn('image not copied', { image: name, error: messageOf(thrown) })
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
    if (!ended.signal.aborted) cancel = clock.after(CHECK_MS, () => void check())
  }
  cancel = clock.after(CHECK_MS, () => void check())
  return () => {
    ended.abort()
    cancel()
  }
}
