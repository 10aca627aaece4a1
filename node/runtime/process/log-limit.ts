/** Keeps the logs of running commands under their size limit. Commands that print fast are checked more often. */
import { existsSync, statSync } from 'node:fs'
import type { Clock } from '../../async/clock.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import { fileOf, rotate, STREAMS } from './logs.ts'

const INTERVAL_MS = 2_000

export type LogLimit = {
  /** Called frequently, with the directories of all running commands. */
  hold(folders: readonly string[]): void
}

/** A fingerprint of the log files, which changes whenever the command prints. */
const fingerprintOf = (folder: string): string =>
  STREAMS.map(stream => {
    const found = statSync(fileOf(folder, stream), { throwIfNoEntry: false })
    return `${found?.size} ${found?.mtimeMs}`
  }).join()

export const createLogLimit = ({ clock, log }: { readonly clock: Clock; readonly log: Log }): LogLimit => {
  /** When each directory's next check is due, or null while it is being rotated. */
  const due = new Map<string, number | null>()
  /** Each directory's fingerprint at its last check. Most commands are idle most of the time. */
  const seen = new Map<string, string>()

  const check = async (folder: string): Promise<void> => {
    due.set(folder, null)
    let wasOver = false
    try {
      const fingerprint = fingerprintOf(folder)
      if (seen.get(folder) !== fingerprint) wasOver = await rotate(folder)
      if (due.has(folder)) seen.set(folder, wasOver ? '' : fingerprint)
    } catch (thrown) {
      // The files may have been removed with their container.
      if (existsSync(folder)) log.warn('process logs could not be rotated', { error: messageOf(thrown) })
    }
    if (due.has(folder)) due.set(folder, clock.monotonicMs() + (wasOver ? 0 : INTERVAL_MS))
  }

  return {
    hold(folders) {
      const running = new Set(folders)
      for (const folder of due.keys())
        if (!running.has(folder)) {
          due.delete(folder)
          seen.delete(folder)
        }
      for (const folder of folders) {
        const dueMs = due.get(folder)
        if (dueMs === undefined) due.set(folder, clock.monotonicMs() + INTERVAL_MS)
        else if (dueMs !== null && dueMs <= clock.monotonicMs()) void check(folder)
      }
    },
  }
}
