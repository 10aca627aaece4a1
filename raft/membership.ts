// Pure functions on Raft configurations: voters, learners, and the result of a membership change. The leader decides
// when a change is allowed.
import type { RoleChange } from './input.ts'
import type { Configuration, Epoch, NodeId } from './saved.ts'

export const isJoint = (configuration: Configuration): boolean => configuration.votersOutgoing.length > 0

/** During joint consensus, the voters of both the old and the new configuration count. */
export const isVoter = (configuration: Configuration, node: NodeId): boolean =>
  configuration.voters.includes(node) || configuration.votersOutgoing.includes(node)

export const isMember = (configuration: Configuration, node: NodeId): boolean =>
  isVoter(configuration, node) || configuration.learners.includes(node)

/** All nodes that receive the log, sorted, without duplicates. */
export const membersOf = (configuration: Configuration): NodeId[] =>
  sorted(
    new Set([...configuration.voters, ...configuration.votersOutgoing, ...configuration.learners]).values(),
  )

/** All incoming and outgoing voters, sorted, without duplicates. */
export const votersOf = (configuration: Configuration): NodeId[] =>
  sorted(new Set([...configuration.voters, ...configuration.votersOutgoing]).values())

const firstEpoch: Epoch = { number: 0, mark: '' }

export const epochOf = (configuration: Configuration | undefined): Epoch => configuration?.epoch ?? firstEpoch

/**
 * Compares another epoch with this node's. `rival` means split brain: the cluster was recovered twice, independently.
 */
export const compareEpochs = (theirs: Epoch, ours: Epoch): 'same' | 'newer' | 'older' | 'rival' => {
  if (theirs.number !== ours.number) return theirs.number > ours.number ? 'newer' : 'older'
  return theirs.mark === ours.mark ? 'same' : 'rival'
}

/** Whether a received value is a valid epoch of a recovered cluster. */
export const isEpoch = (value: unknown): value is Epoch => {
  if (typeof value !== 'object' || value === null) return false
  const { number, mark } = value as Record<string, unknown>
  return Number.isSafeInteger(number) && (number as number) > 0 && typeof mark === 'string' && mark !== ''
}

/** The fields of a configuration that membership changes preserve. */
const preserved = ({ epoch }: Configuration): Pick<Configuration, 'epoch'> =>
  epoch === undefined ? {} : { epoch }

export type ChangeResult =
  | { readonly ok: true; readonly configuration: Configuration }
  | { readonly ok: false; readonly detail: string }

/**
 * The configuration that follows `current`, which must not be joint. A change of one voter needs no joint phase,
 * because any two majorities overlap (thesis §4.1).
 */
export const changeConfiguration = (
  current: Configuration,
  changes: readonly RoleChange[],
  autoLeave: boolean,
): ChangeResult => {
  if (isJoint(current)) return { ok: false, detail: 'the configuration is joint' }
  if (new Set(changes.map(change => change.node)).size !== changes.length)
    return { ok: false, detail: 'a node is named twice' }
  if (changes.some(change => change.node === '')) return { ok: false, detail: 'a node has an empty name' }

  const voters = new Set(current.voters)
  const learners = new Set(current.learners)
  for (const { node, role } of changes) {
    voters.delete(node)
    learners.delete(node)
    if (role === 'voter') voters.add(node)
    if (role === 'learner') learners.add(node)
  }
  if (voters.size === 0) return { ok: false, detail: 'no voter would be left' }

  const next = {
    ...preserved(current),
    voters: sorted(voters.values()),
    learners: sorted(learners.values()),
  }
  if (sameList(next.voters, current.voters) && sameList(next.learners, current.learners))
    return { ok: false, detail: 'the change has no effect' }
  if (differenceCount(next.voters, current.voters) <= 1)
    return { ok: true, configuration: { ...next, votersOutgoing: [], autoLeave: false } }
  return { ok: true, configuration: { ...next, votersOutgoing: current.voters, autoLeave } }
}

/** The configuration after the joint phase of `current`. */
export const leaveJoint = (current: Configuration): Configuration => ({
  ...preserved(current),
  voters: current.voters,
  votersOutgoing: [],
  learners: current.learners,
  autoLeave: false,
})

/** Whether a received value is a valid configuration. */
export const isConfiguration = (value: unknown): value is Configuration => {
  if (typeof value !== 'object' || value === null) return false
  const { voters, votersOutgoing, learners, autoLeave, epoch } = value as Record<string, unknown>
  return (
    isSortedList(voters) &&
    isSortedList(votersOutgoing) &&
    isSortedList(learners) &&
    typeof autoLeave === 'boolean' &&
    (epoch === undefined || isEpoch(epoch))
  )
}

const isSortedList = (value: unknown): boolean =>
  Array.isArray(value) &&
  value.every(
    (node, position) =>
      typeof node === 'string' && node !== '' && (position === 0 || value[position - 1] < node),
  )

const sorted = (nodes: Iterable<NodeId>): NodeId[] => [...nodes].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0))

const sameList = (a: readonly NodeId[], b: readonly NodeId[]): boolean =>
  a.length === b.length && a.every((node, position) => node === b[position])

const differenceCount = (a: readonly NodeId[], b: readonly NodeId[]): number =>
  a.filter(node => !b.includes(node)).length + b.filter(node => !a.includes(node)).length
