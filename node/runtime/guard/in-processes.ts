/**
 * Lets the pod guard (a fencing watchdog) stop the process runtime's containers. They are identified by PID and start
 * time, so a reused PID is never signalled.
 */
import { realpathSync } from 'node:fs'
import { systemClock } from '../../async/clock.ts'
import { silentLog } from '../../diagnostics/log.ts'
import { listFolders } from '../host/container-folders.ts'
import type { FindRunning } from '../pod-guard.ts'
import { readBootId } from '../process/identity.ts'
import { createProcessRuntime } from '../process/process.ts'
import { readFound } from '../process/record.ts'

/** `directory` is the node's data directory. */
export const findInProcesses = (directory: string): FindRunning => {
  const realPath = realpathSync(directory)
  const bootId = readBootId()
  const runtime = createProcessRuntime({
    owner: { cluster: '', node: '' },
    directory: realPath,
    environment: process.env,
    clock: systemClock(),
    log: silentLog,
  })
  return async pod => {
    const found = await Promise.all((await listFolders(realPath)).map(folder => readFound(folder, bootId)))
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
