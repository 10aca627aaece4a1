/** One log that commits at once, with the real `apply` behind it, and any number of nodes that look at it. No elections. */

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
  /** Applies at once and tells the subscribers; throws when refused, so that a test's setup cannot fail silently. */
  commit(command: Command): number
  /** The same, telling a refusal as its outcome; a known request id gives the first outcome. */
  submit(command: Command, requestId: string, by?: Actor): Outcome
  /** Consensus as a node sees it. The first node asked for leads. */
  consensus(id: string): FakeConsensus
  /** How many follow the state now. */
  subscriberCount(): number
}

export type FakeConsensus = Consensus & {
  /** Replaces parts of the status from now on. */
  pretend(status: Partial<ConsensusStatus>): void
  /** Makes submit, barrier and transfer fail like this until told `null`. */
  fail(failure: Failure | null): void
  /** Targets that leadership was transferred to; null: whoever. */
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
    fatal: null,
  }
}
