/**
 * Takes snapshots of the state when due, sends them to slow peers, and receives them from the leader. Files are sent
 * piece by piece and stay open, because a newer snapshot may replace them meanwhile.
 */
import assert from 'node:assert'
import type { Input, SnapshotMetadata, SnapshotRead, SnapshotWrite } from '../../raft/index.ts'
import type { State } from '../../scheduler/index.ts'
import type { ActorContext } from '../actor/actor.ts'
import { takeTurn } from '../actor/steps.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Applier, NextSnapshot } from './applier.ts'
import { isFinal } from './disk-failure.ts'
import type { SnapshotBytes, SnapshotReader, SnapshotStore, StoredSnapshot } from './storage.ts'
import { decodeState } from './store.ts'

/** Results of disk operations. `coreId` names the core that started them. */
export type SnapshotMessage =
  /** An fsync failed, so the node must stop. */
  { readonly type: 'raft/DiskFailed'; readonly coreId: symbol; readonly thrown: unknown } | SettledMessage

export type SettledMessage =
  /** More of it is to be encoded. */
  | { readonly type: 'snapshot/Encode'; readonly coreId: symbol; readonly next: NextSnapshot }
  | {
      readonly type: 'snapshot/Taken'
      readonly coreId: symbol
      readonly index: number
      readonly trailing: number
    }
  | { readonly type: 'snapshot/NotTaken'; readonly coreId: symbol; readonly thrown: unknown }
  | {
      readonly type: 'snapshot/Read'
      readonly coreId: symbol
      readonly read: SnapshotRead
      readonly bytes: SnapshotBytes | null
    }
  | { readonly type: 'snapshot/Kept'; readonly coreId: symbol; readonly index: number }
  | {
      readonly type: 'snapshot/Lost'
      readonly coreId: symbol
      readonly index: number
      readonly thrown: unknown
    }

/** A file that was not read for this long is closed. Only an unusable link needs longer for one piece. */
const KEEP_MS = 10 * 60_000
/** The pause after a failed snapshot. The disk may be full, and the log works without the snapshot. */
const RETRY_MS = 30_000
/** Limits a received snapshot, to protect the memory. */
const RECEIVED_BYTES_MAX = 1024 * 1024 * 1024

type Ctx = ActorContext<SnapshotMessage>

export class SnapshotTraffic {
  readonly #snapshotStore: SnapshotStore
  readonly #applier: Applier
  readonly #coreId: symbol
  readonly #outgoing = new Map<
    string,
    { readonly reader: Promise<SnapshotReader | null>; usedAtMs: number }
  >()
  #incoming: { readonly meta: SnapshotMetadata; readonly chunks: Uint8Array[]; bytes: number } | null = null
  #received: { readonly index: number; readonly state: State } | null = null
  #isTaking = false
  #notBeforeMs = Number.NEGATIVE_INFINITY

  constructor(snapshotStore: SnapshotStore, applier: Applier, coreId: symbol) {
    this.#snapshotStore = snapshotStore
    this.#applier = applier
    this.#coreId = coreId
  }

  takeWhenDue(ctx: Ctx): void {
    if (this.#isTaking || !this.#applier.isSnapshotDue || ctx.monotonicMs() < this.#notBeforeMs) return
    this.#isTaking = true
    this.#encode(this.#applier.snapshot(), ctx)
  }

  /** A large state takes a second, which would cost a leader its lead. */
  #encode(next: NextSnapshot, ctx: Ctx): void {
    const coreId = this.#coreId
    const end = takeTurn(next.data, ctx)
    if (end === null) return ctx.afterSending({ type: 'snapshot/Encode', coreId, next })
    const { meta, trailing } = next
    const { index } = meta
    ctx.pipe(
      this.#snapshotStore.save({ meta, data: end.result }),
      () => ({ type: 'snapshot/Taken', coreId, index, trailing }),
      thrown => ({ type: isFinal(thrown) ? 'raft/DiskFailed' : 'snapshot/NotTaken', coreId, thrown }),
    )
  }

  /** The core needs bytes of a snapshot. `settled` returns them. */
  read(read: SnapshotRead, ctx: Ctx): void {
    const coreId = this.#coreId
    ctx.pipe(
      this.#bytesOf(read, ctx.monotonicMs()),
      bytes => ({ type: 'snapshot/Read', coreId, read, bytes }),
      thrown => {
        ctx.log.warn('a snapshot could not be read', { reason: messageOf(thrown) })
        return { type: 'snapshot/Read', coreId, read, bytes: null }
      },
    )
  }

