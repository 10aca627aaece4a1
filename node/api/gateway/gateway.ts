/**
 * The API layer's gateway to Raft. Every API uses it to submit commands, to read the state at a chosen consistency, and
 * to watch for changes. It turns a rejection by the state machine into a Failure that says what happened, why, and what
 * to try.
 */
import {
  type ClusterEvent,
  type Command,
  type EntryChanges,
  eventsOf,
  type Refusal,
  type RefusalCode,
  type RowChange,
  type State,
  TRIED_INDEX,
  type UntimedCommand,
} from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import type { Consensus, ConsensusStatus } from '../../consensus/consensus.ts'
import { type ErrorCode, Failure } from '../../diagnostics/errors.ts'
import { nearest } from '../manifests/nearest.ts'
import { nearestWorkload } from '../requests/names.ts'
import { type Consistency, formatConsistency } from './consistency.ts'
import { createFreshness, type Freshness } from './freshness.ts'
import { requireUpgrade } from './require-upgrade.ts'
import { createTransactions, type Write } from './transaction.ts'
import { type Gap, type WatchOptions, watchEntries } from './watch.ts'

export type { UntimedCommand, Write }

export type Gateway = {
  /**
   * Resolves with the command's log index once this node has applied it. Throws a Failure: the state machine's
   * rejection; E_VERSION if an older member would not understand the command; or E_NO_LEADER, E_NO_QUORUM, E_TIMEOUT or
   * E_BUSY, which may be retried with the same request id.
   */
  submit(intent: UntimedCommand, write: Write): Promise<number>
  /**
   * Commits all writes of `act` atomically, as one log entry. Until the commit, only `act` sees them. `act` must read
   * the state itself, because it runs again after a conflicting write. While any member runs protocol 3, each write is
   * a separate entry. The writes of `act` may share one request id, because the transaction numbers them.
   */
  transaction<Result>(
    write: Write,
    act: () => Promise<Result>,
  ): Promise<{ readonly index: number; readonly result: Result }>
  /**
   * Commits the current transaction early, before its `act` waits for something outside the log, such as a pod's exit.
   * Later writes are separate entries.
   */
  commit(): Promise<void>
  /** Throws E_NO_LEADER, E_NO_QUORUM, E_TIMEOUT or E_BUSY if the replica cannot reach the requested consistency. */
  read(consistency: Consistency, timeoutMs: number): Promise<State>
  /** Returns the local replica, which may be stale. */
  state(): State
  /**
   * Returns the consensus status. Its `ageMs` is the lowest proven staleness, which a recent linearizable read also
   * lowers.
   */
  status(): ConsensusStatus
  /**
   * Streams every row change from an index on, in order. A slow reader resumes where it was, and gets a gap if its next
   * changes are no longer retained.
   */
  changes(options: WatchOptions): AsyncIterable<RowChange | Gap>
  /** Like `changes`, but grouped by log entry, and including entries that only record an event (`audit/Note`). */
  entries(options: WatchOptions): AsyncIterable<EntryChanges | Gap>
  /** Streams the changes as human-readable events. Routine row updates produce no event. */
  events(options: WatchOptions): AsyncIterable<ClusterEvent | Gap>
  /** Calls the listener after each state change. The returned function unsubscribes. */
  subscribe(listener: () => void): () => void
}

export const createGateway = ({ consensus, clock }: { consensus: Consensus; clock: Clock }): Gateway => {
  const freshness = createFreshness(consensus, clock)
  const submit = async (intent: UntimedCommand, write: Write): Promise<number> => {
    requireUpgrade(consensus.state(), intent)
    const command = { ...intent, atMs: clock.wallMs() } as Command
    const outcome = await consensus.submit(command, write).catch(thrown => Promise.reject(withHint(thrown)))
    if (outcome.ok) return outcome.index
    throw toFailure(outcome.refusal, intent, consensus.state())
  }
  const { draft, transaction, submitAlone } = createTransactions({
    clock,
    state: () => consensus.state(),
    submit,
  })
  const state = (): State => draft()?.state() ?? consensus.state()
  return {
    async submit(intent, write) {
      const own = draft()
      if (own === null) return submitAlone(intent, write)
      const refusal = own.add(intent)
      if (refusal !== null) throw toFailure(refusal, intent, own.state())
      return TRIED_INDEX
    },
    transaction,
    commit: async () => draft()?.commit(),
    async read(consistency, timeoutMs) {
      if (!isFreshEnough(freshness, consistency))
        await freshness
          .renew(timeoutMs)
          .catch(thrown => Promise.reject(staleReadError(thrown, consistency, freshness.provenAgeMs())))
      return state()
    },
    state,
    status: () => withAge(consensus.status(), freshness.provenAgeMs()),
    changes: options => watchEntries(consensus, options, entry => entry.changes),
    entries: options => watchEntries(consensus, options, entry => [entry]),
    events: options => watchEntries(consensus, options, entry => readableEvents(entry, state())),
    subscribe: listener => consensus.subscribe(() => listener()),
  }
}

