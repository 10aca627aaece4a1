/**
 * Restores the volumes of a restored cluster. Each stays bound to its destroyed node until its files are back, so no
 * pod starts on an empty volume. The new node with the same name restores it.
 */
import { putRecord, RESTORE_KIND } from '../../backups/records.ts'
import { listAwaitedVolumes } from '../../backups/state-health.ts'
import { writeRecord } from '../../backups/targets/vault-keys.ts'
import { failureOf } from '../../diagnostics/errors.ts'
import type { RecoveryParts, Task } from './parts.ts'

const BARRIER_TIMEOUT_MS = 30_000
const MESSAGE_LENGTH_MAX = 500
/** Keeps the record below the size limit of an object. */
const ERRORS_MAX = 200

export const listVolumeTasks = (parts: RecoveryParts): readonly Task[] => {
  const state = parts.consensus.state()
  const own = state.nodes.get(parts.self)
  if (own?.state !== 'alive') return []
  return listAwaitedVolumes(state)
    .filter(({ node }) => node === own.name)
    .map(({ name }) => ({ key: `restore ${name}`, lane: 'volume restore', run: () => restore(parts, name) }))
}

const restore = async (parts: RecoveryParts, volume: string): Promise<void> => {
  const { consensus, stopped, log } = parts
  await consensus.barrier({ timeoutMs: BARRIER_TIMEOUT_MS })
  const isAwaited = (): boolean => listAwaitedVolumes(consensus.state()).some(({ name }) => name === volume)
  if (!isAwaited()) return
  try {
    await parts.restoreLatest(volume, stopped)
    log.info('a volume of the restored cluster is back', { volume })
  } catch (thrown) {
    const { message, why } = failureOf(thrown)
    const text = (why === undefined ? message : `${message}: ${why}`).slice(0, MESSAGE_LENGTH_MAX)
    if (!stopped.aborted && isAwaited()) await recordError(parts, volume, text)
    throw thrown
  }
}

/** If another node writes the record concurrently, the next attempt records the error. */
const recordError = async (parts: RecoveryParts, volume: string, message: string): Promise<void> => {
  const row = RESTORE_KIND.get(parts.consensus.state(), 'cluster')!
  const record = RESTORE_KIND.documentOf(row)!
  if (record.errors.some(each => each.volume === volume && each.message === message)) return
  const others = record.errors.filter(each => each.volume !== volume)
  const errors = [{ volume, message }, ...others].slice(0, ERRORS_MAX)
  await writeRecord(parts, putRecord(RESTORE_KIND, 'cluster', { ...record, errors }, row.modifiedIndex))
}
