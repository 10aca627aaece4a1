/** Node operations: drain, cordon, labels and taints, and removal from the cluster. */

import {
  compareText,
  freeOn,
  NOTICE_MS_MAX,
  type Node,
  type NodeId,
  type Resources,
  type Taint,
} from '../../../scheduler/index.ts'
import { invalid } from '../../diagnostics/errors.ts'
import { requireNode } from '../requests/names.ts'
import { authorOf } from '../requests/request.ts'
import {
  ADMIN,
  type Call,
  CLUSTER_OPERATOR,
  CLUSTER_VIEWER,
  type OperationDeps,
  operation,
  readForWrite,
  submit,
  type Written,
} from './operation.ts'
import { checkRemoval } from './quorum.ts'
import { viewInputOf } from './view-input.ts'
import { warnOfAbandonedData } from './volumes/abandoned-data.ts'
import { evacuateVolumes } from './volumes/evacuation.ts'

/** `moves` describes the volume moves that a drain has started. */
export type NodeChange = Written & { readonly node: Node; readonly moves: readonly string[] }

/** `warnings` names the data that stays on the node's disk. */
type Departure = Written & { readonly warnings: readonly string[] }

/** A node's name or id. */
type Named = { readonly name: string }

type Drain = Named & {
  /** The time until the machine is terminated, as in a spot interruption notice. Absent if the machine stays. */
  readonly withinMs?: number
  /** If set, the node's volumes move to other nodes, and their pods with them. */
  readonly movesVolumes?: boolean
}

export type NodeSettings = Named & {
  /** A null value removes a label, even one that the node was started with. */
  readonly labels?: Readonly<Record<string, string | null>>
  readonly taints?: readonly Taint[]
  /** A cordoned node keeps its pods and gets no new ones, except those of global workloads (one pod per node). */
  readonly cordoned?: boolean
}

type Removal = Named & { readonly isForced: boolean }

export type FreeCapacity = { readonly node: Node; readonly free: Resources }

const isValidDeadline = (ms: number): boolean => Number.isInteger(ms) && ms >= 0 && ms <= NOTICE_MS_MAX

const NOTHING: Resources = { cpuMillis: 0, memoryBytes: 0 }

const isSchedulable = ({ state, schedulable, cordoned }: Node): boolean =>
  state === 'alive' && schedulable && cordoned !== true

export const nodeOperations = (deps: OperationDeps) => {
  const { gateway } = deps

  const change = async (
    call: Call,
    type: 'node/Drain' | 'node/Activate',
    { name, withinMs, movesVolumes = false }: Drain,
  ): Promise<NodeChange> => {
    const state = await readForWrite(deps, call)
    const node = requireNode(state, name)
    // The moves come first, because a drain stops the pods of volumes that stay.
    const moves = movesVolumes ? await evacuateVolumes(deps, call, state, node.id) : []
    const time = type === 'node/Drain' && withinMs !== undefined ? { withinMs } : {}
    const index = await submit(deps, call, { type, id: node.id, ...time })
    const changed = (gateway.state().nodes.get(node.id)?.modifiedIndex ?? index) >= index
    return { index, changed: changed || moves.length > 0, node, moves }
  }

  return {
    /** Lists each member's free capacity, sorted by name. Dead, drained and cordoned nodes have none. */
    free: operation('read the free capacity of nodes', CLUSTER_VIEWER, (): readonly FreeCapacity[] => {
      const state = gateway.state()
      return [...state.nodes.values()]
        .filter(node => node.state !== 'left')
        .sort((a, b) => compareText(a.name, b.name))
        .map(node => ({ node, free: isSchedulable(node) ? freeOn(state, node) : NOTHING }))
    }),
    /** Moves the node's pods to other nodes, and schedules no new pods on it. */
    drain: operation('drain nodes', CLUSTER_OPERATOR, (call, drain: Drain) => {
      if (drain.withinMs !== undefined && !isValidDeadline(drain.withinMs))
        throw invalid({
          message: 'withinMs must be a number of milliseconds up to a day',
          why: 'what still runs on the node after this time counts as lost',
          try: `tutti drain ${drain.name} --within 2m`,
          facts: { field: 'withinMs' },
        })
      return change(call, 'node/Drain', drain)
    }),
    /** Makes the node schedulable again. */
    activate: operation('activate nodes', CLUSTER_OPERATOR, (call, named: Named) =>
      change(call, 'node/Activate', named),
    ),
    /**
     * Changes labels, taints or the cordon flag. The settings persist across restarts of the node. Absent fields stay
     * unchanged.
     */
    set: operation('change nodes', CLUSTER_OPERATOR, async (call, { name, ...settings }: NodeSettings) => {
      const state = await readForWrite(deps, call)
      const { id } = requireNode(state, name)
      const intent = { type: 'node/Set', id, ...settings } as const
      const index = await submit(deps, call, intent)
      const node = gateway.state().nodes.get(id)!
      return { index, changed: node.modifiedIndex >= index, node }
    }),
    /** Permanently removes a node that is not running from the cluster. */
    remove: operation('remove nodes', ADMIN, async (call, { name, isForced }: Removal) => {
      const state = await readForWrite(deps, call)
      const node = requireNode(state, name)
      if (node.state === 'left') return { index: gateway.state().index, changed: false, node, warnings: [] }
      checkRemoval(viewInputOf(deps), node, { isForced })
      const warnings = warnOfAbandonedData(state, node.id)
      const index = await submit(deps, call, { type: 'node/Leave', id: node.id })
      return { index, changed: true, node, warnings }
    }),
    /** Drains this node, removes it from the cluster, and stops its daemon. */
    leave: operation('make nodes leave', ADMIN, async ({ caller }): Promise<Departure> => {
      const warnings = warnOfAbandonedData(gateway.state(), deps.node.id as NodeId)
      await deps.leave(authorOf(caller))
      return { index: gateway.state().index, changed: true, warnings }
    }),
  }
}
