/** Stops and deletes individual pods. */
import { isEnded } from '../../model/lifecycle.ts'
import type { Pod } from '../../model/pod.ts'
import { isDesiredSlot } from '../../model/slots.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import { deletePod, type Tables, updatePod } from '../../state/tables.ts'
import { modifiedMeta } from '../meta.ts'
import { type ApplyContext, refuse } from '../step.ts'
import { excludeSlot } from './resize.ts'

type Remove = Extract<Command, { type: 'pod/Remove' }>

/**
 * Sets the pod's desired state to `stopped`, so that its node terminates it. `graceMs` overrides the default grace
 * period.
 */
export const retirePod = (
  tables: Tables,
  pod: Pod,
  { reason, graceMs }: { readonly reason: string; readonly graceMs?: number | undefined },
  step: ApplyContext,
): void => {
  const grace = graceMs === undefined ? {} : { stopGraceMs: graceMs }
  updatePod(tables, { ...pod, ...grace, desired: 'stopped', reason, modifiedIndex: step.index })
}

/** Stops or deletes one pod. If its slot (replica) is still desired, the next plan replaces the pod. */
export const removePod = (tables: Tables, command: Remove, step: ApplyContext): Refusal | null => {
  const { id, scalesDown, stopGraceMs } = command
  const pod = tables.pods.get(id)
  if (!pod) return refuse('E_NOT_FOUND', `there is no pod ${id}`, { pod: id })
  const workload = tables.workloads.get(pod.workload)
  const { name, kind } = workload?.spec ?? {}
  const facts = { pod: id, workload: pod.workload }
  const badGrace = checkGrace(stopGraceMs)
  if (badGrace) return badGrace
  if (scalesDown && kind === 'global')
    return refuse('E_INVALID', `${name} runs one pod per matching node and has no count`, facts)
  if (!scalesDown && kind === 'batch' && pod.state === 'succeeded')
    return refuse(
      'E_CONFLICT',
      `${name} would run again what this pod has done: remove the whole batch`,
      facts,
    )
  if (scalesDown && workload && isDesiredSlot(workload, pod.slot)) {
    const smaller = excludeSlot(workload, pod.slot)
    tables.workloads.set(pod.workload, { ...smaller, ...modifiedMeta(tables, workload, step) })
  }
  if (isEnded(pod.state)) {
    deletePod(tables, pod)
  } else if (pod.desired === 'running')
    retirePod(tables, pod, { reason: 'it was removed', graceMs: stopGraceMs }, step)
  return null
}

const STOP_GRACE_MS_MAX = 24 * 3_600_000

export const checkGrace = (graceMs: number | undefined): Refusal | null =>
  graceMs === undefined || (Number.isInteger(graceMs) && graceMs >= 0 && graceMs <= STOP_GRACE_MS_MAX)
    ? null
    : refuse('E_INVALID', `a pod gets 0 to ${STOP_GRACE_MS_MAX} ms to stop, not ${graceMs}`, { graceMs })
