/** Health checks of virtual containers. Each probe takes a few milliseconds of virtual time. */
import type { Prober } from '../../../node/agent/prober/prober.ts'
import type { Clock } from '../../../node/async/clock.ts'
import type { FakeHost } from '../../../node/runtime/fake/host.ts'

const PROBE_MS = 3

export const virtualProber = (host: FakeHost, clock: Clock): Prober => ({
  probe: (_check, target) =>
    new Promise(resolve => {
      clock.after(PROBE_MS, () => {
        const ok = host.isHealthy(target.key)
        resolve({ ok, text: ok ? 'healthy' : 'not healthy' })
      })
    }),
  runHook: (hook, target) => host.runHook(hook, target.key),
})
