/**
 * A minimal daemon for `guard.test.ts`: registers one pod with the guard, prints its stop time, and waits to be killed.
 */
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createProcessGuard } from '../../../node/runtime/guard/process-guard.ts'
import type { GuardedPod } from '../../../node/runtime/pod-guard.ts'

const [directory = '', address = '', pod = '', leaseMs = '', graceMs = ''] = process.argv.slice(2)
const guard = createProcessGuard({ directory, runtime: { engine: address }, log: silentLog })
const held: GuardedPod = {
  key: { cluster: 'c1', node: 'ash', pod, podName: `${pod}.1` },
  stopAtMs: guard.nowMs() + Number(leaseMs),
  graceMs: Number(graceMs),
}
await guard.hold([held])
process.stdout.write(`${held.stopAtMs}\n`)
setInterval(() => undefined, 60_000)
