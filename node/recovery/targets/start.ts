/**
 * Starts this node's part in disaster recovery from backup targets, once the cluster has a target, a backup schedule or
 * a backup. Until then nothing is loaded, and no timer runs.
 */
import type { State } from '../../../scheduler/index.ts'
import { REPOSITORY_KIND } from '../../backups/records.ts'
import { listStateTargets } from '../../backups/state-health.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { RecoveryParts } from './parts.ts'

const isInUse = (state: State): boolean =>
  REPOSITORY_KIND.list(state).length > 0 || listStateTargets(state).length > 0

/** Returns a function that stops it. */
export const startDisasterRecovery = (parts: Omit<RecoveryParts, 'stopped'>): (() => void) => {
  const { consensus, log } = parts
  const stopped = new AbortController()
  const check = (): void => {
    if (!isInUse(consensus.state())) return
    unsubscribe()
    import('./loop.ts')
      .then(({ runRecoveryLoop }) => runRecoveryLoop({ ...parts, stopped: stopped.signal }))
      .catch((thrown: unknown) =>
        log.error('backups of the state have stopped', { error: messageOf(thrown) }),
      )
  }
  const unsubscribe = consensus.subscribe(check)
  check()
  return () => {
    unsubscribe()
    stopped.abort()
  }
}
