/** Size limits of a unit. Each is far above real use, and is checked before the work that it bounds. Pure. */
import { invalid } from '../../../../diagnostics/errors.ts'

export const UNIT_LIMITS = {
  lines: 1_000,
  /** The length of the whole unit, both before and after specifier expansion. */
  characters: 256 * 1024,
  /** The length of a section name or directive name. */
  nameCharacters: 100,
  /** The same limit as in workload files. */
  variables: 256,
  /** The total length of all commands after variable expansion. */
  expandedCharacters: 256 * 1024,
  words: 4_096,
  /** The number of commands in one directive, and of items in a list such as `After`. */
  items: 100,
  /** Linux's limit for one argument of a program (MAX_ARG_STRLEN). */
  argumentBytes: 128 * 1024 - 1,
} as const

/** `what` is a plural noun such as `lines`. Throws E_INVALID. */
export const assertAtMost = (count: number, max: number, what: string): void => {
  if (count <= max) return
  throw invalid({
    message: `a unit may have at most ${max} ${what}`,
    try: 'a script or an EnvironmentFile on the node, or several units',
  })
}

/** Limits the total expansion of one unit's commands. */
export class ExpansionBudget {
  #characters = 0
  #words = 0

  spendCharacters(count: number): void {
    this.#characters += count
    assertAtMost(this.#characters, UNIT_LIMITS.expandedCharacters, 'characters in its expanded commands')
  }

  spendWords(count: number): void {
    this.#words += count
    assertAtMost(this.#words, UNIT_LIMITS.words, 'words in its commands')
  }
}
