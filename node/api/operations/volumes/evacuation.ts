/** Starts the moves of all volumes of a node, for a drain. */
import {
  type NodeId,
  planEvacuation,
  protocolLevel,
  type State,
  type UntimedCommand,
  type VolumeGroup,
  volumeRefOf,
} from '../../../../scheduler/index.ts'
import { conflict } from '../../../diagnostics/errors.ts'
import { type Call, type OperationDeps, submit } from '../operation.ts'

/** Before protocol 5 there is no pre-copy, so the pods stop for the whole move. */
const commandsOf = (state: State, { owner, volumes }: VolumeGroup, to: NodeId): readonly UntimedCommand[] => {
  if (protocolLevel(state) >= 5)
    return [{ type: 'volume/Move', volumes: volumes.map(volumeRefOf), to: to === owner ? null : to }]
  return volumes.map(({ spec: { movingTo: _, ...spec }, modifiedIndex }) => ({
    type: 'object/Put',
    spec: to === owner ? spec : { ...spec, movingTo: to },
    checkIndex: modifiedIndex,
  }))
}

/**
 * Returns a message for each group of volumes. Throws E_CONFLICT before it changes anything, unless every group has a
 * target.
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
    // Each command needs its own request id, which must be the same when the request is retried.
    for (const [number, command] of commandsOf(state, group, to.id).entries())
      await submit(deps, { ...call, requestId: `${call.requestId}/${names[number]}` }, command)
    messages.push(`${names.join(', ')} will ${to.id === group.owner ? 'stay on' : 'move to'} ${to.name}`)
  }
  return messages
}
