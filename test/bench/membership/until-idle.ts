/** Waits until the machine is idle enough. Otherwise the bench would measure a busy machine. */
import { readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'

const CHECK_MS = 500
const IDLE_SHARE = 1 / 3
/** After this time the bench continues anyway. */
const WAIT_MS_MAX = 15_000

/** Returns the CPU times of the whole machine since boot, in clock ticks. */
const times = (): { readonly idle: number; readonly all: number } => {
  const [line = ''] = readFileSync('/proc/stat', 'utf8').split('\n')
  const ticks = line.trim().split(/\s+/).slice(1).map(Number)
  const [, , , idle = 0, waiting = 0] = ticks
  return { idle: idle + waiting, all: ticks.reduce((sum, count) => sum + count, 0) }
}

/** Resolves when a third of the machine is idle, or after a timeout. */
export const untilIdle = async (): Promise<void> => {
  for (let waitedMs = 0; waitedMs < WAIT_MS_MAX; waitedMs += CHECK_MS) {
    const before = times()
    await pause(CHECK_MS)
    const after = times()
    if ((after.idle - before.idle) / (after.all - before.all) > IDLE_SHARE) return
  }
}
