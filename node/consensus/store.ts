/**
 * The node's replica of the state machine: applies entries in order, records recent row changes, and notifies
 * subscribers. Only the raft actor writes to it.
 */
import assert from 'node:assert'
import type { Entry } from '../../raft/index.ts'
import {
  apply,
  ChangeLog,
  digestOf,
  emptyState,
  type Outcome,
  type Request,
  restoreState,
  type State,
  skipEntry,
  snapshotOf,
  takeChanges,
} from '../../scheduler/index.ts'
import type { Steps } from '../actor/steps.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { decode, encode, encodeSteps } from '../encoding/codec.ts'
import type { StateUpdate } from './consensus.ts'
import { takeRequest } from './request.ts'

/** The result of one request, for its waiting callers on this node. */
export type RequestResult = { readonly requestId: string; readonly outcome: Outcome }

export type Store = {
  state(): State
  subscribe(listener: (change: StateUpdate) => void): () => void
  /** The recent row changes. Installing a snapshot replaces the returned object. */
  changes(): ChangeLog
  /** A hash of the state, equal on all nodes at the same index. Computing it walks the whole state. */
  digest(): string
}

export type WritableStore = Store & {
  /** Applies the entries after the state's index, and skips older ones. Notifies subscribers once. */
  applyAll(entries: readonly Entry[]): readonly RequestResult[]
  /** Serializes the state as of `state().index`. */
  encoded(): Uint8Array
  /** Like `encoded`, but in steps. Entries may be applied between the steps. */
  encoding(): Steps<Uint8Array>
  /** Replaces the state, and starts an empty change log. */
  replace(state: State): void
}

/** Throws if the bytes are not a snapshot in a known format. */
export const decodeState = (data: Uint8Array): State => restoreState(decode(data))

export const createStore = (log: Log): WritableStore => {
  let state = emptyState()
  let changes = new ChangeLog(1)
  const listeners = new Set<(change: StateUpdate) => void>()

  const notify = (): void => {
    for (const listener of [...listeners]) {
      try {
        listener({ state })
      } catch (thrown) {
        log.error('subscriber of the state failed', { error: messageOf(thrown) })
      }
    }
  }

  const applyRequest = (entry: Entry, request: Request): Outcome => {
    try {
      return apply(state, request, entry)
    } catch (thrown) {
      // The same entry fails on every node, and would fail again after a restart. So the node continues.
      log.error('command not applied', { type: request.command.type, error: messageOf(thrown) })
      if (state.index < entry.index) skipEntry(state, entry)
      const message = `the command ${request.command.type} is malformed`
      return { ok: false, index: entry.index, refusal: { code: 'E_INVALID', message, facts: {} } }
    }
  }

  return {
    state: () => state,
    subscribe(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
    changes: () => changes,
    digest: () => digestOf(state),
    applyAll(entries) {
      const settled: RequestResult[] = []
      const fresh = entries.filter(({ index }) => index > state.index)
      // Two loops are faster than one, because the code of each stays in the CPU's caches.
      const requests = fresh.map(entry => (entry.type === 'normal' ? takeRequest(entry.data) : null))
      for (const [position, entry] of fresh.entries()) {
        assert(entry.index === state.index + 1, 'entries are applied without a gap')
        const request = requests[position] ?? null
        if (entry.type !== 'normal' || request === null) {
          if (entry.type === 'normal') log.error('malformed log entry skipped', { index: entry.index })
          skipEntry(state, entry)
          continue
        }
        settled.push({ requestId: request.requestId, outcome: applyRequest(entry, request) })
        changes.add(
          { index: entry.index, command: request.command, changes: takeChanges(state) },
          entry.data.byteLength,
        )
      }
      notify()
      return settled
    },
    encoded: () => encode(snapshotOf(state)),
    encoding: () => encodeSteps(snapshotOf(state)),
    replace(next) {
      state = next
      changes = new ChangeLog(next.index + 1)
      notify()
    },
  }
}
