/**
 * The volume migration loop. It pulls volumes that are moving to this node, and deletes local copies of volumes that
 * have moved away. An interrupted step restarts from the beginning: until the replicated state names the new owner, the
 * old owner's copy is authoritative.
 */

import { createHash } from 'node:crypto'
import {
  type Command,
  isAnonymousVolume,
  managedVolumes,
  type NodeId,
  VOLUME_KIND,
  type VolumeObject,
  versionOfRows,
  volumeKey,
  volumeRefOf,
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
import type { VolumeLocks } from './locks.ts'
import { userOnNode } from './responder.ts'

const CHECK_MS = 1_000
/** The retry delay after a failure, and for an old copy whose new owner did not respond. */
const RETRY_MS = 30_000
/** Shorter, because pods wait for the move. */
const PULL_RETRY_MS = 5_000
const PULLED = 'copied to this node'
const SUBMIT_TIMEOUT_MS = 30_000

export type IncomingMove = {
  readonly name: string
  readonly source: Peer
  readonly signal: AbortSignal
  /** False once the move has been cancelled or changed. */
  isCurrent(): boolean
}

export type MoverDeps = {
  readonly self: NodeId
  readonly store: VolumeStore
  readonly copies: Copies
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'barrier' | 'subscribe'>
  readonly locks: VolumeLocks
  /** Makes the source's files the live files here, if necessary by calling `byTar`. Resolves with the previous owners. */
  receive(move: IncomingMove, byTar: () => Promise<readonly string[]>): Promise<readonly string[]>
  /** Whether the files here predate a promotion or restore. */
  hasDiverged(name: string): Promise<boolean>
  readonly peers: Pick<PeerApi, 'volume'>
  readonly clock: Clock
  readonly log: Log
}

export const startVolumeMover = (deps: MoverDeps): (() => void) => {
  const { self, store, copies, consensus, peers, locks, clock, log } = deps
  const stopped = new AbortController()
  /** The earliest time of the next attempt, by operation and volume. */
  const dueMs = new Map<string, number>()
  /** The volumes that may have files on this node: those found at startup, and those assigned here since. */
  let localVolumes: Set<string> | null = null
  let incoming: readonly { readonly name: string; readonly node: NodeId | null }[] = []
  let objectsVersion = -1
  let cancel = (): void => undefined

  const peerOf = (id: NodeId): Peer | null => {
    const node = consensus.state().nodes.get(id)
    return node?.state === 'alive' ? { id: node.id, name: node.name } : null
  }

  /** Runs `work` with the volumes' locks, unless it already runs. If it returns false or throws, it is retried later. */
  const attempt = async (
    names: readonly string[],
    what: string,
    work: () => Promise<boolean>,
  ): Promise<void> => {
    const name = names.join(' ')
    const key = `${what} ${name}`
    if ((dueMs.get(key) ?? 0) > clock.monotonicMs()) return
    dueMs.set(key, Number.POSITIVE_INFINITY)
    let isDone = false
    try {
      isDone = await locks.hold(names, work)
    } catch (thrown) {
      if (!stopped.signal.aborted)
        log.warn(`a volume could not be ${what}`, { volume: name, error: messageOf(thrown) })
    }
    if (isDone) dueMs.delete(key)
    else dueMs.set(key, clock.monotonicMs() + (what === PULLED ? PULL_RETRY_MS : RETRY_MS))
  }

  const receiveTar = async ({ name, source, signal }: IncomingMove): Promise<readonly string[]> => {
    let history: readonly string[] = []
    const responses = peers.volume(source, { action: 'read', name }, signal)
    const files = verifiedStream(name, responses, previous => {
      history = previous
    })
    await store.write(name, files)
    return history
  }

  /** A move with pre-copy switches its whole group at once. Any other move has one volume. */
  const buildArrival = (first: VolumeObject, all: readonly VolumeObject[]): Command => {
    const atMs = clock.wallMs()
    const id = first.status?.move?.id
    if (id !== undefined)
      return { type: 'volume/ReportMove', volumes: all.map(volumeRefOf), node: self, id, step: 'done', atMs }
    const { movingTo: _, ...rest } = first.spec
    return { type: 'object/Put', spec: { ...rest, node: self }, checkIndex: first.modifiedIndex, atMs }
  }

  /** Copies the volumes from their owner, and commits this node as the new owner. */
  const pull = async (names: readonly string[], source: Peer): Promise<boolean> => {
    const beganMs = clock.monotonicMs()
    await consensus.barrier({ timeoutMs: SUBMIT_TIMEOUT_MS })
    const rows = names.flatMap(name => VOLUME_KIND.get(consensus.state(), name) ?? [])
    const [first] = rows
    if (first === undefined || rows.some(({ spec }) => spec.movingTo !== self || spec.node !== source.id))
      return true
    // The index also reveals a move that was cancelled and started again, with writes by a pod in between.
    const isCurrent = (): boolean =>
      rows.every(
        row => VOLUME_KIND.get(consensus.state(), row.spec.name)?.modifiedIndex === row.modifiedIndex,
      )
    for (const { spec } of rows) {
      const move = { name: spec.name, source, signal: stopped.signal, isCurrent }
      // Recorded before the ownership change is committed, because from then on the old copy may be deleted.
      await copies.received(spec.name, await deps.receive(move, () => receiveTar(move)))
    }
    if (!isCurrent()) return true
    const outcome = await consensus.submit(buildArrival(first, rows), { timeoutMs: SUBMIT_TIMEOUT_MS })
    if (!outcome.ok) throw new Failure('E_CONFLICT', outcome.refusal.message)
    for (const name of names) await copies.settle(name)
    const ms = Math.round(clock.monotonicMs() - beganMs)
    log.info('a volume has moved here', { volume: names.join(' '), from: source.name, ms })
    return true
  }

  /** Reports every failure, because the log cancels a move that keeps failing, so that its pods can start again. */
  const reportFailure = async (names: readonly string[], thrown: unknown): Promise<never> => {
    const rows = names.flatMap(name => VOLUME_KIND.get(consensus.state(), name) ?? [])
    const move = rows[0]?.status?.move
    const error = messageOf(thrown)
    if (move?.to === self && !stopped.signal.aborted) {
      const report = { volumes: rows.map(volumeRefOf), node: self, id: move.id, error, atMs: clock.wallMs() }
      await consensus
        .submit({ type: 'volume/ReportMove', step: 'failed', ...report }, { timeoutMs: SUBMIT_TIMEOUT_MS })
        .catch(() => undefined)
    }
    throw thrown
  }

  /** Deletes the local copy of a volume that another node owns. Returns false if that is not safe yet. */
  const drop = async (name: string, owner: NodeId): Promise<boolean> => {
    const peer = peerOf(owner)
    if (peer === null || userOnNode(consensus.state(), name, self) !== null) return false
    // A copy from an unfinished move is deleted at once, because its source still has the files.
    const isNeedless = copies.isReceived(name) && copies.historyOf(name)[0] === owner
    if (!isNeedless && !(await isReplaced(name, peer))) return false
    // After a restart, the local replica may predate a promotion, or the move that brought the files here.
    await consensus.barrier({ timeoutMs: SUBMIT_TIMEOUT_MS })
    const { spec, status } = VOLUME_KIND.get(consensus.state(), name) ?? {}
    if (spec?.node !== owner || spec.movingTo !== undefined) return true
    // Diverged files have writes that the owner lacks. Replication sets them aside.
    if (status !== undefined && (status.pending !== undefined || (await deps.hasDiverged(name)))) return false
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

  const pullIfFree = (name: string, node: NodeId): void => {
    const state = consensus.state()
    const source = peerOf(node)
    const id = VOLUME_KIND.get(state, name)?.status?.move?.id
    const group = managedVolumes(state).filter(
      ({ status }) => id !== undefined && status?.move?.id === id && status.move.to === self,
    )
    const names =
      id === undefined
        ? [name]
        : group
            .filter(({ spec }) => spec.node === node)
            .map(({ spec }) => spec.name)
            .sort()
    if (source !== null && names.every(each => userOnNode(state, each, node) === null))
      void attempt(names, PULLED, () => pull(names, source).catch(thrown => reportFailure(names, thrown)))
  }

  /** Starts the transfer as soon as the last pod has stopped, because the wait for the next check would be downtime. */
  const unsubscribe = consensus.subscribe(({ state }) => {
    const version = versionOfRows(state.objects)
    if (version !== objectsVersion)
      incoming = VOLUME_KIND.list(state).flatMap(({ spec }) => (spec.movingTo === self ? [spec] : []))
    objectsVersion = version
    for (const { name, node } of incoming) if (node !== null) pullIfFree(name, node)
  })

  const check = async (): Promise<void> => {
    const { objects } = consensus.state()
    localVolumes ??= new Set((await store.list({ isQuick: true })).map(({ name }) => name))
    for (const name of localVolumes)
      if (isAnonymousVolume(name) && !objects.has(volumeKey(name)))
        void attempt([name], 'removed', () => forget(name))
    for (const { spec } of VOLUME_KIND.list({ objects })) {
      if (spec.shared === true || stopped.signal.aborted) continue
      const { name, node, movingTo } = spec
      if (node === self || movingTo === self) localVolumes.add(name)
      // The daemon exited between committing the move and recording that locally.
      if (node === self && copies.isReceived(name))
        void attempt([name], 'noted', () => copies.settle(name).then(() => true))
      if (movingTo === self && node !== null) pullIfFree(name, node)
      else if (node !== null && node !== self && movingTo === undefined && localVolumes.has(name))
        void attempt([name], 'removed', () => drop(name, node))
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
    unsubscribe()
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
