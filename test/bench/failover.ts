/** Measures failover: the time from `kill -9` of the leader until a surviving node accepts a new write. */
import { type Contender, NODES, pause } from './contender.ts'

const WRITE_INTERVAL_MS = 10
const TIMEOUT_MS = 15_000
/** The time that a cluster gets to settle after the previous failover. */
const REST_MS = 300

/** Returns the failover time in milliseconds, and restarts the killed node. */
export const failOver = async (contender: Contender): Promise<number> => {
  const leader = await contender.settledLeader()
  await pause(REST_MS)
  const killedMs = performance.now()
  contender.kill(leader)
  await firstAccepted(contender, (leader + 1) % NODES)
  const tookMs = performance.now() - killedMs
  await contender.revive(leader)
  return tookMs
}

/** Sends a new write every 10 ms, without waiting for earlier ones, until one is accepted. */
const firstAccepted = async (contender: Contender, survivor: number): Promise<void> => {
  const controller = new AbortController()
  const isOver = (): boolean => controller.signal.aborted
  const startedMs = performance.now()
  try {
    await new Promise<void>((resolve, reject) => {
      const sendWrites = async (): Promise<void> => {
        while (!isOver()) {
          if (performance.now() - startedMs > TIMEOUT_MS) return reject(new Error('no write was accepted'))
          contender.writeOnce(survivor, controller.signal).then(resolve, () => undefined)
          await pause(WRITE_INTERVAL_MS)
        }
      }
      void sendWrites()
    })
  } finally {
    controller.abort()
  }
}

export const medianOf = (values: readonly number[]): number => {
  const sorted = [...values].sort((left, right) => left - right)
  const middle = Math.floor(sorted.length / 2)
  const upper = sorted[middle] ?? Number.NaN
  return sorted.length % 2 === 1 ? upper : ((sorted[middle - 1] ?? Number.NaN) + upper) / 2
}
