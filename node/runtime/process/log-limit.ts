/** Keeps the output of running commands below its limit. Who prints fast is looked at more often. */
import { existsSync, statSync } from 'node:fs'
import type { Clock } from '../../async/clock.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import { fileOf, rotate, STREAMS } from './logs.ts'

const INTERVAL_MS = 2_000

export type LogLimit = {
  /** Called often, with the folders of all that runs. */
  hold(folders: readonly string[]): void
}

/** Another one as soon as the command has printed something. */
const printedOf = (folder: string): string =>
  STREAMS.map(stream => {
    const found = statSync(fileOf(folder, stream), { throwIfNoEntry: false })
    return `${found?.size} ${found?.mtimeMs}`
  }).join()

export const createLogLimit = ({ clock, log }: { readonly clock: Clock; readonly log: Log }): LogLimit => {
  /** When each is due; null while its files are being cut. */
  const due = new Map<string, number | null>()
  /** What each had printed when it was last looked at. Most print nothing most of the time. */
  const seen = new Map<string, string>()

  const cut = async (folder: string): Promise<void> => {
    due.set(folder, null)
    let wasOver = false
    try {
      const printed = printedOf(folder)
      if (seen.get(folder) !== printed) wasOver = await rotate(folder)
      if (due.has(folder)) seen.set(folder, wasOver ? '' : printed)
    } catch (thrown) {
      // The files may be gone with their container.
      if (existsSync(folder)) log.warn('output of a process could not be cut', { error: messageOf(thrown) })
    }
    if (due.has(folder)) due.set(folder, clock.monotonicMs() + (wasOver ? 0 : INTERVAL_MS))
  }

  return {
    hold(folders) {
      const present = new Set(folders)
      for (const folder of due.keys())
        if (!present.has(folder)) {
          due.delete(folder)
          seen.delete(folder)
        }
      for (const folder of folders) {
        const dueMs = due.get(folder)
        if (dueMs === undefined) due.set(folder, clock.monotonicMs() + INTERVAL_MS)
        else if (dueMs !== null && dueMs <= clock.monotonicMs()) void cut(folder)
      }
    },
  }
}
