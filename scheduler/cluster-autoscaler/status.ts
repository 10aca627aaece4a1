/** The status of the cluster autoscaler, as displayed to users. */
import type { NodeId } from '../model/node.ts'
import type { State } from '../state/state.ts'
import { findDemand } from './demand.ts'
import { idleNodes } from './idle.ts'
import { expectedOf } from './requests.ts'

export type MachineStatus = {
  /** The number of requested machines that have not joined yet. */
  readonly comingCount: number
  /** Why more machines are needed. Null if none is needed. */
  readonly waiting: string | null
  /** The cluster has reached its maximum number of machines. */
  readonly isFull: boolean
  readonly idle: readonly NodeId[]
}

/** Returns null if cluster autoscaling is disabled. */
export const machineStatusOf = (state: State, nowMs: number): MachineStatus | null => {
  const machines = state.cluster?.machines
  if (machines === undefined) return null
  const { settings, requests } = machines
  const coming = [...expectedOf(state, requests).values()]
  const comingCount = coming.reduce((sum, { count }) => sum + count, 0)
  const aliveCount = [...state.nodes.values()].filter(node => node.state === 'alive').length
  const countMax = settings.max - aliveCount - comingCount
  const waiting = findDemand(state, coming, { nowMs, countMax })?.reason ?? null
  return { comingCount, waiting, isFull: countMax <= 0, idle: idleNodes(state, nowMs) }
}
