/** In which order the containers of a pod begin, end, and begin again after all were down. Pure. */
import type { ContainerSpec, Pod, RestartPolicy, Revision } from '../../../scheduler/index.ts'
import type { ContainerState } from '../../runtime/runtime.ts'
import type { ContainerView } from '../container/container-view.ts'
import { exitActionOf } from '../container/restart.ts'

/** `main`: a container without a role, which the pod is there for. */
export type Role = 'init' | 'sidecar' | 'main'

export type Member = {
  readonly role: Role
  readonly view: ContainerView
  /** What the runtime had of it when this program or actor began. */
  readonly found: ContainerState | null
  readonly hasBegun: boolean
}

export const roleOf = (spec: Pick<ContainerSpec, 'role'> | undefined): Role => spec?.role ?? 'main'

/**
 * An init container ends well once, whatever the policy of the pod. A sidecar is kept up: what it serves needs it, also in a batch.
 */
export const restartPolicyOf = (role: Role, policy: RestartPolicy): RestartPolicy => {
  if (role === 'init') return policy.policy === 'always' ? { ...policy, policy: 'on-failure' } : policy
  if (role === 'main' || policy.policy === 'always') return policy
  return { ...policy, policy: 'always', attemptsMax: policy.policy === 'never' ? null : policy.attemptsMax }
}

/**
 * Those that may begin by now. Init containers and sidecars go first, one after the other as they are declared; then the others
 * together. What still runs from before is taken over at once. `isFirstAlone`: the others use the network of the first.
 */
export const mayBegin = <Each extends Member>(
  members: readonly Each[],
  { isFirstAlone }: { readonly isFirstAlone: boolean },
): readonly Each[] => {
  const ahead = members.filter(({ role }) => role !== 'main')
  const others = members.filter(({ role }) => role === 'main')
  const next = ahead.findIndex(member => !isPassed(member))
  const due = next >= 0 ? ahead.slice(0, next + 1) : [...ahead, ...withFirst(others, isFirstAlone)]
  return members.filter(member => due.includes(member) || member.found?.state === 'running')
}

/** The next one need not wait for it any longer. */
const isPassed = ({ role, view }: Member): boolean =>
  view.phase === 'done' || (role === 'sidecar' && view.hasStarted)

const withFirst = <Each extends Member>(members: readonly Each[], isFirstAlone: boolean): readonly Each[] => {
  const isUp = members[0]?.view.phase === 'running' || members[0]?.view.phase === 'done'
  return isFirstAlone && !isUp ? members.slice(0, 1) : members
}

/** Those that end next: all but the sidecars first, then one sidecar after the other, the last one first. */
export const nextToEnd = <Each extends Member>(
  members: readonly Each[],
  isOver: (view: ContainerView) => boolean,
): readonly Each[] => {
  const open = members.filter(({ view }) => !isOver(view))
  const others = open.filter(({ role }) => role !== 'sidecar')
  return others.length > 0 ? others : open.slice(-1)
}

/**
 * What an init container begins with after this program or the machine was down. `passed`: it has done its part, though the runtime
 * forgot it. `again`: nothing of the pod runs, so what it prepared may be gone with the machine's memory.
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

/** The init containers that do not go on as they were found. */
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

/** Also one that no actor has taken over yet, after this program was down. */
export const isAnyUp = (members: readonly Member[]): boolean =>
  members.some(
    ({ view, hasBegun, found }) => view.phase === 'running' || (!hasBegun && found?.state === 'running'),
  )

type Outcome = { readonly end: 'failed' | 'succeeded' | 'stopped'; readonly reason: string | null }

/** How the pod has ended by itself; null: it has not. */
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
 * How the pod ends from the start; null: it doesn't. One that was ending by itself when this program went away goes on with that. Only its
 * row tells, because the tries of its containers are counted anew.
 */
export const endingBefore = (
  { state, reason, containers, createdAtMs, stateChangedAtMs }: Pod,
  revision: Revision | null,
  isWanted: boolean,
): Outcome | null => {
  if (!isWanted) return { end: 'stopped', reason: null }
  if (state !== 'stopping' || revision === null) return null
  const isOverdue = stateChangedAtMs - createdAtMs >= (revision.pod.activeDeadlineMs ?? Infinity)
  const hasDone = (spec: ContainerSpec) =>
    spec.role === 'sidecar' || containers.find(({ name }) => name === spec.name)?.exitCode === 0
  const isDone = !isOverdue && revision.pod.containers.every(hasDone)
  return isDone ? { end: 'succeeded', reason: null } : { end: 'failed', reason }
}

/** Whether init containers have to prepare it again: an engine that was restarted has ended all of it. */
export const hasEndedWhole = (
  members: readonly Pick<Member, 'role' | 'view'>[],
  found: readonly ContainerState[],
): boolean =>
  members.some(({ role }) => role === 'init') &&
  members.some(({ role, view }) => role !== 'init' && view.phase === 'running') &&
  !found.some(({ state }) => state === 'running')
