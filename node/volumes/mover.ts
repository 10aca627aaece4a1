/**
 * The volume migration loop. It pulls volumes that are moving to this node, and deletes local copies of volumes that
 * have moved away. An interrupted step restarts from the beginning: until the replicated state names the new owner, the
 * old owner's copy is authoritative.
 */

import { createHash } from 'node:crypto'
import {
  type Command,
  isAnonymousVolume,
  type NodeId,
  VOLUME_KIND,
  volumeKey,
} from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import type { Peer } from '../peers/peer.ts'
import type { PeerApi } from '../peers/peer-api.ts'
import type { PeerReply } from '../peers/peer-message.ts'
import type { VolumeStore } from '../runtime/pod-sandbox.ts'
import type { Copies } from './copies.ts'
import { userOnNode } from './responder.ts'

const CHECK_MS = 1_000
/** The retry delay after a failure, and for an old copy whose new owner did not respond. */
const RETRY_MS = 30_000
const SUBMIT_TIMEOUT_MS = 30_000

export type MoverDeps = {
  readonly self: NodeId
  readonly store: VolumeStore
  readonly copies: Copies
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'barrier'>
  readonly peers: Pick<PeerApi, 'volume'>
  readonly clock: Clock
  readonly log: Log
}

export const startVolumeMover = (deps: MoverDeps): (() => void) => {
  const { self, store, copies, consensus, peers, clock, log } = deps
  const stopped = new AbortController()
  /** The earliest time of the next operation on each volume. */
  const dueMs = new Map<string, number>()
  /** The volumes that may have files on this node: those found at startup, and those assigned here since. */
  let localVolumes: Set<string> | null = null
  let cancel = (): void => undefined

  const peerOf = (id: NodeId): Peer | null => {
    const node = consensus.state().nodes.get(id)
    return node?.state === 'alive' ? { id: node.id, name: node.name } : null
  }

  /**
   * Runs one operation at a time per volume. If `work` returns false or throws, the volume is retried after RETRY_MS.
   */
  const attempt = async (name: string, what: string, work: () => Promise<boolean>): Promise<void> => {
    if ((dueMs.get(name) ?? 0) > clock.monotonicMs()) return
    dueMs.set(name, Number.POSITIVE_INFINITY)
    let isDone = false
    try {
      isDone = await work()
    } catch (thrown) {
      if (!stopped.signal.aborted)
        log.warn(`a volume could not be ${what}`, { volume: name, error: messageOf(thrown) })
    }
    dueMs.set(name, isDone ? 0 : clock.monotonicMs() + RETRY_MS)
  }

  /** Copies the volume from its owner `node`, and commits this node as the new owner. */
  const pull = async (name: string, node: NodeId, source: Peer): Promise<boolean> => {
    const beganMs = clock.monotonicMs()
    let history: readonly string[] = []
    const responses = peers.volume(source, { action: 'read', name }, stopped.signal)
    const files = verifiedStream(name, responses, previous => {
      history = previous
    })
    await store.write(name, files)
    // Recorded before the ownership change is committed, because from then on the old copy may be deleted.
    await copies.received(name, history)
    const object = consensus.state().objects.get(volumeKey(name))
    // The move was cancelled or redirected meanwhile.
    if (object?.spec.type !== 'volume' || object.spec.movingTo !== self || object.spec.node !== node)
      return true
    const { movingTo: _, ...rest } = object.spec
    const command: Command = {
      type: 'object/Put',
      spec: { ...rest, node: self },
      checkIndex: object.modifiedIndex,
      atMs: clock.wallMs(),
    }
    const outcome = await consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
    if (!outcome.ok) throw new Failure('E_CONFLICT', outcome.refusal.message)
    await copies.settle(name)
    const ms = Math.round(clock.monotonicMs() - beganMs)
    log.info('a volume has moved here', { volume: name, from: source.name, ms })
    return true
  }

  /** Deletes the local copy of a volume that another node owns. Returns false if that is not safe yet. */
  const drop = async (name: string, owner: NodeId): Promise<boolean> => {
    const peer = peerOf(owner)
    if (peer === null || userOnNode(consensus.state(), name, self) !== null) return false
    // A copy from an unfinished move is deleted at once, because its source still has the files.
    const isNeedless = copies.isReceived(name) && copies.historyOf(name)[0] === owner
    if (!isNeedless && !(await isReplaced(name, peer))) return false
    await store.remove(name)
    await copies.forget(name)
    localVolumes?.delete(name)
    log.info('the old copy of a volume was removed', { volume: name, node: peer.name })
    return true
  }

  /** Deletes an anonymous volume that was removed from the state together with its container. */
  const forget = async (name: string): Promise<boolean> => {
    // A read barrier first, because the local replica may predate the volume.
    await consensus.barrier({ timeoutMs: SUBMIT_TIMEOUT_MS })
    const state = consensus.state()
    if (userOnNode(state, name, self) !== null) return false
    if (state.objects.has(volumeKey(name))) return true
    await store.remove(name)
    await copies.forget(name)
    localVolumes?.delete(name)
    return true
  }

  const isReplaced = async (name: string, owner: Peer): Promise<boolean> => {
    for await (const response of peers.volume(owner, { action: 'confirm', name }, stopped.signal))
      if (response.type === 'volume') return response.isDone
    return false
  }

  const check = async (): Promise<void> => {
    const { objects } = consensus.state()
    localVolumes ??= new Set((await store.list({ isQuick: true })).map(({ name }) => name))
    for (const name of localVolumes)
      if (isAnonymousVolume(name) && !objects.has(volumeKey(name)))
        void attempt(name, 'removed', () => forget(name))
    for (const { spec } of VOLUME_KIND.list({ objects })) {
      if (spec.shared === true || stopped.signal.aborted) continue
      const { name, node, movingTo } = spec
      if (node === self || movingTo === self) localVolumes.add(name)
      // The daemon exited between committing the move and recording that locally.
      if (node === self && copies.isReceived(name))
        void attempt(name, 'noted', () => copies.settle(name).then(() => true))
      if (movingTo === self && node !== null) {
        const source = peerOf(node)
        if (source !== null && userOnNode(consensus.state(), name, node) === null)
          void attempt(name, 'copied to this node', () => pull(name, node, source))
      } else if (node !== null && node !== self && movingTo === undefined && localVolumes.has(name))
        void attempt(name, 'removed', () => drop(name, node))
    }
  }

  const schedule = (delayMs = CHECK_MS): void => {
    cancel = clock.after(delayMs, () => {
      void check()
        .then(() => CHECK_MS)
        .catch(thrown => {
          // For example, the container engine does not respond.
          log.warn('failed to check volumes', { error: messageOf(thrown) })
          return RETRY_MS
        })
        .then(nextMs => stopped.signal.aborted || schedule(nextMs))
    })
  }
  schedule()
  return () => {
    cancel()
    stopped.abort()
  }
}

/** Yields the tar stream, and throws unless its digest matches. `onHistory` receives the volume's previous owners. */
async function* verifiedStream(
  name: string,
  responses: AsyncIterable<PeerReply>,
  onHistory: (history: readonly string[]) => void,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  for await (const response of responses) {
    if (response.type === 'bytes') {
      hash.update(response.bytes)
      yield response.bytes
    } else if (response.type === 'volume') {
      if (response.digest === hash.digest('hex')) return onHistory(response.history)
      break
    }
  }
  throw new Failure('E_UNREACHABLE', `the files of volume ${name} arrived incomplete`)
}
