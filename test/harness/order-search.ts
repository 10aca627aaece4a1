/**
 * Searches for a linearization of one key's operations: an order in which each takes effect atomically between its call
 * and its response. This is the algorithm of Wing and Gong (1993) with Lowe's memoisation (2017), which never tries the
 * same set of completed operations twice with the same value.
 */
import {
  type Act,
  effectOf,
  type Operation,
  observedBy,
  responseTimeOf,
  type Value,
  writtenBy,
} from './operation.ts'

export type Ordered =
  | { readonly type: 'ordered' }
  /** No order gets past the responses at `stuckAt`, and some orders get that far. */
  | { readonly type: 'stuck'; readonly stuckAt: number }
  /** The search reached its limit, so nothing is proven. */
  | { readonly type: 'undecided' }

/** The most configurations to memoise. A simple history needs about one for each operation. */
const CONFIGURATIONS_MAX = 2_000_000

export const findOrder = (operations: readonly Operation[]): Ordered => new Search(operations).run()

/** The operations of one key, classified by whether they must take effect. */
type Prepared = {
  /** Operations that must take effect, in call order. */
  readonly required: readonly Operation[]
  /** Pending operations that may take effect once. */
  readonly optional: readonly Operation[]
  /**
   * The call times of blanks: pending writes whose value is never observed. Blanks are interchangeable, and can only
   * make a compare-and-set fail.
   */
  readonly blanks: readonly number[]
}

/**
 * Prunes pending operations, which make the search expensive. A pending write of a unique value that was observed must
 * have taken effect before the first observer's response. An unobserved one matters only if a compare-and-set has
 * failed.
 */
const prepare = (operations: readonly Operation[]): Prepared => {
  const useful = operations.filter(
    operation => operation.answeredAt !== null || writtenBy(operation) !== undefined,
  )
  const required = useful.filter(({ answeredAt }) => answeredAt !== null)
  const seenBefore = new Map<Value, number>()
  const see = (operation: Operation): void => {
    const value = observedBy(operation)
    if (value === undefined) return
    seenBefore.set(
      value,
      Math.min(responseTimeOf(operation), seenBefore.get(value) ?? Number.POSITIVE_INFINITY),
    )
  }
  required.forEach(see)
  const writers = Map.groupBy(useful, writtenBy)
  let open = useful.filter(({ answeredAt }) => answeredAt === null)
  for (let isNew = true; isNew; ) {
    isNew = false
    for (const operation of open) {
      const value = writtenBy(operation) as Value
      const answeredAt = seenBefore.get(value)
      if (value === null || writers.get(value)?.length !== 1) continue
      if (answeredAt === undefined || answeredAt < operation.calledAt) continue
      const settled = { ...operation, answeredAt }
      required.push(settled)
      see(settled)
      open = open.filter(other => other !== operation)
      isNew = true
    }
  }
  const failed = required.flatMap(({ act }) => (act.type === 'cas' && !act.isDone ? [act.expected] : []))
  const needed = new Set<Value | undefined>([...seenBefore.keys(), ...failed, ...open.map(observedBy)])
  const isSeen = (operation: Operation): boolean => needed.has(writtenBy(operation))
  const blanks = open.filter(operation => operation.act.type === 'write' && !isSeen(operation))
  const optional = open.filter(operation => failed.length > 0 || isSeen(operation))
  return {
    required: required.sort((a, b) => a.calledAt - b.calledAt),
    optional: optional.filter(operation => !blanks.includes(operation)),
    blanks: failed.length === 0 ? [] : blanks.map(({ calledAt }) => calledAt).sort((a, b) => a - b),
  }
}

/** The register's value after a blank. It differs from every expected value. */
const BLANK = Symbol('blank')
type Held = Value | typeof BLANK

/** Stands for a blank where an operation's position is expected. */
const A_BLANK = -1

/** A step of the search: one operation appended to the order. */
type Choice = {
  readonly position: number
  readonly heldBefore: Held
  /** True if backtracking has no alternative to try for this step. */
  readonly isFinal: boolean
}

const isReadOnly = (act: Act): boolean => act.type === 'read' || (act.type === 'cas' && !act.isDone)

/** A depth-first search over all orders. It is iterative, because histories are long. */
class Search {
  readonly #operations: readonly Operation[]
  readonly #requiredCount: number
  readonly #blanks: readonly number[]
  /**
   * A circular doubly linked list of events in time order. The call of operation p is 2p, and its response 2p + 1.
   * Linearized operations are unlinked.
   */
  readonly #next: Int32Array
  readonly #previous: Int32Array
  readonly #head: number
  readonly #isDone: Uint8Array
  readonly #seen = new Set<string>()
  readonly #choices: Choice[] = []
  #held: Held = null
  #blankCount = 0
  /** The number of required operations that are not linearized yet. `#front` is the position of the first one. */
  #left: number
  #front = 0

  constructor(operations: readonly Operation[]) {
    const { required, optional, blanks } = prepare(operations)
    this.#operations = [...required, ...optional]
    this.#requiredCount = required.length
    this.#left = required.length
    this.#blanks = blanks
    this.#isDone = new Uint8Array(this.#operations.length)
    this.#head = 2 * this.#operations.length
    this.#next = new Int32Array(this.#head + 1)
    this.#previous = new Int32Array(this.#head + 1)
    this.#link()
  }