/**
 * Skips an entry with a malformed row. A faulty member may have written one, and it must not break every reader's
 * stream.
 */
const readableEvents = (entry: EntryChanges, state: State): readonly ClusterEvent[] => {
  try {
    return eventsOf(entry, state)
  } catch {
    return []
  }
}

const isFreshEnough = (freshness: Freshness, consistency: Consistency): boolean => {
  if (typeof consistency === 'string') return consistency === 'local'
  const ageMs = freshness.provenAgeMs()
  return ageMs !== null && ageMs <= consistency.ageMsMax
}

const withAge = (status: ConsensusStatus, provenAgeMs: number | null): ConsensusStatus => {
  if (provenAgeMs === null || (status.ageMs !== null && status.ageMs <= provenAgeMs)) return status
  return { ...status, ageMs: provenAgeMs }
}

/** Wraps the error of a read that could not reach its consistency level, and suggests a read that still works. */
const staleReadError = (thrown: unknown, consistency: Consistency, provenAgeMs: number | null): unknown => {
  if (!(thrown instanceof Failure)) return thrown
  const { code, message, facts, cause } = thrown
  const age = provenAgeMs === null ? 'never' : `${Math.round(provenAgeMs)} ms ago`
  return new Failure(code, {
    message: `no ${formatConsistency(consistency)} read is possible now: ${message}`,
    why: `only a leader with a quorum knows the latest write; this node's last confirmation from it: ${age}`,
    try: 'tutti status, or accept a stale read from this node: consistency local',
    facts: { ...facts, consistency: formatConsistency(consistency) },
    cause,
  })
}

/** Adds a hint to a consensus failure that has none. */
const withHint = (thrown: unknown): unknown => {
  if (!(thrown instanceof Failure) || thrown.hint !== undefined) return thrown
  const hint = HINTS[thrown.code]
  if (hint === undefined) return thrown
  const { message, why = hint.why, facts, cause } = thrown
  return new Failure(thrown.code, { message, why, try: hint.try, facts, cause })
}

const HINTS: { readonly [Code in ErrorCode]?: { readonly why: string; readonly try: string } } = {
  E_NO_LEADER: {
    why: 'no majority of the voters has agreed on a leader; reads still work, containers keep running',
    try: 'tutti status',
  },
  E_NO_QUORUM: {
    why: 'a majority of the voters is needed for writes; reads still work, containers keep running',
    try: 'tutti members, then start the missing voters; if they are lost permanently: tutti recover --dry-run',
  },
  E_TIMEOUT: {
    why: 'the write was sent and may still be applied; a retry with the same tutti-request-id is applied once',
    try: 'tutti status',
  },
  E_BUSY: { why: 'the leader has too many uncommitted writes', try: 'try again in a moment' },
}

const toFailure = (refusal: Refusal, submitted: UntimedCommand, state: State): Failure => {
  const { part = 0, ...facts } = refusal.facts
  // For a group of commands, the error is about the command that was rejected.
  const intent = submitted.type === 'group/Apply' ? submitted.commands[Number(part)]! : submitted
  const guess = refusal.code === 'E_NOT_FOUND' ? suggestName(intent, state) : null
  const hint = guess === null ? hintFor(refusal.code, intent) : `did you mean "${guess}"?`
  return new Failure(refusal.code, {
    message: refusal.message,
    ...(hint === null ? {} : { try: hint }),
    facts: { ...facts, ...(guess === null ? {} : { guess }) },
  })
}

const suggestName = (intent: UntimedCommand, state: State): string | null => {
  switch (intent.type) {
    case 'workload/Scale':
    case 'workload/Stop':
    case 'workload/Restart':
    case 'workload/Remove':
      return nearestWorkload(intent.name, state)
    case 'workload/Rollback':
      return state.workloads.has(intent.name) ? null : nearestWorkload(intent.name, state)
    case 'token/Revoke':
      return nearest(intent.id, state.tokens.keys())
    default:
      return null
  }
}

const hintFor = (code: RefusalCode, intent: UntimedCommand): string | null => {
  const noun = intent.type.slice(0, intent.type.indexOf('/'))
  if (code === 'E_NOT_FOUND')
    return { workload: 'tutti workloads', node: 'tutti nodes', token: 'tutti token ls' }[noun] ?? null
  if (code === 'E_CONFLICT' && noun === 'workload')
    return 'tutti workloads, and apply again at the index it shows'
  return null
}
