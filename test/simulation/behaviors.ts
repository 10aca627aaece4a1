/** The behaviour of virtual containers. During faults some fail to start, crash or become unhealthy. Afterwards all are healthy. */
import { type BehaviorOf, idOf, steadyBehavior } from '../../node/runtime/fake/host.ts'
import type { Prng } from '../harness/prng.ts'

const isBatch = (workload: string): boolean => workload.startsWith('cron')

/** A container of this image always exits with an error after two seconds. */
export const CRASHING_IMAGE = 'registry/crashing:1'
/** A container of this image ignores its stop signal, as PID 1 of many containers does. */
export const STUBBORN_IMAGE = 'registry/stubborn:1'

/** The probability that a start fails for a missing image. A missing command has the same probability. */
const START_FAILURE_RATE = 0.04
/** Multiplies the failure rate in runs with `hasBadStarts`, so that a whole update can fail. */
const BAD_STARTS_FACTOR = 5

/** Calls `hasFaults` at each start. The n-th start of a container on a host is the same in each run of a seed. */
export const drawBehaviors =
  (rng: Prng, hasFaults: () => boolean, { hasBadStarts } = { hasBadStarts: false }): BehaviorOf =>
  (run, startCount) => {
    const own = rng.fork(`${idOf(run.key)} ${startCount}`)
    const steady = {
      ...steadyBehavior,
      prepareMs: own.between(1, 200),
      startMs: own.between(5, 150),
      stopMs: own.between(1, 800),
    }
    const exit = { afterMs: own.between(100, 3_000), code: 0, outOfMemory: false }
    if (run.spec.image === CRASHING_IMAGE)
      return { ...steady, exit: { afterMs: 2_000, code: 1, outOfMemory: false } }
    if (run.spec.image === STUBBORN_IMAGE) return { ...steady, stopMs: 60_000 }
    const { role } = run.spec
    const shouldExit = role === 'init' || (role === undefined && isBatch(run.key.podName))
    const healthy = shouldExit ? { ...steady, exit } : steady
    if (!hasFaults()) return healthy
    const failureRate = START_FAILURE_RATE * (hasBadStarts ? BAD_STARTS_FACTOR : 1)
    // A negative roll makes the start fail.
    const roll = own.random() - 2 * failureRate
    if (roll < -failureRate)
      return {
        ...healthy,
        failure: { at: 'prepare', code: 'E_IMAGE_MISSING', message: 'no such image' },
      }
    if (roll < 0)
      return {
        ...healthy,
        failure: { at: 'start', code: 'E_COMMAND_INVALID', message: 'no such command' },
      }
    if (roll < 0.12) return { ...healthy, exit: { ...exit, code: own.between(0, 1) } }
    if (roll < 0.18) return { ...healthy, stopMs: 60_000 }
    const unhealthyFromMs = own.between(500, 5_000)
    if (roll < 0.22)
      return {
        ...healthy,
        isHealthy: elapsedMs => elapsedMs > 100 && (elapsedMs < unhealthyFromMs || !hasFaults()),
      }
    return healthy
  }
