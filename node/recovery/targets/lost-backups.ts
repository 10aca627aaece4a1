/**
 * Reports the last backup of a volume as failed once the node that held it has left. Otherwise the volume would keep
 * showing a recent backup that cannot be restored.
 */
import { managedVolumes } from '../../../scheduler/index.ts'
import { hasLeft, holderOf } from '../../backups/state-health.ts'
import { Failure } from '../../diagnostics/errors.ts'
import type { RecoveryParts, Task } from './parts.ts'

const SUBMIT_TIMEOUT_MS = 30_000

export const listLossTasks = ({ self, consensus, clock }: RecoveryParts): readonly Task[] => {
  const state = consensus.state()
  return managedVolumes(state).flatMap(row => {
    const { spec, createdIndex, status } = row
    const holder = holderOf(row)
    if (spec.node !== self || status?.backup?.failure !== undefined || !hasLeft(state, holder)) return []
    const run = async (): Promise<void> => {
      const atMs = clock.wallMs()
      const message = `node ${state.nodes.get(holder!)?.name ?? holder} has left the cluster with the last backup`
      const failure = { atMs, code: 'E_BACKUP_FAILED', message }
      const outcome = await consensus.submit(
        { type: 'volume/BackedUp', name: spec.name, createdIndex, node: self, atMs, failure },
        { timeoutMs: SUBMIT_TIMEOUT_MS },
      )
      if (!outcome.ok) throw new Failure(outcome.refusal.code, outcome.refusal.message)
    }
    return [{ key: `loss ${spec.name}`, lane: `loss ${spec.name}`, run }]
  })
}
