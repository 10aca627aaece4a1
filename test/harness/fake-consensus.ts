/**
 * A fake log that commits immediately through the real `apply`, shared by any number of nodes. There are no elections.
 */

import type { Consensus, ConsensusStatus, StateUpdate } from '../../node/consensus/consensus.ts'
import { Failure } from '../../node/diagnostics/errors.ts'
import {
  type Actor,
  apply,
  ChangeLog,
  type Command,
  emptyState,
  type Outcome,
  type State,
  skipEntry,
  takeChanges,
} from '../../scheduler/index.ts'

const TERM = 1

export type FakeLog = {
  readonly state: State
  /**
   * Applies the command and notifies subscribers. Throws if the command is rejected, so that a test's setup cannot fail
   * silently.
   */
  commit(command: Command): number
  /** Like `commit`, but returns a rejection as the outcome. A repeated request id returns the first outcome. */
  submit(command: Command, requestId: string, by?: Actor): Outcome
  /** Returns one node's view of consensus. The first node requested is the leader. */
  consensus(id: string): FakeConsensus
  /** The number of current subscribers to the state. */
  subscriberCount(): number
}

export type FakeConsensus = Consensus & {
  /** Overrides fields of the status from now on. */
  pretend(status: Partial<ConsensusStatus>): void
  /** Makes submit, barrier and transfer throw this failure. Null restores them. */
  fail(failure: Failure | null): void
  /** The targets of leadership transfers. Null stands for any node. */
  readonly transfers: readonly (string | null)[]
}

export const fakeLog = (options: { readonly changesKeptMax?: number } = {}): FakeLog => {
  const changesKeptMax = options.changesKeptMax ?? 10_000
  const state = emptyState()
  const listeners = new Set<(change: StateUpdate) => void>()
  const voters: string[] = []
  const changes = new ChangeLog(1, { changesMax: changesKeptMax })
  let requestCount = 0

  skipEntry(state, { index: 1, term: TERM })

  const submit = (command: Command, requestId: string, by?: Actor): Outcome => {
    const at = { index: state.index + 1, term: TERM }
    const outcome = apply(state, { requestId, command, ...(by === undefined ? {} : { by }) }, at)
    changes.add({ index: at.index, command, changes: takeChanges(state) }, 0)
    for (const listener of listeners) listener({ state })
    return outcome
  }

  return {
    state,
    submit,
    commit(command) {
      const outcome = submit(command, `setup-${++requestCount}`)
      if (!outcome.ok) throw new Error(`${command.type} was refused: ${outcome.refusal.message}`)
      return outcome.index
    },
    subscriberCount: () => listeners.size,
    consensus(id) {
      voters.push(id)
      let pretended: Partial<ConsensusStatus> = {}
      let failure: Failure | null = null
      const transfers: (string | null)[] = []
      const check = (): void => {
        if (failure !== null) throw failure
      }
      return {
        transfers,
        pretend(status) {
          pretended = { ...pretended, ...status }
        },
        fail(next) {
          failure = next
        },
        async submit(command, { requestId, by }) {
          check()
          const actor = by === undefined ? undefined : { ...by, node: id }
          return submit(command, requestId ?? `request-${++requestCount}`, actor)
        },
        async announce(command) {
          check()
          submit(command, `request-${++requestCount}`)
        },
        async barrier() {
          check()
          return state.index
        },
        state: () => state,
        subscribe(listener) {
          listeners.add(listener)
          return () => listeners.delete(listener)
        },
        changes: () => changes,
        status: () => ({ ...statusOf(id, voters, state), ...pretended }),
        ask: () => undefined,
        async changeConfiguration() {
          throw new Failure('E_CONFLICT', 'the voters of a fake log are fixed')
        },
        async recover() {
          check()
          return { index: state.index, term: TERM, keptIn: null }
        },
        async transferLeadership({ to }) {
          check()
          transfers.push(to ?? null)
        },
      }
    },
  }
}

const statusOf = (id: string, voters: readonly string[], { index }: State): ConsensusStatus => {
  const leader = voters[0] ?? null
  return {
    id,
    role: leader === id ? 'leader' : 'follower',
    leader,
    term: TERM,
    lastIndex: index,
    lastTerm: TERM,
    epoch: { number: 0, mark: '' },
    commitIndex: index,
    appliedIndex: index,
    snapshotIndex: 0,
    voters: [...voters],
    learners: [],
    isJoint: false,
    hasQuorum: true,
    ageMs: 0,
    followers: [],
    writes: null,
    unfit: null,
    electionDelayMs: 0,
    fatal: null,
  }
}
