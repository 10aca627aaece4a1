/** Whether a node works, and what it runs short of. Pure. */
import { diskWords, type Node } from '../../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../../api/manifests/json.ts'
import type { Pressure } from '../../../../../membership/metadata/pressure.ts'
import { timeOf } from '../../../core/row-metadata.ts'

type Condition = readonly [type: string, status: string, reason: string, message: string]

/** Since when it does not answer: it was stopped, or is dead. Null: it does. */
export const unreadySinceMs = ({
  state,
  stateChangedAtMs,
  stopped,
}: Pick<Node, 'state' | 'stateChangedAtMs' | 'stopped'>): number | null =>
  state === 'alive' ? (stopped?.atMs ?? null) : stateChangedAtMs

/** `pressures`: as the node reports them. */
export const conditionsOf = (node: Node, pressures: readonly Pressure[]): readonly JsonMap[] => {
  const sinceMs = unreadySinceMs(node)
  const time = timeOf(sinceMs ?? node.stateChangedAtMs)
  const { diskProblem } = node
  const conditions: readonly Condition[] = [
    pressures.includes('memory')
      ? ['MemoryPressure', 'True', 'HasInsufficientMemory', 'its machine has little free memory']
      : ['MemoryPressure', 'False', 'HasSufficientMemory', 'its machine has free memory'],
    diskProblem === undefined
      ? ['DiskPressure', 'False', 'HasNoDiskPressure', 'its disks work and have space']
      : ['DiskPressure', 'True', 'HasDiskPressure', diskWords(diskProblem)],
    pressures.includes('pids')
      ? ['PIDPressure', 'True', 'HasInsufficientPID', 'its machine can start few further processes']
      : ['PIDPressure', 'False', 'HasSufficientPID', 'its machine can start further processes'],
    ['Ready', 'True', 'NodeReady', 'the node answers'],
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
  message: 'the node does not answer',
}
