/**
 * Serves peers' requests for this node's volumes: list, read, remove and confirm. The replicated state decides which
 * peer may read or remove a volume.
 */

import { createHash } from 'node:crypto'
import { isEnded, type NodeId, type State, VOLUME_KIND, volumeKey } from '../../scheduler/index.ts'
import { Failure } from '../diagnostics/errors.ts'
import { piecesOf } from '../peers/forward-handler.ts'
import type { PeerReply, VolumeCall } from '../peers/peer-message.ts'
import type { VolumeHandler } from '../peers/volume-handler.ts'
import type { ReplicationQuestion } from '../peers/volume-message.ts'
import type { VolumeStore } from '../runtime/pod-sandbox.ts'
import type { Copies } from './copies.ts'
import { isGuarded } from './guard.ts'

const BARRIER_TIMEOUT_MS = 10_000

export type VolumesHereDeps = {
  readonly self: NodeId
  readonly store: VolumeStore
  readonly copies: Copies
  state(): State
  /** A read barrier: resolves when the local replica has every previously acknowledged write. */
  refresh(timeoutMs: number): Promise<unknown>
  /** Throws if this node's disk has lost the volume's files. */
  checkFiles(name: string): Promise<void>
  answerOther(call: ReplicationQuestion): Promise<PeerReply>
}

/** Returns the id of a pod on the node that may still write to the volume, or null. */
export const userOnNode = ({ pods }: Pick<State, 'pods'>, name: string, node: NodeId): string | null => {
  for (const pod of pods.values())
    if (pod.node === node && !isEnded(pod.state) && pod.volumes?.includes(name)) return pod.id
  return null
}

const volumeOf = ({ objects }: Pick<State, 'objects'>, name: string) => {
  const spec = objects.get(volumeKey(name))?.spec
  return spec?.type === 'volume' ? spec : null
}

type StoreCall = Extract<VolumeCall, { readonly action: 'read' | 'remove' | 'confirm' }>

const isStoreCall = (call: VolumeCall): call is StoreCall =>
  call.action === 'read' || call.action === 'remove' || call.action === 'confirm'

export const createVolumeHandler = (deps: VolumesHereDeps): VolumeHandler => {
  const { self, store, copies } = deps

  const refuse = (name: string, why: string): Failure =>
    new Failure('E_CONFLICT', { message: `volume ${name} cannot be moved from this node`, why })

  /** Streams the volume as a tar archive, but only to the node that it is moving to. */
  async function* read(name: string, from: string): AsyncGenerator<PeerReply> {
    const volume = volumeOf(deps.state(), name)
    if (volume?.node !== self || volume.movingTo !== from)
      throw refuse(name, 'it is not moving to the requesting node')
    if (userOnNode(deps.state(), name, self) !== null) throw refuse(name, 'a pod still uses it')
    const row = VOLUME_KIND.get(deps.state(), name)!
    if (row.status?.pending !== undefined) throw refuse(name, 'its files are being replaced')
    if (isGuarded(row)) await deps.checkFiles(name)
    // A volume that no pod has written to may have no files yet.
    await store.create(name)
    const hash = createHash('sha256')
    for await (const bytes of store.read(name)) {
      hash.update(bytes)
      yield* piecesOf(bytes)
    }
    const history = [self, ...copies.historyOf(name)]
    yield { type: 'volume', isDone: true, digest: hash.digest('hex'), history }
  }

  /** Deletes the volume's files, unless the cluster still has a volume of that name or a local pod uses it. */
  const remove = async (name: string): Promise<boolean> => {
    if (volumeOf(deps.state(), name) !== null || userOnNode(deps.state(), name, self) !== null) return false
    await store.remove(name)
    await copies.forget(name)
    return true
  }

  return async function* (call, from) {
    if (call.action === 'list')
      return yield { type: 'volumes', volumes: await store.list({ isQuick: call.isQuick === true }) }
    if (!isStoreCall(call)) return yield await deps.answerOther(call)
    await deps.refresh(BARRIER_TIMEOUT_MS)
    const { action, name } = call
    if (action === 'read') return yield* read(name, from)
    const isDone =
      action === 'remove'
        ? await remove(name)
        : volumeOf(deps.state(), name)?.node === self && copies.historyOf(name).includes(from)
    yield { type: 'volume', isDone, digest: null, history: [] }
  }
}
