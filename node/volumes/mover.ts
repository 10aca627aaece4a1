/**
 * Takes the volumes that move to this node, and removes those that have moved away. Each step begins again after an interruption: until
 * the state names the new node, the old one has the valid copy.
 */
import { createHash } from 'node:crypto'
import { type Command, isUnnamedVolume, type NodeId, VOLUME_KIND, volumeKey } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import type { Peer } from '../peers/peer.ts'
import type { PeerApi } from '../peers/peer-api.ts'
import type { PeerReply } from '../peers/peer-message.ts'
import type { VolumeStore } from '../runtime/pod-sandbox.ts'
import type { Copies } from './copies.ts'
import { userOnNode } from './volumes-here.ts'

const CHECK_MS = 1_000
/** After a failure, and for old copies whose new node did not answer. */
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
  const ended = new AbortController()
  /** When each volume may be acted on again. */
  const dueMs = new Map<string, number>()
  /** Names of the volumes that may have files here: those of before this start, and those that were here since. */
  let present: Set<string> | null = null
  let cancel = (): void => undefined

  const peerOf = (id: NodeId): Peer | null => {
    const node = consensus.state().nodes.get(id)
    return node?.state === 'alive' ? { id: node.id, name: node.name } : null
  }

  /** One act at a time for each volume. */
  const act = async (name: string, what: string, work: () => Promise<boolean>): Promise<void> => {
    if ((dueMs.get(name) ?? 0) > clock.monotonicMs()) return
    dueMs.set(name, Number.POSITIVE_INFINITY)
    let isDone = false
    try {
      isDone = await work()
    } catch (thrown) {
      if (!ended.signal.aborted)
        log.warn(`a volume could not be ${what}`, { volume: name, error: messageOf(thrown) })
    }
    dueMs.set(name, isDone ? 0 : clock.monotonicMs() + RETRY_MS)
  }

  /** False: not now. */
  const take = async (name: string, node: NodeId, source: Peer): Promise<boolean> => {
    const beganMs = clock.monotonicMs()
    let history: readonly string[] = []
    const answers = peers.volume(source, { action: 'read', name }, ended.signal)
    const files = whole(name, answers, told => {
      history = told
    })
    await store.write(name, files)
    // Before the state names this node: from then on the old copy may go.
    await copies.received(name, history)
    const object = consensus.state().objects.get(volumeKey(name))
    // It was stopped, or changed its direction.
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

  /** Files of a volume that is on another node. */
  const drop = async (name: string, home: NodeId): Promise<boolean> => {
    const peer = peerOf(home)
    if (peer === null || userOnNode(consensus.state(), name, self) !== null) return false
    // A copy that never became the volume goes at once: its source still has the files.
    const isNeedless = copies.isReceived(name) && copies.historyOf(name)[0] === home
    if (!isNeedless && !(await isReplaced(name, peer))) return false
    await store.remove(name)
    await copies.forget(name)
    present?.delete(name)
    log.info('the old copy of a volume was removed', { volume: name, node: peer.name })
    return true
  }

  /** A volume without a name has gone with its container. */
  const forget = async (name: string): Promise<boolean> => {
    // The state here may be older than the volume.
    await consensus.barrier({ timeoutMs: SUBMIT_TIMEOUT_MS })
    const state = consensus.state()
    if (userOnNode(state, name, self) !== null) return false
    if (state.objects.has(volumeKey(name))) return true
    await store.remove(name)
    await copies.forget(name)
    present?.delete(name)
    return true
  }

  const isReplaced = async (name: string, home: Peer): Promise<boolean> => {
    for await (const answer of peers.volume(home, { action: 'confirm', name }, ended.signal))
      if (answer.type === 'volume') return answer.isDone
    return false
  }

  const check = async (): Promise<void> => {
    const { objects } = consensus.state()
    present ??= new Set((await store.list({ isQuick: true })).map(({ name }) => name))
    for (const name of present)
      if (isUnnamedVolume(name) && !objects.has(volumeKey(name)))
        void act(name, 'removed', () => forget(name))
    for (const { spec } of VOLUME_KIND.list({ objects })) {
      if (spec.shared === true || ended.signal.aborted) continue
      const { name, node, movingTo } = spec
      if (node === self || movingTo === self) present.add(name)
      // The program ended between the last two steps of a move.
      if (node === self && copies.isReceived(name))
        void act(name, 'noted', () => copies.settle(name).then(() => true))
      if (movingTo === self && node !== null) {
        const source = peerOf(node)
        if (source !== null && userOnNode(consensus.state(), name, node) === null)
          void act(name, 'copied to this node', () => take(name, node, source))
      } else if (node !== null && node !== self && movingTo === undefined && present.has(name))
        void act(name, 'removed', () => drop(name, node))
    }
  }

  const schedule = (delayMs = CHECK_MS): void => {
    cancel = clock.after(delayMs, () => {
      void check()
        .then(() => CHECK_MS)
        .catch(thrown => {
          // Such as an engine that does not answer.
          log.warn('volumes not looked at', { error: messageOf(thrown) })
          return RETRY_MS
        })
        .then(nextMs => ended.signal.aborted || schedule(nextMs))
    })
  }
  schedule()
  return () => {
    cancel()
    ended.abort()
  }
}

/** The tar, if it arrives as it was sent. `told` gets the nodes that had the volume before. */
async function* whole(
  name: string,
  answers: AsyncIterable<PeerReply>,
  told: (history: readonly string[]) => void,
): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256')
  for await (const answer of answers) {
    if (answer.type === 'bytes') {
      hash.update(answer.bytes)
      yield answer.bytes
    } else if (answer.type === 'volume') {
      if (answer.digest === hash.digest('hex')) return told(answer.history)
      break
    }
  }
  throw new Failure('E_UNREACHABLE', `the files of volume ${name} did not arrive whole`)
}
