/** Remembers when this node last confirmed with the leader that its state is up to date. */
import type { Clock } from '../../async/clock.ts'
import type { Consensus } from '../../consensus/consensus.ts'

export type Freshness = {
  /** Reaches a read point that covers every write acknowledged before the call. Throws what the barrier throws. */
  renew(timeoutMs: number): Promise<void>
  /** The state holds every write that was acknowledged longer ago than this. Null: it was never confirmed. */
  provenAgeMs(): number | null
}

export const createFreshness = (
  consensus: Pick<Consensus, 'barrier'>,
  clock: Pick<Clock, 'monotonicMs' | 'wallMs'>,
): Freshness => {
  const now = () => ({ monotonicMs: clock.monotonicMs(), wallMs: clock.wallMs() })
  /** The time before the latest successful barrier. */
  let asked: ReturnType<typeof now> | null = null
  return {
    async renew(timeoutMs) {
      const before = now()
      await consensus.barrier({ timeoutMs })
      if (asked === null || before.monotonicMs > asked.monotonicMs) asked = before
    },
    provenAgeMs() {
      if (asked === null) return null
      const { monotonicMs, wallMs } = now()
      // Some monotonic clocks omit suspend. If the wall clock jumps, the only cost is one more barrier.
      return Math.max(0, monotonicMs - asked.monotonicMs, wallMs - asked.wallMs)
    },
  }
}
