/**
 * The simulated pod guard, a watchdog that stops pods whose lease has expired. Like the real one, it outlives the
 * daemon and uses `LeaseWatch`.
 */

import type { FakeHost } from '../../../node/runtime/fake/host.ts'
import { LeaseWatch } from '../../../node/runtime/guard/lease-watch.ts'
import type { PodGuard } from '../../../node/runtime/pod-guard.ts'
import type { Timeline } from '../timeline.ts'

const CHECK_MS = 250

export type VirtualGuard = PodGuard & {
  /** Simulates a power cut. */
  crash(): void
}

/** `nowMs` is the machine's clock, which may run slightly fast or slow. */
export const createVirtualGuard = (timeline: Timeline, host: FakeHost, nowMs: () => number): VirtualGuard => {
  const watch = new LeaseWatch(async ({ pod }) =>
    host
      .containers()
      .filter(({ state }) => state.key.pod === pod && state.state === 'running')
      .map(({ state }) => ({ end: (graceMs: number) => host.halt(state.key, graceMs) })),
  )
  let cancel: (() => void) | null = null
  const check = (): void => {
    watch.check(nowMs())
    cancel = timeline.plan(CHECK_MS, check)
  }
  const end = (): void => {
    cancel?.()
    cancel = null
  }
  return {
    nowMs,
    async hold(pods) {
      watch.hold(pods)
      if (pods.length === 0) end()
      else if (cancel === null) check()
    },
    crash() {
      watch.hold([])
      end()
    },
  }
}
