/** Starts the moves of all volumes of a node, for a drain. */
import {
  type Node,
  type NodeId,
  planEvacuation,
  protocolLevel,
  type State,
  type UntimedCommand,
  type VolumeGroup,
  volumeRefOf,
} from '../../../../scheduler/index.ts'
import { conflict } from '../../../diagnostics/errors.ts'
import { type Call, type OperationDeps, submit, transaction } from '../operation.ts'
import { createCallNode } from './call-node.ts'
import { EARLIER_VERSION_WARNING, findTarWarning } from './tar-warning.ts'

/** Before protocol 5 there is no pre-copy, so the pods stop for the whole move. */
const hasPreCopy = (state: State): boolean => protocolLevel(state) >= 5

const commandsOf = (state: State, { owner, volumes }: VolumeGroup, to: NodeId): readonly UntimedCommand[] => {
  if (hasPreCopy(state))
    return [{ type: 'volume/Move', volumes: volumes.map(volumeRefOf), to: to === owner ? null : to }]
  return volumes.map(({ spec: { movingTo: _, ...spec }, modifiedIndex }) => ({
    type: 'object/Put',
    spec: to === owner ? spec : { ...spec, movingTo: to },
    checkIndex: modifiedIndex,
  }))
}

const findWarning = async (
  deps: OperationDeps,
  state: State,
  moves: readonly { readonly group: VolumeGroup; readonly to: Node }[],
): Promise<string | null> => {
  const transfers = moves.filter(({ group, to }) => to.id !== group.owner)
  const name = transfers[0]?.group.volumes[0]?.spec.name
  if (name === undefined) return null
  if (!hasPreCopy(state)) return EARLIER_VERSION_WARNING
  const nodes = new Set(transfers.flatMap(({ group, to }) => [state.nodes.get(group.owner) ?? to, to]))
  return findTarWarning(
    createCallNode(deps),
    name,
    [...nodes].filter(node => node.state === 'alive'),
  )
}

/**
 * Returns a message for each group of volumes, and a warning if files move as a tar archive. Throws E_CONFLICT before it
 * changes anything, unless every group has a target.
 */
export const evacuateVolumes = async (
  deps: OperationDeps,
  call: Call,
  state: State,
  id: NodeId,
): Promise<readonly string[]> => {
  const plan = planEvacuation(state, id)
  if (plan.type === 'blocked')
    throw conflict({
      message: `volume ${plan.volume} cannot move off ${state.nodes.get(id)!.name}`,
      why: plan.reason,
      try: `tutti nodes; or choose its node yourself: tutti volume move ${plan.volume} NODE`,
      facts: { volume: plan.volume },
    })
  const messages: string[] = []
  for (const { group, to } of plan.moves) {
    const names = group.volumes.map(({ spec }) => spec.name)
    // Each group needs its own request id, which must be the same when the request is retried.
    const groupCall = { ...call, requestId: `${call.requestId}/${names[0]}` }
    await transaction(deps, groupCall, async () => {
      for (const command of commandsOf(state, group, to.id)) await submit(deps, groupCall, command)
    })
    messages.push(`${names.join(', ')} will ${to.id === group.owner ? 'stay on' : 'move to'} ${to.name}`)
  }
  const warning = await findWarning(deps, state, plan.moves)
  return warning === null ? messages : [...messages, warning]
}