  /** Calls are sorted before responses with the same time, because such operations are concurrent. */
  #link(): void {
    const timeOf = (event: number): number => {
      const operation = this.#operations[event >> 1] as Operation
      return event % 2 === 0 ? operation.calledAt : responseTimeOf(operation)
    }
    const events = Array.from({ length: this.#head }, (_, event) => event)
      .filter(event => event % 2 === 0 || event >> 1 < this.#requiredCount)
      .sort((a, b) => timeOf(a) - timeOf(b) || (a % 2) - (b % 2) || a - b)
    let last = this.#head
    for (const event of [...events, this.#head]) {
      this.#next[last] = event
      this.#previous[event] = last
      last = event
    }
  }

  run(): Ordered {
    let stuckAt = Number.NEGATIVE_INFINITY
    this.#takeReads()
    let event = this.#next[this.#head] as number
    while (this.#left > 0) {
      if (this.#seen.size > CONFIGURATIONS_MAX) return { type: 'undecided' }
      const position = event >> 1
      if (event % 2 === 0) {
        event = this.#try(position) ? this.#first() : (this.#next[event] as number)
        continue
      }
      const answeredAt = responseTimeOf(this.#operations[position] as Operation)
      stuckAt = Math.max(stuckAt, answeredAt)
      if (this.#tryBlank(answeredAt)) event = this.#first()
      else {
        const undone = this.#undo()
        if (undone === null) return { type: 'stuck', stuckAt }
        event = this.#next[2 * undone] as number
      }
    }
    return { type: 'ordered' }
  }

  #first(): number {
    return this.#next[this.#head] as number
  }

  /** Linearizes a write next. Returns false if it is not valid here, or the resulting configuration has been tried. */
  #try(position: number): boolean {
    const { act } = this.#operations[position] as Operation
    const after = isReadOnly(act) ? undefined : effectOf(act, this.#held)
    return after !== undefined && this.#go(position, after)
  }

  #tryBlank(beforeAt: number): boolean {
    const call = this.#blanks[this.#blankCount]
    if (call === undefined || call > beforeAt || this.#held === BLANK) return false
    return this.#go(A_BLANK, BLANK)
  }

  #go(position: number, after: Held): boolean {
    this.#take({ position, heldBefore: this.#held, isFinal: position === A_BLANK })
    this.#held = after
    this.#takeReads()
    if (this.#isNew()) return true
    for (let choice = this.#choices.pop(); choice !== undefined; choice = this.#choices.pop()) {
      this.#revert(choice)
      if (choice.position === position) break
    }
    return false
  }

  /**
   * Greedily linearizes read-only operations that are valid now. This is safe, because they do not affect other
   * operations.
   */
  #takeReads(): void {
    for (let event = this.#first(); event % 2 === 0 && event !== this.#head; ) {
      const position = event >> 1
      const { act } = this.#operations[position] as Operation
      const isNext = isReadOnly(act) && effectOf(act, this.#held) !== undefined
      if (isNext) this.#take({ position, heldBefore: this.#held, isFinal: true })
      // Restarts from the head, because the removed response no longer blocks the calls after it.
      event = isNext ? this.#first() : (this.#next[event] as number)
    }
  }

  #take(choice: Choice): void {
    const { position } = choice
    this.#choices.push(choice)
    if (position === A_BLANK) {
      this.#blankCount++
      return
    }
    this.#isDone[position] = 1
    this.#unlink(2 * position)
    if (position >= this.#requiredCount) return
    this.#unlink(2 * position + 1)
    this.#left--
    while (this.#left > 0 && this.#isDone[this.#front] === 1) this.#front++
  }

  /** Backtracks to the last choice that has alternatives, and returns its position. */
  #undo(): number | null {
    for (let choice = this.#choices.pop(); choice !== undefined; choice = this.#choices.pop()) {
      this.#revert(choice)
      if (!choice.isFinal) return choice.position
    }
    return null
  }

  #revert({ position, heldBefore }: Choice): void {
    this.#held = heldBefore
    if (position === A_BLANK) {
      this.#blankCount--
      return
    }
    this.#isDone[position] = 0
    if (position < this.#requiredCount) {
      this.#relink(2 * position + 1)
      this.#left++
      this.#front = Math.min(this.#front, position)
    }
    this.#relink(2 * position)
  }

  #unlink(event: number): void {
    const [before, after] = [this.#previous[event] as number, this.#next[event] as number]
    this.#next[before] = after
    this.#previous[after] = before
  }

  /** Must be called in the reverse order of `#unlink`, so that the event's neighbours are unchanged. */
  #relink(event: number): void {
    this.#next[this.#previous[event] as number] = event
    this.#previous[this.#next[event] as number] = event
  }

  /**
   * Lowe's memoisation. The key is the first required operation that is not linearized, the linearized operations after
   * it, and the register's value.
   */
  #isNew(): boolean {
    const beyond: number[] = []
    const requiredDone = this.#requiredCount - this.#left
    for (let position = this.#front; beyond.length < requiredDone - this.#front; position++)
      if (this.#isDone[position] === 1) beyond.push(position)
    for (let position = this.#requiredCount; position < this.#isDone.length; position++)
      if (this.#isDone[position] === 1) beyond.push(position)
    const held = this.#held === BLANK ? '' : JSON.stringify(this.#held)
    const sizeBefore = this.#seen.size
    this.#seen.add(`${this.#front} ${beyond} ${this.#blankCount} ${held}`)
    return this.#seen.size > sizeBefore
  }
}
