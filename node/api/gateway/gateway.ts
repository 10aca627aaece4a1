/**
 * What every API uses to submit commands, to read the state at a stated freshness, and to watch it. A refusal of the state
 * machine becomes a Failure that says what, why and what to try.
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
   * Resolves with the command's log index once it is applied here. Throws Failure: the state machine's refusal, E_VERSION for a
   * member that would not understand the command, or E_NO_LEADER, E_NO_QUORUM, E_TIMEOUT, E_BUSY (retry with the same request id).
   */
  submit(intent: UntimedCommand, write: Write): Promise<number>
  /**
   * All that `act` writes becomes one log entry: it happens as a whole, or not at all. Until then only `act` sees it. `act` reads the state itself,
   * because it runs again when another write comes first. While a member speaks protocol 3, each write is an entry of its own.
   * The writes of `act` may share one request id: the transaction numbers them.
   */
  transaction<Result>(
    write: Write,
    act: () => Promise<Result>,
  ): Promise<{ readonly index: number; readonly result: Result }>
  /** For an `act` that now waits for something outside of the log, such as the end of a pod. Later writes are entries of their own. */
  commit(): Promise<void>
  /** Throws E_NO_LEADER, E_NO_QUORUM, E_TIMEOUT or E_BUSY when the replica cannot become that fresh. */
  read(consistency: Consistency, timeoutMs: number): Promise<State>
  /** The replica as it is. */
  state(): State
  /** With the lowest age that is proven, also by a recent linearizable read. */
  status(): ConsensusStatus
  /**
   * Every change of a row from an index on, in order. A slow reader continues where it was, and gets a gap when the next
   * changes are no longer kept.
   */
  changes(options: WatchOptions): AsyncIterable<RowChange | Gap>
  /** The same with all changes of a log entry at once, and with entries that only tell what happened (`audit/Note`). */
  entries(options: WatchOptions): AsyncIterable<EntryChanges | Gap>
  /** The same changes in words. Row changes that only keep a row up to date make no event. */
  events(options: WatchOptions): AsyncIterable<ClusterEvent | Gap>
  /** Calls after each change of the state. The returned function unsubscribes. */
  subscribe(listener: () => void): () => void
}

export const createGateway = ({ consensus, clock }: { consensus: Consensus; clock: Clock }): Gateway => {
  const freshness = createFreshness(consensus, clock)
  const submit = async (intent: UntimedCommand, write: Write): Promise<number> => {
    requireUpgrade(consensus.state(), intent)
    const command = { ...intent, atMs: clock.wallMs() } as Command
    const outcome = await consensus.submit(command, write).catch(thrown => Promise.reject(withHint(thrown)))
    if (outcome.ok) return outcome.index
    throw refused(outcome.refusal, intent, consensus.state())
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
      if (refusal !== null) throw refused(refusal, intent, own.state())
      return TRIED_INDEX
    },
    transaction,
    commit: async () => draft()?.commit(),
    async read(consistency, timeoutMs) {
      if (!isFreshEnough(freshness, consistency))
        await freshness
          .renew(timeoutMs)
          .catch(thrown => Promise.reject(tooOld(thrown, consistency, freshness.provenAgeMs())))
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

/** A faulty member may have written a malformed row. It must not end every reader's stream. */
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

/** The error of a read that could not become fresh enough, with the reads that still work. */
const tooOld = (thrown: unknown, consistency: Consistency, provenAgeMs: number | null): unknown => {
  if (!(thrown instanceof Failure)) return thrown
  const { code, message, facts, cause } = thrown
  const known = provenAgeMs === null ? 'never' : `${Math.round(provenAgeMs)} ms ago`
  return new Failure(code, {
    message: `no ${formatConsistency(consistency)} read is possible now: ${message}`,
    why: `only the leader of a majority knows what the newest write is; this node last asked it ${known}`,
    try: 'tutti status, or read what this node has, with its age: consistency local',
    facts: { ...facts, consistency: formatConsistency(consistency) },
    cause,
  })
}

/** A failure of consensus, with a hint unless it has one. */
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

const refused = (refusal: Refusal, whole: UntimedCommand, state: State): Failure => {
  const { part = 0, ...facts } = refusal.facts
  // Of a group, the error is about the command that refused.
  const intent = whole.type === 'group/Apply' ? whole.commands[Number(part)]! : whole
  const guess = refusal.code === 'E_NOT_FOUND' ? guessOf(intent, state) : null
  const try_ = guess === null ? tryOf(refusal.code, intent) : `did you mean "${guess}"?`
  return new Failure(refusal.code, {
    message: refusal.message,
    ...(try_ === null ? {} : { try: try_ }),
    facts: { ...facts, ...(guess === null ? {} : { guess }) },
  })
}

const guessOf = (intent: UntimedCommand, state: State): string | null => {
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

const tryOf = (code: RefusalCode, intent: UntimedCommand): string | null => {
  const noun = intent.type.slice(0, intent.type.indexOf('/'))
  if (code === 'E_NOT_FOUND')
    return { workload: 'tutti workloads', node: 'tutti nodes', token: 'tutti token ls' }[noun] ?? null
  if (code === 'E_CONFLICT' && noun === 'workload')
    return 'tutti workloads, and apply again at the index it shows'
  return null
}
