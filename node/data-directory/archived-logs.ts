/**
 * Wraps a runtime so that it archives the logs of removed containers. The replicated state decides which pods' logs are
 * retained.
 */
import type { State } from '../../scheduler/index.ts'
import { hasReadableLogs } from '../agent/logs.ts'
import type { Log } from '../diagnostics/log.ts'
import { withLogArchive } from '../runtime/logs/log-archive.ts'
import type { Runtime } from '../runtime/runtime.ts'

type Replica = { isReady(): boolean; readonly consensus: { state(): State } }

/**
 * `nodeOf` is called lazily, once the runtime is in use. Retention is undecided (null) until the replica has caught up,
 * because until then it may lack pods that still exist.
 */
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
