/** Connects the archive of removed containers' output with the state, which says whose output may still be read. */
import type { State } from '../../scheduler/index.ts'
import { hasReadableLogs } from '../agent/logs.ts'
import type { Log } from '../diagnostics/log.ts'
import { withLogArchive } from '../runtime/logs/log-archive.ts'
import type { Runtime } from '../runtime/runtime.ts'

type Replica = { isReady(): boolean; readonly consensus: { state(): State } }

/** `nodeOf` is called only once the runtime is used. A replica that has not caught up lacks pods that still exist. */
export const archivingLogs = (
  runtime: Runtime,
  directory: string,
  log: Log,
  nodeOf: () => Replica,
): Runtime =>
  withLogArchive(runtime, {
    directory,
    log,
    isReadable: pod => (nodeOf().isReady() ? hasReadableLogs(nodeOf().consensus.state(), pod) : null),
  })
