/**
 * Takes snapshots of the state when due, sends them to slow peers, and receives them from the leader. A file is sent in
 * chunks and stays open throughout, because a newer snapshot may replace it meanwhile.
 */
import assert from 'node:assert'
import type { Input, SnapshotMetadata, SnapshotRead, SnapshotWrite } from '../../raft/index.ts'
import type { State } from '../../scheduler/index.ts'
import type { ActorContext } from '../actor/actor.ts'
import { runSlice } from '../actor/steps.ts'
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
  /** Continues encoding the snapshot in the next time slice. */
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

/** A file that was not read for this long is closed. Only an unusable link needs longer for one chunk. */
const IDLE_MS = 10 * 60_000
/** The delay before a failed snapshot is retried. The disk may be full, and the log works without the snapshot. */
const RETRY_MS = 30_000
/** The size limit of a received snapshot, which is buffered in memory. */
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

  /**
   * Encodes in time slices. A large state takes a second, and blocking for that long would cost a leader its
   * leadership.
   */
  #encode(next: NextSnapshot, ctx: Ctx): void {
    const coreId = this.#coreId
    const encoded = runSlice(next.data, ctx)
    if (encoded === null) return ctx.afterSending({ type: 'snapshot/Encode', coreId, next })
    const { meta, trailing } = next
    const { index } = meta
    ctx.pipe(
      this.#snapshotStore.save({ meta, data: encoded.result }),
      () => ({ type: 'snapshot/Taken', coreId, index, trailing }),
      thrown => ({ type: isFinal(thrown) ? 'raft/DiskFailed' : 'snapshot/NotTaken', coreId, thrown }),
    )
  }

  /** Starts reading a chunk that the core requested. `settled` later turns the result into an input. */
  read(read: SnapshotRead, ctx: Ctx): void {
    const coreId = this.#coreId
    ctx.pipe(
      this.#fetch(read, ctx.monotonicMs()),
      bytes => ({ type: 'snapshot/Read', coreId, read, bytes }),
      thrown => {
        ctx.log.warn('a snapshot could not be read', { reason: messageOf(thrown) })
        return { type: 'snapshot/Read', coreId, read, bytes: null }
      },
    )
  }

  /**
   * Buffers a received chunk. After the last chunk, validates and saves the snapshot. Returns an input only if
   * receiving has failed.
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
    return this.#save({ meta: snapshot, data: concat(incoming.chunks, incoming.bytes) }, ctx)
  }

  /** Returns the decoded state of the received snapshot that the core is installing. */
  takeReceived(index: number): State {
    const received = this.#received
    assert(received?.index === index, 'only a snapshot that was received and kept is installed')
    this.#received = null
    return received.state
  }

  /** Handles a completed disk operation. Returns the input for the core, if any. */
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
        return toReadInput(message.read, message.bytes)
      case 'snapshot/Kept':
        return { type: 'snapshotReceived', index: message.index }
      case 'snapshot/Lost':
        this.#received = null
        ctx.log.warn('a received snapshot could not be saved', { reason: messageOf(message.thrown) })
        return { type: 'snapshotReceiveFailed', index: message.index }
    }
  }

  forgetUnused(nowMs: number): void {
    for (const [key, { usedAtMs }] of this.#outgoing) if (nowMs - usedAtMs > IDLE_MS) this.#evict(key)
  }

  /** Closes all files. Called when the core stops. */
  close(): void {
    for (const key of this.#outgoing.keys()) this.#evict(key)
  }

  #evict(key: string): void {
    const outgoing = this.#outgoing.get(key)
    this.#outgoing.delete(key)
    void outgoing?.reader.then(reader => reader?.close()).catch(() => undefined)
  }

  async #fetch({ snapshot, offset, bytesMax }: SnapshotRead, nowMs: number): Promise<SnapshotBytes | null> {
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
      this.#evict(key)
      return null
    } catch (thrown) {
      this.#evict(key)
      throw thrown
    }
  }

  #save(snapshot: StoredSnapshot, ctx: Ctx): Input | null {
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

const toReadInput = ({ to, snapshot, offset }: SnapshotRead, bytes: SnapshotBytes | null): Input =>
  bytes === null
    ? { type: 'snapshotReadFailed', to, index: snapshot.index }
    : { type: 'snapshotBytes', to, index: snapshot.index, offset, ...bytes }

/** Concatenates the chunks, and releases each one as soon as it is copied. */
const concat = (chunks: Uint8Array[], bytes: number): Uint8Array => {
  const whole = new Uint8Array(bytes)
  let at = 0
  for (let chunk = chunks.shift(); chunk !== undefined; chunk = chunks.shift()) {
    whole.set(chunk, at)
    at += chunk.byteLength
  }
  return whole
}
