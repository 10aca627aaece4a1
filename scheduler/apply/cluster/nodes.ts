/** Applies the membership commands: join, update, stop, state changes and leave. */

import type { Token } from '../../model/access.ts'
import type { Labels } from '../../model/meta.ts'
import type { Node, NodeId, NodeState } from '../../model/node.ts'
import { isSame } from '../../primitives/canonical.ts'
import { without } from '../../primitives/without.ts'
import { lossesAfter } from '../../rules/nodes/probation.ts'
import { KEEP_PODS_MS_MAX } from '../../rules/pods/stopped-node.ts'
import { isPastNotice } from '../../rules/pods/termination-notice.ts'
import { reservationKey } from '../../share/reservations.ts'
import type { Command, Refusal } from '../../state/commands.ts'
import { departedOf } from '../../state/departed.ts'
import type { NodeRegistration } from '../../state/node-reports.ts'
import { setCluster, type Tables } from '../../state/tables.ts'
import { withNumber } from '../network/ranges.ts'
import { checkProtocol, isOldEntry, protocolOf } from '../protocol.ts'
import { type ApplyContext, refuse } from '../step.ts'
import { checkJoinToken } from './join-token.ts'
import { overrideLabels } from './label-overrides.ts'

type Join = Extract<Command, { type: 'node/Join' }>
type Update = Extract<Command, { type: 'node/Update' }>
type SetState = Extract<Command, { type: 'node/Verdict' }>
type Stop = Extract<Command, { type: 'node/Stop' }>
type SetDisk = Extract<Command, { type: 'node/SetDisk' }>
type SetStalled = Extract<Command, { type: 'node/SetStalled' }>
type Upgrade = Extract<Command, { type: 'cluster/Upgrade' }>
type Leave = Extract<Command, { type: 'node/Leave' }>

/**
 * Builds the row of a new member. The join token's labels override the node's own labels, because an admin set them.
 */
export const buildNode = (facts: NodeRegistration, grantedLabels: Labels, step: ApplyContext): Node => ({
  ...facts,
  labels: { ...facts.labels, ...grantedLabels },
  grantedLabels,
  state: 'alive',
  schedulable: true,
  joinedIndex: step.index,
  modifiedIndex: step.index,
  stateChangedAtMs: step.atMs,
})

const hasLeft = (node: Pick<Node, 'id' | 'name'>): Refusal =>
  refuse('E_NODE_LEFT', `node ${node.name} has left the cluster; its identity is not admitted again`, {
    node: node.id,
    name: node.name,
  })

/**
 * The rejection for a member that joins again after losing its Raft log. Without the log, it could vote twice in one
 * term.
 */
const lostLog = ({ id, name }: Pick<Node, 'id' | 'name'>): Refusal =>
  refuse('E_LOG_LOST', `node ${name} is already a member, but its Raft log is missing`, {
    node: id,
    name,
  })

export const findNode = (tables: Tables, id: NodeId): { node: Node } | { refusal: Refusal } => {
  const departed = departedOf(tables, id)
  if (departed) return { refusal: hasLeft(departed) }
  const node = tables.nodes.get(id)
  return node ? { node } : { refusal: refuse('E_NOT_FOUND', `there is no node ${id}`, { node: id }) }
}

/** Rejects a duplicate name, an incompatible protocol, and an invalid capacity or port range. */
export const checkRegistration = (tables: Tables, facts: NodeRegistration): Refusal | null => {
  for (const other of tables.nodes.values()) {
    if (other.state === 'left' || other.id === facts.id || other.name !== facts.name) continue
    return refuse('E_NAME_TAKEN', `another node is named ${facts.name}`, { name: facts.name, node: other.id })
  }
  const protocol = checkProtocol(tables, facts)
  if (protocol !== null) return protocol
  const { cpuMillis, memoryBytes } = facts.capacity
  const [first, last] = facts.portRange
  if (!(cpuMillis >= 0 && memoryBytes >= 0))
    return refuse('E_INVALID', 'a capacity is not negative', { cpuMillis, memoryBytes })
  if (!(first >= 1 && first <= last && last <= 65_535))
    return refuse('E_INVALID', `${first}-${last} is no range of ports`, { first, last })
  return null
}

export const joinNode = (
  tables: Tables,
  { node: facts, tokenId, secretHash, atMs }: Join,
  step: ApplyContext,
): Refusal | null => {
  const departed = departedOf(tables, facts.id)
  if (departed) return hasLeft(departed)
  const existing = tables.nodes.get(facts.id)
  if (existing?.hasLog) return lostLog(existing)
  if (existing) return change(tables, existing, facts, step)
  const token = tables.tokens.get(tokenId)
  const refusal = checkJoinToken(token, secretHash, atMs) ?? checkRegistration(tables, facts)
  if (refusal || !token) return refusal
  if (token.usesLeft !== null) tables.tokens.set(tokenId, spend(token, token.usesLeft - 1, atMs))
  const node = buildNode(facts, token.labels, step)
  const joined = isOldEntry(tables) ? node : { ...node, joinedAtMs: atMs }
  tables.nodes.set(facts.id, withNumber(tables, joined))
  return null
}

const spend = (token: Token, usesLeft: number, atMs: number): Token => ({
  ...token,
  usesLeft,
  endedAtMs: usesLeft === 0 ? atMs : null,
})

export const updateNode = (tables: Tables, { node: facts }: Update, step: ApplyContext): Refusal | null => {
  const found = findNode(tables, facts.id)
  if ('refusal' in found) return found.refusal
  const refusal = change(tables, found.node, facts, step)
  if (refusal === null) markHasLog(tables, facts.id)
  return refusal
}

