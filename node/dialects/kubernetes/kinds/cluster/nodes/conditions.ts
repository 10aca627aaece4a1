/** The conditions of a Node: readiness, and memory, disk and PID pressure. Pure. */
import { diskMessage, type Node } from '../../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../../api/manifests/json.ts'
import type { Pressure } from '../../../../../membership/metadata/pressure.ts'
import { timeOf } from '../../../core/row-metadata.ts'

type Condition = readonly [type: string, status: string, reason: string, message: string]

/** Returns the time at which the node was stopped or became unreachable, or null if the node is ready. */
export const unreadySinceMs = ({
  state,
  stateChangedAtMs,
  stopped,
}: Pick<Node, 'state' | 'stateChangedAtMs' | 'stopped'>): number | null =>
  state === 'alive' ? (stopped?.atMs ?? null) : stateChangedAtMs

/** `pressures` are those that the node reports through gossip. */
export const conditionsOf = (node: Node, pressures: readonly Pressure[]): readonly JsonMap[] => {
  const sinceMs = unreadySinceMs(node)
  const time = timeOf(sinceMs ?? node.stateChangedAtMs)
  const { diskProblem } = node
  const conditions: readonly Condition[] = [
    pressures.includes('memory')
      ? ['MemoryPressure', 'True', 'HasInsufficientMemory', 'the node has insufficient memory']
      : ['MemoryPressure', 'False', 'HasSufficientMemory', 'the node has sufficient memory'],
    diskProblem === undefined
      ? ['DiskPressure', 'False', 'HasNoDiskPressure', 'the node has no disk pressure']
      : ['DiskPressure', 'True', 'HasDiskPressure', diskMessage(diskProblem)],
    pressures.includes('pids')
      ? ['PIDPressure', 'True', 'HasInsufficientPID', 'the node has insufficient PIDs']
      : ['PIDPressure', 'False', 'HasSufficientPID', 'the node has sufficient PIDs'],
    ['Ready', 'True', 'NodeReady', 'the node is ready'],
  ]
  return conditions.map(([type, status, reason, message]) => ({
    type,
    ...(sinceMs === null ? { status, reason, message } : UNKNOWN),
    lastHeartbeatTime: time,
    lastTransitionTime: time,
  }))
}

const UNKNOWN = {
  status: 'Unknown',
  reason: 'NodeStatusUnknown',
  message: 'the node is unreachable',
}
