/** What the cluster would do about machines now, for people. */
import type { NodeId } from '../model/node.ts'
import type { State } from '../state/state.ts'
import { demandOf } from './demand.ts'
import { idleNodes } from './idle.ts'
import { expectedOf } from './requests.ts'

export type MachineStatus = {
  /** Machines that were asked for and have not joined. */
  readonly comingCount: number
  /** Why more are needed; null: they are not. */
  readonly waiting: string | null
  /** There may be no more. */
  readonly isFull: boolean
  readonly idle: readonly NodeId[]
}

/** Null: the cluster asks for no machines. */
export const machineStatusOf = (state: State, nowMs: number): MachineStatus | null => {
  const machines = state.cluster?.machines
  if (machines === undefined) return null
  const { settings, requests } = machines
  const coming = [...expectedOf(state, requests).values()]
  const comingCount = coming.reduce((sum, { count }) => sum + count, 0)
  const aliveCount = [...state.nodes.values()].filter(node => node.state === 'alive').length
  const countMax = settings.max - aliveCount - comingCount
  const waiting = demandOf(state, coming, { nowMs, countMax })?.reason ?? null
  return { comingCount, waiting, isFull: countMax <= 0, idle: idleNodes(state, nowMs) }
}
