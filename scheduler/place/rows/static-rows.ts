/**
 * Caches which node rows pass the static checks, whose results do not depend on pods. Most workloads have the same node
 * requirements, so they share one result.
 */

/** A cached result. `refused` identifies each check by its position in the list of checks. */
type Entry = {
  readonly fitting: readonly number[]
  readonly refused: readonly { readonly position: number; readonly rows: readonly number[] }[]
}

type Sifted<Check> = {
  readonly fitting: readonly number[]
  readonly refused: readonly { readonly check: Check; readonly rows: readonly number[] }[]
}

const ENTRIES_MAX = 100

export class StaticRows {
  readonly #entries = new Map<string, Entry>()

  forget(): void {
    this.#entries.clear()
  }

  /**
   * Returns the cached result for `key`, or computes it with `sift`. The key must cover all inputs of the checks except
   * the nodes. A null key bypasses the cache.
   */
  of<Check>(key: string | null, checks: readonly Check[], sift: () => Sifted<Check>): Sifted<Check> {
    if (key === null) return sift()
    const known = this.#entries.get(key)
    if (known !== undefined)
      return {
        fitting: known.fitting,
        refused: known.refused.map(({ position, rows }) => ({ check: checks[position]!, rows })),
      }
    const sifted = sift()
    if (this.#entries.size === ENTRIES_MAX) this.forget()
    this.#entries.set(key, {
      fitting: sifted.fitting,
      refused: sifted.refused.map(({ check, rows }) => ({ position: checks.indexOf(check), rows })),
    })
    return sifted
  }
}
