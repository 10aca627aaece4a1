/** Limits of a unit. Each is far above real use, and is checked before the work that it bounds. Pure. */
import { invalid } from '../../../diagnostics/errors.ts'

export const UNIT_LIMITS = {
  lines: 1_000,
  /** Of the unit's text, also after its specifiers are replaced. */
  characters: 256 * 1024,
  /** Of the name of a section or directive. */
  nameCharacters: 100,
  /** As in workload files. */
  variables: 256,
  /** Of all commands together, after variables are replaced. */
  expandedCharacters: 256 * 1024,
  words: 4_096,
  /** Of the commands of one directive, and of a list such as `After`. */
  items: 100,
  /** Linux passes no longer argument to a program (MAX_ARG_STRLEN). */
  argumentBytes: 128 * 1024 - 1,
} as const

/** `what`: a plural, such as `lines`. Throws E_INVALID. */
export const assertAtMost = (count: number, max: number, what: string): void => {
  if (count <= max) return
  throw invalid({
    message: `a unit may have at most ${max} ${what}`,
    try: 'a script or an EnvironmentFile on the node, or several units',
  })
}

/** What the commands of one unit may still expand to. */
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
