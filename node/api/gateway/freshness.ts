/** Tracks when this node last confirmed with the leader that its state is current, for bounded-staleness reads. */
import type { Clock } from '../../async/clock.ts'
import type { Consensus } from '../../consensus/consensus.ts'

export type Freshness = {
  /**
   * Waits for a read barrier, after which the state includes every write acknowledged before the call. Throws the
   * barrier's errors.
   */
  renew(timeoutMs: number): Promise<void>
  /**
   * An upper bound on staleness: the state includes every write acknowledged longer ago than this. Null if no barrier
   * has succeeded yet.
   */
  provenAgeMs(): number | null
}

export const createFreshness = (
  consensus: Pick<Consensus, 'barrier'>,
  clock: Pick<Clock, 'monotonicMs' | 'wallMs'>,
): Freshness => {
  const now = () => ({ monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() })
  /** The time at which the latest successful barrier began. */
  let confirmed: ReturnType<typeof now> | null = null
  return {
    async renew(timeoutMs) {
      const before = now()
      await consensus.barrier({ timeoutMs })
      if (confirmed === null || before.monotonicMs > confirmed.monotonicMs) confirmed = before
    },
    provenAgeMs() {
      if (confirmed === null) return null
      const { monotonicMs, wallMs } = now()
      // Some monotonic clocks stop during suspend, so the wall clock is checked too. If it jumps, the only cost is one
      // more barrier.
      return Math.max(0, monotonicMs - confirmed.monotonicMs, wallMs - confirmed.wallMs)
    },
  }
}
