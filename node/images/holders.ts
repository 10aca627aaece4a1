/** Finds the node to take an image from: one that answers first and has time. */
import type { Node, NodeId, State } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Peer } from '../peers/peer.ts'
import type { PeerApi } from '../peers/peer-api.ts'
import type { ImagePeers } from '../runtime/image-store.ts'
import { namedImages } from './names.ts'

/** For an image with a digest, which a registry has too. */
const ASKED_MAX = 8
/** For one that may exist on a single node only. */
const ASKED_MAX_BUILT = 64
const ANSWER_MS_MAX = 2_000
const BUSY_RETRY_MS = 2_000

export type HoldersDeps = {
  readonly self: NodeId
  state(): Pick<State, 'nodes' | 'pods' | 'podsByNode' | 'objects'>
  readonly peers: Pick<PeerApi, 'image'>
  readonly clock: Clock
  random(): number
}

type Wanted = Parameters<ImagePeers['copyOf']>[0]

export const createCopyOf = (deps: HoldersDeps): ImagePeers['copyOf'] => {
  const { peers, clock } = deps

  /** Null: no node has it. */
  const choose = async (wanted: Wanted, signal: AbortSignal): Promise<Peer | 'busy' | null> => {
    const { image, digest } = wanted
    const asked = candidates(deps, wanted)
    const late = new AbortController()
    const cancel = clock.after(ANSWER_MS_MAX, () => late.abort())
    const { promise: chosen, resolve: choose } = Promise.withResolvers<Peer>()
    let isBusy = false
    const all = Promise.all(
      asked.map(async peer => {
        const ended = AbortSignal.any([signal, late.signal])
        const found = await peers.image(peer, { image, digest, isWanted: false }, ended).catch(() => null)
        // One digest names the images of several platforms.
        if (found === null || found.id === null) return
        if (wanted.platform !== null && found.platform !== wanted.platform) return
        if (found.isBusy) isBusy = true
        else choose(peer)
      }),
    )
    try {
      return await Promise.race([chosen, all.then(() => (isBusy ? 'busy' : null))])
    } finally {
      cancel()
      late.abort()
    }
  }

  return async (wanted, { signal, waits }) => {
    const { image, digest } = wanted
    for (;;) {
      const peer = await choose(wanted, signal)
      signal.throwIfAborted()
      if (peer === null) return null
      if (peer !== 'busy') {
        const found = await peers.image(peer, { image, digest, isWanted: true }, signal)
        const { id, bytes, platform, isBusy, archive } = found
        if (id !== null && !isBusy) return { id, bytes, platform, archive, from: peer.name }
      }
      if (!waits) return 'busy'
      await new Promise<void>(done => clock.after(BUSY_RETRY_MS, done))
      signal.throwIfAborted()
    }
  }
}

/** Nodes that keep the image come first, then those whose pods run it, then those of the same zone. The order is else random, so that no node is asked by all. */
const candidates = ({ self, state, random }: HoldersDeps, { image, digest }: Wanted): readonly Peer[] => {
  const { nodes, pods, podsByNode, objects } = state()
  const keepers = new Set(namedImages({ objects }).flatMap(each => (each.id === digest ? each.keepers : [])))
  const zone = nodes.get(self)?.labels.zone
  const runsIt = ({ id }: Node): boolean =>
    [...(podsByNode.get(id) ?? [])].some(pod =>
      pods.get(pod)?.containers.some(each => each.image === image && each.state === 'running'),
    )
  const isAble = (node: Node): boolean =>
    node.id !== self && node.state === 'alive' && node.runtime === 'docker'
  return [...nodes.values()]
    .filter(isAble)
    .map(node => ({
      node,
      rank:
        (keepers.has(node.id) ? 0 : 4) +
        (runsIt(node) ? 0 : 2) +
        (node.labels.zone === zone ? 0 : 1) +
        random(),
    }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, digest === null || keepers.size > 0 ? ASKED_MAX_BUILT : ASKED_MAX)
    .map(({ node: { id, name, protocol } }) => ({
      id,
      name,
      ...(protocol === undefined ? {} : { protocol }),
    }))
}
