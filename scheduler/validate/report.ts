/** The types for reporting validation errors, and the basic checks that all validators share. */

export type Problem = {
  /** The path of the invalid field, such as `pod.containers[0].ports[1].host`. */
  readonly path: string
  /** The error message, without a final full stop. */
  readonly message: string
}

export type Report = (path: string, message: string) => void

export const checkNumber = (report: Report, path: string, value: number, min: number, max: number): void => {
  if (!Number.isInteger(value) || value < min || value > max)
    report(path, `must be an integer from ${min} to ${max}`)
}

/**
 * Detects duplicate strings. It allocates no Set for the first string, because most pods have one container with one
 * port.
 */
export class Seen {
  #first: string | null = null
  #others: Set<string> | null = null

  get size(): number {
    return (this.#first === null ? 0 : 1) + (this.#others?.size ?? 0)
  }

  /** Returns false if the string was added before. */
  add(text: string): boolean {
    if (this.#first === text) return false
    if (this.#first === null) {
      this.#first = text
      return true
    }
    this.#others ??= new Set()
    const before = this.#others.size
    return this.#others.add(text).size > before
  }
}
