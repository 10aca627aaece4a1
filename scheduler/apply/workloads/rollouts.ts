/** Controls rollouts in progress: applies the leader's transitions, and a client's pause, resume, abort and promote. */
import { isOwner, isReady } from '../../model/lifecycle.ts'
import type { Workload } from '../../model/workload.ts'
import type { Rollout, RolloutAction, RolloutStep } from '../../model/workload-parts/rollout.ts'
import { isOutdated } from '../../rules/pods/replacement.ts'
import { isBesideOld, isOver, versionBefore } from '../../rules/workloads/rollout.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import { podsOfWorkload, type Tables } from '../../state/tables.ts'
import { storedMessage } from '../legacy-messages.ts'
import { modifiedMeta } from '../meta.ts'
import { type ApplyContext, refuse } from '../step.ts'
import { retirePod } from './pods.ts'
import { restore } from './workloads.ts'

type Steer = Extract<Command, { type: 'workload/Rollout' }>

/** `modifiedIndex` is unchanged, because no client has changed the workload. Only a rollback changes the spec. */
export const takeRolloutStep = (
  tables: Tables,
  name: string,
  decision: RolloutStep,
  step: ApplyContext,
): void => {
  const workload = tables.workloads.get(name)!
  const { rollout } = workload
  if (rollout === undefined || rollout.endedAtMs !== undefined) return
  const put = (facts: Partial<Rollout>): void => {
    tables.workloads.set(name, { ...workload, rollout: { ...rollout, ...facts } })
  }
  const { atMs } = step
  switch (decision.type) {
    case 'progress': {
      const { readyCount, isResumed = false } = decision
      const isBehind = !isResumed && readyCount <= rollout.readyCount && rollout.progressedAtMs <= atMs
      return put({ readyCount, progressedAtMs: isBehind ? rollout.progressedAtMs : atMs })
    }
    case 'wait':
      return put({ state: 'waiting' })
    case 'finish':
      return put({ state: 'done', endedAtMs: atMs })
    case 'fail':
      return fail(tables, workload, rollout, decision.reason, step)
  }
}

/** Marks the rollout as failed, and rolls back if the `onFailure` policy and the history allow it. */
const fail = (
  tables: Tables,
  workload: Workload,
  rollout: Rollout,
  why: string,
  step: ApplyContext,
): void => {
  const ended = { ...rollout, state: 'failed', endedAtMs: step.atMs } as const
  const { name, update } = workload.spec
  const mayRollBack = (update.onFailure ?? 'rollback') === 'rollback'
  const obstacle = mayRollBack
    ? rollBack(tables, { ...workload, rollout: { ...ended, reason: why } }, why, step)
    : null
  if (mayRollBack && obstacle === null) return
  const reason = obstacle === null ? why : `${why}. ${storedMessage(tables, obstacle)}`
  tables.workloads.set(name, { ...workload, rollout: { ...ended, reason } })
}

/** Starts a rollback and returns null. If a rollback is impossible, returns the reason and changes no row. */
const rollBack = (tables: Tables, workload: Workload, why: string, step: ApplyContext): string | null => {
  const { generation, rollout } = workload
  if (rollout?.undoes) return 'This was already a rollback, so its pods stay as they are'
  if (rollout?.isRestart) return 'The version is unchanged, so there is none to roll back to'
  const version = versionBefore(workload)
  if (version === null) return 'No earlier version became available, so there is none to roll back to'
  const refusal = restore(tables, workload, version, step, { undoes: { generation, reason: why } })
  // The new pods that ran beside the old ones must not receive traffic now.
  if (refusal === null && isBesideOld(workload))
    switchOver(tables, tables.workloads.get(workload.spec.name)!, step)
  return refusal && `It cannot roll back to generation ${version.generation}: ${refusal.message}`
}

export const steerRollout = (tables: Tables, { name, action }: Steer, step: ApplyContext): Refusal | null => {
  const workload = tables.workloads.get(name)
  if (!workload) return refuse('E_NOT_FOUND', `there is no workload ${name}`, { workload: name })
  const problem = ACTIONS[action](tables, workload, step)
  return problem === null ? null : refuse('E_CONFLICT', problem, { workload: name })
}

/** The handler for each action. It returns null on success, or else an error message, and then has changed nothing. */
const ACTIONS: Readonly<
  Record<RolloutAction, (tables: Tables, workload: Workload, step: ApplyContext) => string | null>
> = {
  pause(tables, workload, step) {
    const { name, kind } = workload.spec
    if (kind === 'batch') return `${name} is a batch, which has no updates`
    if (!workload.isPaused) write(tables, { ...workload, isPaused: true }, step)
    return null
  },
  resume(tables, { isPaused, ...workload }, step) {
    const { rollout, spec } = workload
    if (!isPaused)
      return rollout?.state === 'failed'
        ? `the update of ${spec.name} has failed and does not go on: change the workload, or restart it to try again`
        : `${spec.name} is not paused`
    const resumed = rollout && !isOver(rollout) ? { rollout: { ...rollout, progressedAtMs: step.atMs } } : {}
    write(tables, { ...workload, ...resumed }, step)
    return null
  },
  abort(tables, { isPaused: _, ...workload }, step) {
    const { rollout, spec } = workload
    if (rollout === undefined || rollout.state === 'done')
      return `no update of ${spec.name} runs: a rollback leads to an earlier version`
    const reason = 'it was aborted'
    const ended = {
      ...workload,
      rollout: { ...rollout, state: 'failed', endedAtMs: step.atMs, reason },
    } as const
    if (!rollout.isRestart || isOver(rollout)) return rollBack(tables, ended, reason, step)
    write(tables, ended, step)
    return null
  },
  promote(tables, workload, step) {
    const { rollout, isPaused, spec } = workload
    if (rollout === undefined || isOver(rollout))
      return `no update of ${spec.name} runs, so there is nothing to promote`
    if (isPaused) return `${spec.name} is paused: resume it first`
    if (rollout.state !== 'waiting')
      return `the update of ${spec.name} does not wait for a promotion: ${rollout.readyCount} new pods have stayed up`
    const promoted = { ...rollout, state: 'running', isPromoted: true, progressedAtMs: step.atMs } as const
    write(tables, { ...workload, rollout: promoted }, step)
    if (spec.update.blueGreen) switchOver(tables, workload, step)
    return null
  },
}

const write = (tables: Tables, workload: Workload, step: ApplyContext): void => {
  tables.workloads.set(workload.spec.name, { ...workload, ...modifiedMeta(tables, workload, step) })
}

/**
 * Blue-green cutover: stops the old pods, so that traffic goes to the new ones from this entry on. An old pod keeps
 * running until its replacement is ready.
 */
const switchOver = (tables: Tables, workload: Workload, step: ApplyContext): void => {
  const reason = `replaced by generation ${workload.generation}`
  const owners = podsOfWorkload(tables, workload.spec.name).filter(isOwner)
  const ready = new Set(
    owners.filter(pod => !isOutdated(pod, workload) && isReady(pod)).map(({ slot }) => slot),
  )
  for (const pod of owners)
    if (isOutdated(pod, workload) && ready.has(pod.slot)) retirePod(tables, pod, { reason }, step)
}
