/** The time since boot, including suspend. All processes share this clock, and it cannot be set. */
import { readFileSync } from 'node:fs'

/** Milliseconds, with a resolution of 10 ms. */
export const bootMs = (): number =>
  Math.round(Number.parseFloat(readFileSync('/proc/uptime', 'utf8')) * 1_000)