/** Raises each member's protocol. `modifiedIndex` is unchanged, because the nodes themselves have not changed. */
export const raiseProtocols = (tables: Tables, { protocol }: Upgrade): Refusal | null => {
  for (const node of [...tables.nodes.values()])
    if (node.state !== 'left' && protocolOf(node) < protocol) tables.nodes.set(node.id, { ...node, protocol })
  return null
}

/** Records that the node has a Raft log. `modifiedIndex` is unchanged, because the node itself has not changed. */
const markHasLog = (tables: Tables, id: NodeId): void => {
  const node = tables.nodes.get(id)!
  if (node.hasLog !== true) tables.nodes.set(id, { ...node, hasLog: true })
}

const running = (node: Node): Node => without(node, ['stopped', 'stalled', 'silentMs', 'heardAtMs'])

/**
 * Clears an expired termination notice. A daemon that registers after the announced time proves that its machine still
 * exists.
 */
const withoutOldNotice = (node: Node, atMs: number): Node => {
  if (!isPastNotice(node, atMs)) return node
  const { vanishes: _, ...rest } = node
  return rest
}

/** Updates a node's registration, and marks the node as alive. Pods that were already marked as lost stay lost. */
const change = (tables: Tables, node: Node, facts: NodeRegistration, step: ApplyContext): Refusal | null => {
  const refusal = checkRegistration(tables, facts)
  if (refusal) return refusal
  const labels = overrideLabels({ ...facts.labels, ...node.grantedLabels }, node.labelOverrides)
  const changed: Node = { ...withoutOldNotice(running(node), step.atMs), ...facts, labels, state: 'alive' }
  if (isSame(changed, node)) return null
  const isBack = node.state !== 'alive'
  tables.nodes.set(node.id, {
    ...changed,
    modifiedIndex: step.index,
    stateChangedAtMs: isBack ? step.atMs : node.stateChangedAtMs,
  })
  return null
}

const setState = (tables: Tables, node: Node, state: NodeState, step: ApplyContext): void => {
  tables.nodes.set(node.id, { ...node, state, modifiedIndex: step.index, stateChangedAtMs: step.atMs })
}

/** Records a graceful shutdown. It has no effect on a dead node, whose pods are already lost. */
export const stopNode = (
  tables: Tables,
  { id, keepPodsMs, atMs }: Stop,
  step: ApplyContext,
): Refusal | null => {
  const found = findNode(tables, id)
  if ('refusal' in found) return found.refusal
  if (!(Number.isInteger(keepPodsMs) && keepPodsMs >= 0 && keepPodsMs <= KEEP_PODS_MS_MAX))
    return refuse('E_INVALID', `pods are kept for 0 to ${KEEP_PODS_MS_MAX} ms, not for ${keepPodsMs}`, {
      keepPodsMs,
    })
  const { node } = found
  if (node.state !== 'alive') return null
  tables.nodes.set(id, { ...node, stopped: { atMs, keepPodsMs }, modifiedIndex: step.index })
  return null
}

export const setDisk = (tables: Tables, { id, problem }: SetDisk, step: ApplyContext): Refusal | null => {
  const found = findNode(tables, id)
  if ('refusal' in found) return found.refusal
  const { diskProblem, ...node } = found.node
  if ((diskProblem ?? null) === problem) return null
  const changed = problem === null ? node : { ...node, diskProblem: problem }
  tables.nodes.set(id, { ...changed, modifiedIndex: step.index })
  return null
}

/** Has no effect on a dead node, whose mark says how it died. */
export const setStalled = (
  tables: Tables,
  { id, isStalled }: SetStalled,
  step: ApplyContext,
): Refusal | null => {
  const found = findNode(tables, id)
  if ('refusal' in found) return found.refusal
  const { stalled = false, ...node } = found.node
  if (node.state !== 'alive' || stalled === isStalled) return null
  tables.nodes.set(id, { ...node, ...(isStalled ? { stalled: true } : {}), modifiedIndex: step.index })
  return null
}

export const setNodeState = (
  tables: Tables,
  { id, state, counted, heardAtMs }: SetState,
  step: ApplyContext,
): Refusal | null => {
  const found = findNode(tables, id)
  if ('refusal' in found) return found.refusal
  if (found.node.state === state) return null
  const { node } = found
  // Two cases do not count towards flap detection: a new node that has not registered may just be slow, and a
  // gracefully stopped node has not failed.
  const isLoss = counted === true && state === 'dead' && node.hasLog === true && node.stopped === undefined
  const losses = isLoss ? { losses: lossesAfter(node, step.atMs) } : {}
  const heard = state === 'dead' && heardAtMs !== undefined ? { heardAtMs } : {}
  setState(tables, { ...(state === 'alive' ? running(node) : node), ...losses, ...heard }, state, step)
  return null
}

export const leaveNode = (tables: Tables, { id }: Leave, step: ApplyContext): Refusal | null => {
  if (departedOf(tables, id)) return null
  const node = tables.nodes.get(id)
  if (!node) return refuse('E_NOT_FOUND', `there is no node ${id}`, { node: id })
  // Releases the node's subnet number for the next member.
  const { sealedKeys, number: _, ...rest } = node
  if (sealedKeys && tables.cluster) setCluster(tables, { ...tables.cluster, isSecretKeyOld: true })
  setState(tables, rest, 'left', step)
  tables.objects.delete(reservationKey(node.id))
  return null
}
