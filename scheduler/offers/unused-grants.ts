/**
 * Detects grants that go unused. If capacity granted to a tenant's pending pods stays free, the pods evidently cannot
 * use it, for example because they need another node. That capacity is then offered to frameworks for a while.
 */
import type { NodeId } from '../model/node.ts'
import type { Share } from '../share/tenant.ts'

const UNUSED_MS = 2_000
const REFUSED_MS = 10_000

const keyOf = (tenant: string, node: NodeId): string => `${node} ${tenant}`

export class UnusedGrants {
  /** By tenant and node: since when capacity has been granted without being used. */
  readonly #left = new Map<string, number>()
  /** By tenant and node: until when the tenant's pods are granted nothing on that node. */
  readonly #unused = new Map<string, number>()

  /**
   * Records the `shares` that are granted to pods now. `startedAtMs` is the time of each tenant's last pod start, which
   * counts as a use of its grants.
   */
  note(shares: readonly Share[], nowMs: number, startedAtMs: ReadonlyMap<string, number>): void {
    const left = new Map(shares.map(({ consumer, node }) => [keyOf(consumer, node), consumer]))
    for (const key of this.#left.keys()) if (!left.has(key)) this.#left.delete(key)
    for (const [key, tenant] of left) {
      const sinceMs = Math.max(this.#left.get(key) ?? nowMs, startedAtMs.get(tenant) ?? 0)
      this.#left.set(key, sinceMs)
      if (nowMs - sinceMs < UNUSED_MS) continue
      this.#left.delete(key)
      this.#unused.set(key, nowMs + REFUSED_MS)
    }
    for (const [key, untilMs] of this.#unused) if (untilMs <= nowMs) this.#unused.delete(key)
  }

  has(tenant: string, node: NodeId, nowMs: number): boolean {
    return (this.#unused.get(keyOf(tenant, node)) ?? 0) > nowMs
  }

  clear(): void {
    this.#left.clear()
    this.#unused.clear()
  }
}
