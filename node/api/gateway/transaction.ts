/**
 * Transactions: all writes of a handler become one log entry, so they apply atomically. Until the commit, only the
 * handler sees them. A write that cannot join that entry gets a derived request id here, so handlers pass the same
 * request to every step.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { createHash } from 'node:crypto'
import {
  type Author,
  type Fork,
  forkOf,
  GROUP_COMMANDS_MAX,
  type GroupedCommand,
  objectKey,
  protocolLevel,
  type Refusal,
  type State,
  TRIED_INDEX,
  type UntimedCommand,
} from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { hasCode } from '../../diagnostics/errors.ts'

export type Write = {
  /** The idempotency key: the same on each retry of one logical write. */
  readonly requestId: string
  readonly timeoutMs: number
  /** The author of the write, for the audit trail. */
  readonly by: Author
}

/**
 * The Raft log rejects longer request ids. Some dialects put object names into their ids, so `shortId` hashes long
 * ones.
 */
const REQUEST_ID_LENGTH_MAX = 128

export const shortId = (id: string): string =>
  id.length <= REQUEST_ID_LENGTH_MAX ? id : createHash('sha256').update(id).digest('hex')

/** Returns the key of the row that a command writes. */
const subjectOf = (intent: UntimedCommand): unknown => {
  if (intent.type === 'object/Put') return objectKey(intent.spec)
  if (intent.type === 'workload/Apply') return intent.spec.name
  const { name, key, pod, id } = intent as Readonly<Record<string, unknown>>
  return name ?? key ?? pod ?? id ?? ''
}

/** The maximum number of attempts when concurrent writes conflict with a transaction. */
const ATTEMPTS_MAX = 8

type TransactionDeps = {
  readonly clock: Pick<Clock, 'wallMs'>
  readonly state: () => State
  /** Resolves with the log index. */
  readonly submit: (intent: UntimedCommand, write: Write) => Promise<number>
}

/** The uncommitted writes of one transaction, applied to a fork of the state. */
class Draft {
  readonly #deps: TransactionDeps
  readonly #write: Write
  readonly #startIndex: number
  readonly #fork: Fork
  #commands: GroupedCommand[] = []
  readonly #stepCounts = new Map<string, number>()
  isOpen: boolean
  /**
   * False once the handler has returned. Callbacks that outlive the handler still find the draft in their async
   * context.
   */
  isRunning = true
  /** The index of the last entry that the handler wrote. Initially the index of the state that it started from. */
  index: number

  /** `isOpen` is false if some members do not support command groups yet. Each write is then a separate entry. */
  constructor(deps: TransactionDeps, write: Write, isOpen: boolean) {
    const state = deps.state()
    this.#deps = deps
    this.#write = write
    this.#startIndex = state.index
    this.#fork = forkOf(state)
    this.isOpen = isOpen
    this.index = state.index
  }

  state(): State {
    return this.#fork.state()
  }

  add(intent: UntimedCommand): Refusal | null {
    const refusal = this.#fork.try({ ...intent, atMs: this.#deps.clock.wallMs() } as Parameters<
      Fork['try']
    >[0])
    if (refusal !== null) return refusal
    // Rows written in this draft have the placeholder index `TRIED_INDEX`. A lock on such a row must use the index at
    // the transaction's start.
    const isOwnLock = 'checkIndex' in intent && intent.checkIndex === TRIED_INDEX
    this.#commands.push((isOwnLock ? { ...intent, checkIndex: this.#startIndex } : intent) as GroupedCommand)
    return null
  }

  /**
   * Derives the request id for one step. Steps are counted per command and row, not in one sequence: a retried request
   * may skip completed steps, and each remaining step must get the same id as before, or the log would deduplicate it
   * against a different step.
   */
  numberStep(write: Write, step: string): Write {
    if (!this.isRunning) return write
    const count = (this.#stepCounts.get(step) ?? 0) + 1
    this.#stepCounts.set(step, count)
    return { ...write, requestId: shortId(`${write.requestId}.${step}.${count}`) }
  }

  /** Submits the buffered writes. Later writes are separate entries. */
  async commit(): Promise<void> {
    const commands = this.#commands
    this.#commands = []
    this.isOpen = false
    // Commands that exceed the limit of one entry are split over several entries, in order.
    for (let start = 0; start < commands.length; start += GROUP_COMMANDS_MAX) {
      const group = commands.slice(start, start + GROUP_COMMANDS_MAX)
      const intent = group.length === 1 ? group[0]! : ({ type: 'group/Apply', commands: group } as const)
      const { requestId } = this.#write
      const write = { ...this.#write, requestId: start === 0 ? requestId : `${requestId}.from${start}` }
      this.index = await this.#deps.submit(intent, write)
    }
  }
}

export const createTransactions = (deps: TransactionDeps) => {
  const drafts = new AsyncLocalStorage<Draft>()
  /** Returns the calling handler's open draft, or null if its writes are submitted immediately. */
  const draft = (): Draft | null => {
    const found = drafts.getStore()
    return found?.isOpen ? found : null
  }
  return {
    draft,
    /**
     * Submits a write as a separate entry: outside a transaction, after its commit, or while some members do not
     * support groups.
     */
    async submitAlone(intent: UntimedCommand, write: Write): Promise<number> {
      const found = drafts.getStore()
      if (found === undefined) return deps.submit(intent, write)
      found.index = await deps.submit(intent, found.numberStep(write, `${intent.type}.${subjectOf(intent)}`))
      return found.index
    },
    /** Optimistic concurrency: `act` runs again if the commit conflicts with another write. */
    async transaction<Result>(
      given: Write,
      act: () => Promise<Result>,
    ): Promise<{ readonly index: number; readonly result: Result }> {
      if (draft() !== null) return { index: TRIED_INDEX, result: await act() }
      const write = drafts.getStore()?.numberStep(given, 'transaction') ?? given
      for (let attempt = 1; ; attempt++) {
        const requestId = attempt === 1 ? write.requestId : `${write.requestId}.${attempt}`
        const own = new Draft(deps, { ...write, requestId }, protocolLevel(deps.state()) >= 4)
        const result = await drafts
          .run(own, act)
          .catch(thrown => {
            // Discards the buffered writes.
            own.isOpen = false
            throw thrown
          })
          .finally(() => {
            own.isRunning = false
          })
        try {
          await own.commit()
          return { index: own.index, result }
        } catch (thrown) {
          if (!hasCode(thrown, 'E_CONFLICT') || attempt === ATTEMPTS_MAX) throw thrown
        }
      }
    },
  }
}
