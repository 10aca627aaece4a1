/** What other nodes may ask of the volumes on this one. The state decides who may read or remove them. */
import { createHash } from 'node:crypto'
import { isEnded, type NodeId, type State, volumeKey } from '../../scheduler/index.ts'
import { Failure } from '../diagnostics/errors.ts'
import { piecesOf } from '../peers/answer-forward.ts'
import type { AnswerVolume } from '../peers/answer-volume.ts'
import type { PeerReply } from '../peers/peer-message.ts'
import type { VolumeStore } from '../runtime/pod-sandbox.ts'
import type { Copies } from './copies.ts'

const BARRIER_TIMEOUT_MS = 10_000

export type VolumesHereDeps = {
  readonly self: NodeId
  readonly store: VolumeStore
  readonly copies: Copies
  state(): State
  /** Resolves when the state here has all that was acknowledged before. */
  refresh(timeoutMs: number): Promise<unknown>
}

/** A pod on the node that may still write to the volume. */
export const userOnNode = ({ pods }: Pick<State, 'pods'>, name: string, node: NodeId): string | null => {
  for (const pod of pods.values())
    if (pod.node === node && !isEnded(pod.state) && pod.volumes?.includes(name)) return pod.id
  return null
}

const volumeOf = ({ objects }: Pick<State, 'objects'>, name: string) => {
  const spec = objects.get(volumeKey(name))?.spec
  return spec?.type === 'volume' ? spec : null
}

export const createAnswerVolume = (deps: VolumesHereDeps): AnswerVolume => {
  const { self, store, copies } = deps

  const refuse = (name: string, why: string): Failure =>
    new Failure('E_CONFLICT', { message: `volume ${name} cannot be taken from this node`, why })

  /** For one that the state sends here. */
  async function* read(name: string, from: string): AsyncGenerator<PeerReply> {
    const volume = volumeOf(deps.state(), name)
    if (volume?.node !== self || volume.movingTo !== from) throw refuse(name, 'it does not move there')
    if (userOnNode(deps.state(), name, self) !== null) throw refuse(name, 'a pod still uses it')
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

  /** Only when no volume of that name is in the cluster. */
  const remove = async (name: string): Promise<boolean> => {
    if (volumeOf(deps.state(), name) !== null || userOnNode(deps.state(), name, self) !== null) return false
    await store.remove(name)
    await copies.forget(name)
    return true
  }

  return async function* (call, from) {
    if (call.action === 'list')
      return yield { type: 'volumes', volumes: await store.list({ isQuick: call.isQuick === true }) }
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
