/** The action buttons on a workload's page. */
import type { WorkloadView } from '../../../../node/dialects/native/schema/api.ts'
import { dispatch, remove, restart, rollBack, scale, steer, stop } from '../../api/changes.tsx'
import { ChangeButton } from '../../parts/confirm.tsx'

export const Actions = ({ workload }: { readonly workload: WorkloadView }) => {
  const { kind, stopped, template, previous, update, name, isPaused } = workload
  const hasPods = !template
  const isUpdating = update?.state === 'updating' || update?.state === 'waiting' || update?.state === 'paused'
  return (
    <div class="actions">
      {hasPods && kind !== 'global' && !stopped && (
        <ChangeButton change={scale(workload)}>Scale</ChangeButton>
      )}
      {template && <ChangeButton change={dispatch(workload)}>Run now</ChangeButton>}
      {(hasPods || stopped) && (
        <ChangeButton change={restart(workload)}>{stopped ? 'Start' : 'Restart'}</ChangeButton>
      )}
      {update?.state === 'waiting' && <ChangeButton change={steer(name, 'promote')}>Promote</ChangeButton>}
      {update?.state === 'updating' && !isPaused && (
        <ChangeButton change={steer(name, 'pause')}>Pause</ChangeButton>
      )}
      {isPaused === true && <ChangeButton change={steer(name, 'resume')}>Resume</ChangeButton>}
      {isUpdating && <ChangeButton change={steer(name, 'abort')}>Abort</ChangeButton>}
      {!isUpdating && previous != null && (
        <ChangeButton change={rollBack(name, previous)}>Roll back</ChangeButton>
      )}
      {template?.state !== 'manual' && !stopped && <ChangeButton change={stop(workload)}>Stop</ChangeButton>}
      <ChangeButton change={remove(workload)}>Remove</ChangeButton>
    </div>
  )
}
