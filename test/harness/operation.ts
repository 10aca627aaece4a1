/** The operations of clients on a key-value store, as input for the linearizability checker. */

/** Null is the initial value of a register, and is never written. */
export type Value = string | number | null

export type Act =
  | { readonly type: 'read'; readonly value: Value }
  | { readonly type: 'write'; readonly value: Value }
  /**
   * `isDone` is false if the register did not hold `expected`, so nothing changed. It is true for an operation without
   * a response, because that may have succeeded.
   */
  | { readonly type: 'cas'; readonly expected: Value; readonly value: Value; readonly isDone: boolean }

export type Operation = {
  readonly client: number
  readonly key: string
  /**
   * All times of a history come from one clock. An operation that is called at the moment of another's response is
   * concurrent with it.
   */
  readonly calledAt: number
  /** Null if there was no response. The operation may then take effect at any later time, or never. */
  readonly answeredAt: number | null
  readonly act: Act
}

export const responseTimeOf = ({ answeredAt }: Operation): number => answeredAt ?? Number.POSITIVE_INFINITY

/** The value that the register must hold for this operation, or `undefined` if any value is possible. */
export const observedBy = ({ act }: Operation): Value | undefined => {
  if (act.type === 'read') return act.value
  return act.type === 'cas' && act.isDone ? act.expected : undefined
}

/** The value that the operation writes, or `undefined` if it changes nothing. */
export const writtenBy = ({ act }: Operation): Value | undefined => {
  if (act.type === 'write') return act.value
  return act.type === 'cas' && act.isDone ? act.value : undefined
}

/** The register's value after the act, or `undefined` if the act's result is impossible for `held`. */
export const effectOf = <Held>(act: Act, held: Held | Value): Held | Value | undefined => {
  switch (act.type) {
    case 'read':
      return act.value === held ? held : undefined
    case 'write':
      return act.value
    case 'cas':
      if ((act.expected === held) !== act.isDone) return undefined
      return act.isDone ? act.value : held
  }
}

/** Formats the client, times, operation and result as one line. Times are relative to `originAt`. */
export const formatOperation = (operation: Operation, originAt: number): string => {
  const { client, key, calledAt, answeredAt, act } = operation
  const to = answeredAt === null ? 'no answer' : (answeredAt - originAt).toFixed(3)
  return `client ${client}  ${(calledAt - originAt).toFixed(3)} to ${to}  ${key}: ${formatAct(act)}`
}

const formatAct = (act: Act): string => {
  switch (act.type) {
    case 'read':
      return `read ${act.value ?? 'nothing'}`
    case 'write':
      return `wrote ${act.value}`
    case 'cas':
      return `set ${act.value} if it was ${act.expected ?? 'nothing'}: ${act.isDone ? 'it was' : 'it was not'}`
  }
}