  /**
   * Collects a chunk. After the last one, checks and saves the snapshot. Returns an input at once only if the snapshot
   * has failed.
   */
  write({ snapshot, offset, data, isLast }: SnapshotWrite, ctx: Ctx): Input | null {
    const { index } = snapshot
    if (offset === 0) this.#incoming = { meta: snapshot, chunks: [], bytes: 0 }
    const incoming = this.#incoming
    if (incoming?.bytes !== offset || offset + data.byteLength > RECEIVED_BYTES_MAX) {
      this.#incoming = null
      return { type: 'snapshotReceiveFailed', index }
    }
    incoming.chunks.push(data)
    incoming.bytes += data.byteLength
    if (!isLast) return null
    this.#incoming = null
    return this.#keep({ meta: snapshot, data: joined(incoming.chunks, incoming.bytes) }, ctx)
  }

  /** The state of the snapshot that the core installs now. */
  takeReceived(index: number): State {
    const received = this.#received
    assert(received?.index === index, 'only a snapshot that was received and kept is installed')
    this.#received = null
    return received.state
  }

  /** A disk operation has ended. Returns the input for the core, if any. */
  settled(message: SettledMessage, ctx: Ctx): Input | null {
    switch (message.type) {
      case 'snapshot/Encode':
        this.#encode(message.next, ctx)
        return null
      case 'snapshot/Taken':
        this.#isTaking = false
        if (!this.#applier.snapshotTaken(message.index)) return null
        return { type: 'compact', index: message.index, trailing: message.trailing }
      case 'snapshot/NotTaken':
        this.#isTaking = false
        this.#notBeforeMs = ctx.monotonicMs() + RETRY_MS
        ctx.log.warn('a snapshot could not be written', { reason: messageOf(message.thrown) })
        return null
      case 'snapshot/Read':
        return answerOf(message.read, message.bytes)
      case 'snapshot/Kept':
        return { type: 'snapshotReceived', index: message.index }
      case 'snapshot/Lost':
        this.#received = null
        ctx.log.warn('a received snapshot could not be saved', { reason: messageOf(message.thrown) })
        return { type: 'snapshotReceiveFailed', index: message.index }
    }
  }

  forgetUnused(nowMs: number): void {
    for (const [key, { usedAtMs }] of this.#outgoing) if (nowMs - usedAtMs > KEEP_MS) this.#forget(key)
  }

  /** The core has stopped, so all files are closed. */
  close(): void {
    for (const key of this.#outgoing.keys()) this.#forget(key)
  }

  #forget(key: string): void {
    const outgoing = this.#outgoing.get(key)
    this.#outgoing.delete(key)
    void outgoing?.reader.then(reader => reader?.close()).catch(() => undefined)
  }

  async #bytesOf({ snapshot, offset, bytesMax }: SnapshotRead, nowMs: number): Promise<SnapshotBytes | null> {
    const key = `${snapshot.term}/${snapshot.index}`
    const outgoing = this.#outgoing.get(key) ?? {
      reader: this.#snapshotStore.open(snapshot),
      usedAtMs: nowMs,
    }
    outgoing.usedAtMs = nowMs
    this.#outgoing.set(key, outgoing)
    try {
      const reader = await outgoing.reader
      if (reader !== null) return await reader.read(offset, bytesMax)
      this.#forget(key)
      return null
    } catch (thrown) {
      this.#forget(key)
      throw thrown
    }
  }

  #keep(snapshot: StoredSnapshot, ctx: Ctx): Input | null {
    const coreId = this.#coreId
    const { index } = snapshot.meta
    try {
      const state = decodeState(snapshot.data)
      assert(state.index === index, 'a snapshot holds the state that its name says')
      this.#received = { index, state }
    } catch (thrown) {
      ctx.log.warn('a received snapshot is damaged', { reason: messageOf(thrown) })
      return { type: 'snapshotReceiveFailed', index }
    }
    ctx.pipe(
      this.#snapshotStore.save(snapshot),
      () => ({ type: 'snapshot/Kept', coreId, index }),
      thrown =>
        isFinal(thrown)
          ? { type: 'raft/DiskFailed', coreId, thrown }
          : { type: 'snapshot/Lost', coreId, index, thrown },
    )
    return null
  }
}

const answerOf = ({ to, snapshot, offset }: SnapshotRead, bytes: SnapshotBytes | null): Input =>
  bytes === null
    ? { type: 'snapshotReadFailed', to, index: snapshot.index }
    : { type: 'snapshotBytes', to, index: snapshot.index, offset, ...bytes }

/** Releases each chunk as soon as it is copied. */
const joined = (chunks: Uint8Array[], bytes: number): Uint8Array => {
  const whole = new Uint8Array(bytes)
  let at = 0
  for (let chunk = chunks.shift(); chunk !== undefined; chunk = chunks.shift()) {
    whole.set(chunk, at)
    at += chunk.byteLength
  }
  return whole
}
