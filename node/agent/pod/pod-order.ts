/** The order in which a pod's containers start and stop, and how they resume after an outage. Pure. */
import type { ContainerSpec, Pod, RestartPolicy, Revision } from '../../../scheduler/index.ts'
import type { ContainerState } from '../../runtime/runtime.ts'
import type { ContainerView } from '../container/container-view.ts'
import { exitActionOf } from '../container/restart.ts'

/** `main` is a regular container: one that has no `role` in its spec. */
export type Role = 'init' | 'sidecar' | 'main'

export type Member = {
  readonly role: Role
  readonly view: ContainerView
  /** The container's state in the runtime when the pod actor started. Null if it did not exist. */
  readonly found: ContainerState | null
  readonly hasBegun: boolean
}

export const roleOf = (spec: Pick<ContainerSpec, 'role'> | undefined): Role => spec?.role ?? 'main'

/**
 * The effective restart policy for a role. An init container is never restarted after it succeeds, whatever the pod's
 * policy. A sidecar is always restarted, even in a batch, because the main containers need it.
 */
export const restartPolicyOf = (role: Role, policy: RestartPolicy): RestartPolicy => {
  if (role === 'init') return policy.policy === 'always' ? { ...policy, policy: 'on-failure' } : policy
  if (role === 'main' || policy.policy === 'always') return policy
  return { ...policy, policy: 'always', attemptsMax: policy.policy === 'never' ? null : policy.attemptsMax }
}

/**
 * Returns the containers that may start now. Init containers and sidecars start first, one at a time in declared order;
 * then the main containers start together. Containers that are already running are adopted at once. With
 * `isFirstAlone`, the other main containers wait for the first one, whose network they share.
 */
export const nextToStart = <Each extends Member>(
  members: readonly Each[],
  { isFirstAlone }: { readonly isFirstAlone: boolean },
): readonly Each[] => {
  const ahead = members.filter(({ role }) => role !== 'main')
  const others = members.filter(({ role }) => role === 'main')
  const next = ahead.findIndex(member => !isPassed(member))
  const due = next >= 0 ? ahead.slice(0, next + 1) : [...ahead, ...withFirst(others, isFirstAlone)]
  return members.filter(member => due.includes(member) || member.found?.state === 'running')
}

/** Whether the next container no longer has to wait for this one. */
const isPassed = ({ role, view }: Member): boolean =>
  view.phase === 'done' || (role === 'sidecar' && view.hasStarted)

const withFirst = <Each extends Member>(members: readonly Each[], isFirstAlone: boolean): readonly Each[] => {
  const isUp = members[0]?.view.phase === 'running' || members[0]?.view.phase === 'done'
  return isFirstAlone && !isUp ? members.slice(0, 1) : members
}

/**
 * Returns the containers to stop next: first all except the sidecars, then the sidecars one at a time in reverse order.
 */
export const nextToStop = <Each extends Member>(
  members: readonly Each[],
  isOver: (view: ContainerView) => boolean,
): readonly Each[] => {
  const open = members.filter(({ view }) => !isOver(view))
  const others = open.filter(({ role }) => role !== 'sidecar')
  return others.length > 0 ? others : open.slice(-1)
}

/**
 * Decides how an init container resumes after the daemon or the machine was down. `as found`: continue from its state
 * in the runtime. `passed`: it has completed, although the runtime no longer has it. `again`: rerun it, because nothing
 * of the pod is running and a reboot may have erased what it prepared.
 */
export const initBeginning = (
  position: number,
  members: readonly Pick<Member, 'role' | 'found'>[],
  policy: RestartPolicy,
): 'as found' | 'passed' | 'again' => {
  const own = members[position]
  const isLater = (member: Pick<Member, 'role'>, at: number) => member.role === 'main' || at > position
  const later = members.filter((member, at) => member !== own && isLater(member, at) && member.found !== null)
  if (later.length === 0) return 'as found'
  const mains = members.filter(({ role }) => role === 'main')
  const isOver =
    mains.length > 0 &&
    mains.every(
      ({ found }) => found?.state === 'exited' && exitActionOf(policy, found.exitCode, 0) !== 'restart',
    )
  const isUp = isOver || members.some(({ found }) => found?.state === 'running')
  if (!isUp) return 'again'
  return own?.found == null ? 'passed' : 'as found'
}

/** Returns updated members for the init containers that must be rerun or marked as completed. */
export const resumeInits = <Each extends Member>(
  members: readonly Each[],
  policy: RestartPolicy,
): readonly Each[] =>
  members.flatMap((member, position): Each[] => {
    if (member.role !== 'init') return []
    const beginning = initBeginning(position, members, policy)
    if (beginning === 'as found') return []
    if (beginning === 'again') return [{ ...member, found: null }]
    const view = { ...member.view, phase: 'done', exitCode: 0, health: 'none' } as const
    return [{ ...member, hasBegun: true, view }]
  })

/** Whether any container is running, including one that no actor has adopted yet after a daemon restart. */
export const isAnyUp = (members: readonly Member[]): boolean =>
  members.some(
    ({ view, hasBegun, found }) => view.phase === 'running' || (!hasBegun && found?.state === 'running'),
  )

type Outcome = { readonly end: 'failed' | 'succeeded' | 'stopped'; readonly reason: string | null }

/** Returns the pod's outcome if a container has failed or all except the sidecars have completed, otherwise null. */
export const outcomeOf = (members: readonly Pick<Member, 'role' | 'view'>[]): Outcome | null => {
  const failed = members.find(({ view }) => view.phase === 'failed')?.view
  if (failed !== undefined) {
    const reason = members.length === 1 ? failed.reason : `${failed.name}: ${failed.reason}`
    return { end: 'failed', reason }
  }
  const isDone = members.every(({ role, view }) => role === 'sidecar' || view.phase === 'done')
  return isDone ? { end: 'succeeded', reason: null } : null
}

/**
 * Returns the outcome of a pod that is already terminating when its actor starts, otherwise null. A pod that was
 * terminating on its own when the daemon stopped continues to do so. Only its replicated record shows that, because the
 * containers' attempt counts restart at zero.
 */
export const restoreOutcome = (
  { state, reason, containers, createdAtMs, stateChangedAtMs }: Pod,
  revision: Revision | null,
  shouldRun: boolean,
): Outcome | null => {
  if (!shouldRun) return { end: 'stopped', reason: null }
  if (state !== 'stopping' || revision === null) return null
  const isOverdue = stateChangedAtMs - createdAtMs >= (revision.pod.activeDeadlineMs ?? Infinity)
  const hasDone = (spec: ContainerSpec) =>
    spec.role === 'sidecar' || containers.find(({ name }) => name === spec.name)?.exitCode === 0
  const isDone = !isOverdue && revision.pod.containers.every(hasDone)
  return isDone ? { end: 'succeeded', reason: null } : { end: 'failed', reason }
}

/** Whether the init containers must run again, because an engine restart has stopped all containers of the pod. */
export const needsReinit = (
  members: readonly Pick<Member, 'role' | 'view'>[],
  found: readonly ContainerState[],
): boolean =>
  members.some(({ role }) => role === 'init') &&
  members.some(({ role, view }) => role !== 'init' && view.phase === 'running') &&
  !found.some(({ state }) => state === 'running')
