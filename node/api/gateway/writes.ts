/**
 * Makes one log entry of all that the handler of a request writes, so that it happens as a whole or not at all. Until then the handler sees its
 * own writes, and no one else does.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import {
  type Author,
  type Fork,
  forkOf,
  GROUP_COMMANDS_MAX,
  type GroupedCommand,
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

/** Writes of others between reading a row and the commit. */
const ATTEMPTS_MAX = 8

export type TogetherDeps = {
  readonly clock: Pick<Clock, 'wallMs'>
  readonly state: () => State
  /** Resolves with the log index. */
  readonly submit: (intent: UntimedCommand, write: Write) => Promise<number>
}

/** What one handler has written so far. */
class Draft {
  readonly #deps: TogetherDeps
  readonly #write: Write
  readonly #startIndex: number
  readonly #fork: Fork
  #commands: GroupedCommand[] = []
  isOpen: boolean
  /** Of the last entry that the handler wrote, or of the state that it began with. */
  index: number

  /** `isOpen` false: members do not know groups yet, so each write is an entry of its own. */
  constructor(deps: TogetherDeps, write: Write, isOpen: boolean) {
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

export const createTogether = (deps: TogetherDeps) => {
  const drafts = new AsyncLocalStorage<Draft>()
  /** Of the handler that calls; null: it writes at once. */
  const draft = (): Draft | null => {
    const found = drafts.getStore()
    return found?.isOpen ? found : null
  }
  return {
    draft,
    /** Takes down the index of an entry of its own, and returns it. */
    wrote(index: number): number {
      const found = drafts.getStore()
      if (found !== undefined) found.index = index
      return index
    },
    /** `act` may run again, when another write comes first. */
    async together<Result>(
      write: Write,
      act: () => Promise<Result>,
    ): Promise<{ readonly index: number; readonly result: Result }> {
      if (draft() !== null) return { index: TRIED_INDEX, result: await act() }
      for (let attempt = 1; ; attempt++) {
        const requestId = attempt === 1 ? write.requestId : `${write.requestId}.${attempt}`
        const own = new Draft(deps, { ...write, requestId }, protocolLevel(deps.state()) >= 4)
        const result = await drafts.run(own, act).catch(thrown => {
          // What it has written is forgotten.
          own.isOpen = false
          throw thrown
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
