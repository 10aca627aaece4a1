/**
 * Transactions: all writes of a handler become one log entry, so they apply atomically. Until the commit, only the handler sees them. Writes
 * that cannot join that entry get request ids of their own here, so handlers pass the same request to every step.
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
  /** The same on each retry of one logical write. */
  readonly requestId: string
  readonly timeoutMs: number
  /** For the audit trail. */
  readonly by: Author
}

/** The log drops requests with longer ids. Some dialects put names into them. */
const REQUEST_ID_LENGTH_MAX = 128

export const shortId = (id: string): string =>
  id.length <= REQUEST_ID_LENGTH_MAX ? id : createHash('sha256').update(id).digest('hex')

/** The row that a command writes. */
const subjectOf = (intent: UntimedCommand): unknown => {
  if (intent.type === 'object/Put') return objectKey(intent.spec)
  if (intent.type === 'workload/Apply') return intent.spec.name
  const { name, key, pod, id } = intent as Readonly<Record<string, unknown>>
  return name ?? key ?? pod ?? id ?? ''
}

/** Writes of others between reading a row and the commit. */
const ATTEMPTS_MAX = 8

type TransactionDeps = {
  readonly clock: Pick<Clock, 'wallMs'>
  readonly state: () => State
  /** Resolves with the log index. */
  readonly submit: (intent: UntimedCommand, write: Write) => Promise<number>
}

/** What one handler has written so far. */
class Draft {
  readonly #deps: TransactionDeps
  readonly #write: Write
  readonly #startIndex: number
  readonly #fork: Fork
  #commands: GroupedCommand[] = []
  readonly #stepCounts = new Map<string, number>()
  isOpen: boolean
  /** False once the handler has ended. Callbacks that it has left behind still find the draft. */
  isRunning = true
  /** Of the last entry that the handler wrote, or of the state that it began with. */
  index: number

  /** `isOpen` false: members do not know groups yet, so each write is an entry of its own. */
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
    // Others know rows that this handler has written as they were at its start.
    const isOwnLock = 'checkIndex' in intent && intent.checkIndex === TRIED_INDEX
    this.#commands.push((isOwnLock ? { ...intent, checkIndex: this.#startIndex } : intent) as GroupedCommand)
    return null
  }

  /**
   * Returns the write with a request id for one step. Steps are counted per command and row, not in one sequence: a retried request may skip
   * steps that are done, and each remaining step must still get the id that it had before, or the log would take it for another.
   */
  numberStep(write: Write, step: string): Write {
    if (!this.isRunning) return write
    const count = (this.#stepCounts.get(step) ?? 0) + 1
    this.#stepCounts.set(step, count)
    return { ...write, requestId: shortId(`${write.requestId}.${step}.${count}`) }
  }

  /** Later writes are entries of their own. */
  async commit(): Promise<void> {
    const commands = this.#commands
    this.#commands = []
    this.isOpen = false
    // More than an entry can have are left to several, in their order.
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
  /** Of the handler that calls; null: it writes at once. */
  const draft = (): Draft | null => {
    const found = drafts.getStore()
    return found?.isOpen ? found : null
  }
  return {
    draft,
    /** Submits a write as an entry of its own: outside a transaction, after its commit, or while members know no groups. */
    async submitAlone(intent: UntimedCommand, write: Write): Promise<number> {
      const found = drafts.getStore()
      if (found === undefined) return deps.submit(intent, write)
      found.index = await deps.submit(intent, found.numberStep(write, `${intent.type}.${subjectOf(intent)}`))
      return found.index
    },
    /** `act` may run again, when another write comes first. */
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
            // What it has written is forgotten.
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
          const isOvertaken = hasCode(thrown, 'E_CONFLICT')
          if (!isOvertaken || attempt === ATTEMPTS_MAX) throw thrown
        }
      }
    },
  }
}
