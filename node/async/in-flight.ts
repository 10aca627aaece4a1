/** Counts open connections or requests in flight by key, such as a pod's ID or a client's address. */

export class InFlight {
  readonly #open = new Map<string, number>()

  of(key: string): number {
    return this.#open.get(key) ?? 0
  }

  begin(key: string): void {
    this.#open.set(key, this.of(key) + 1)
  }

  end(key: string): void {
    const count = this.of(key) - 1
    if (count > 0) this.#open.set(key, count)
    else this.#open.delete(key)
  }
}
