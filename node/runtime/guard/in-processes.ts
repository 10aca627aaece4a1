/** Ends containers of the process runtime. They are known by pid and start time, so no other process is meant. */
import { realpathSync } from 'node:fs'
import { systemClock } from '../../async/clock.ts'
import { silentLog } from '../../diagnostics/log.ts'
import { listFolders } from '../host/container-folders.ts'
import type { FindRunning } from '../pod-guard.ts'
import { readBootId } from '../process/identity.ts'
import { createProcessRuntime } from '../process/process.ts'
import { readFound } from '../process/record.ts'

/** `directory`: the node's data directory. */
export const findInProcesses = (directory: string): FindRunning => {
  const place = realpathSync(directory)
  const bootId = readBootId()
  const runtime = createProcessRuntime({
    owner: { cluster: '', node: '' },
    directory: place,
    environment: process.env,
    clock: systemClock(),
    log: silentLog,
  })
  return async pod => {
    const found = await Promise.all((await listFolders(place)).map(folder => readFound(folder, bootId)))
    return found
      .filter(container => container !== null)
      .filter(({ record, state }) => record.key.pod === pod.pod && state.state === 'running')
      .map(({ record: { key } }) => ({
        end: async graceMs => {
          await runtime.stop(key, graceMs)
        },
      }))
  }
}
