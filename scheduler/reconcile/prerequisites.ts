/**
 * Prerequisites (`dependsOnSuccess`): workloads, such as a database migration, that must succeed before another
 * workload starts or gets a new version. An update that begins while a prerequisite runs waits for it, and fails if it
 * fails.
 */

import { isTemplate } from '../model/slots.ts'
import type { Workload } from '../model/workload.ts'
import { inNamespace, namespaceOf } from '../names/namespace.ts'
import { isOutdated } from '../rules/pods/replacement.ts'
import { dependencyCycle } from '../rules/workloads/dependencies.ts'
import type { State } from '../state/state.ts'
import { countDesired, slotEndsOf } from './desired.ts'

/** `text` completes a sentence such as `it waits for migrate, which …`. */
type Unfinished = { readonly text: string; readonly hasFailed?: true }

/** Returns the namespace-qualified names of a workload's prerequisites. */
export const prerequisitesOf = ({ spec: { name, dependsOnSuccess = [] } }: Pick<Workload, 'spec'>) =>
  dependsOnSuccess.map(other => inNamespace(namespaceOf(name), other))

/** Returns why the named workload has not succeeded, or null if all its pods have. */
export const findUnfinished = (state: State, name: string): Unfinished | null => {
  const workload = state.workloads.get(name)
  if (workload === undefined) return { text: 'does not exist yet' }
  const { spec, stopped, batch, runs } = workload
  if (batch?.end) return batch.end.as === 'succeeded' ? null : failedWith(batch.end.reason)
  if (isTemplate(spec)) {
    const last = runs?.recent.findLast(({ state: as }) => as === 'succeeded' || as === 'failed')
    return last?.state === 'succeeded' ? null : last ? failedWith(last.reason) : { text: 'has not run yet' }
  }
  if (stopped) return { text: 'is stopped' }
  const ends = slotEndsOf(state, workload).filter(({ last }) => !isOutdated(last, workload))
  const failed = ends.find(({ as }) => as === 'failed')
  if (failed) return failedWith(failed.last.reason)
  const wanted = countDesired(state, workload)
  if (ends.length >= wanted) return null
  if (spec.kind !== 'batch' && spec.restart.policy === 'always')
    return { text: 'never completes, because its restart policy is always' }
  return { text: wanted === 1 ? 'has not succeeded yet' : `has ${ends.length} of ${wanted} pods succeeded` }
}

const failedWith = (reason: string | null = null): Unfinished => ({
  text: reason === null ? 'has failed' : `has failed: ${reason}`,
  hasFailed: true,
})

/**
 * Returns the prerequisite that blocks an update, or null. Rollbacks and restarts never wait, and no update waits for a
 * prerequisite that is not going to complete.
 */
export const updateBlocker = (state: State, workload: Workload): Unfinished | null => {
  const { rollout, spec } = workload
  if (spec.dependsOnSuccess === undefined || rollout === undefined) return null
  if (rollout.endedAtMs !== undefined || rollout.undoes || rollout.isRestart) return null
  if (dependencyCycle(state, workload) !== null) return null
  for (const name of prerequisitesOf(workload)) {
    const other = state.workloads.get(name)
    if (other === undefined || other.stopped || isTemplate(other.spec)) continue
    if (other.spec.kind !== 'batch' && other.spec.restart.policy === 'always') continue
    const why = findUnfinished(state, name)
    if (why !== null) return { ...why, text: `it waits for ${name}, which ${why.text}` }
  }
  return null
}
