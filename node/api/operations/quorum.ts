/** Rules that protect the quorum: which voters are alive, and which nodes may be removed. Pure. */
import { majorityOf } from '../../../raft/index.ts'
import {
  compareText,
  findLastCopies,
  findVolumeGroups,
  listPromotions,
  type Node,
  type NodeId,
  regionOf,
  volumesOfNode,
} from '../../../scheduler/index.ts'
import { checkHeldBackups } from '../../backups/state-health.ts'
import { conflict, Failure } from '../../diagnostics/errors.ts'
import type { ViewInput } from './view-input.ts'

type Voting = Pick<ViewInput, 'status' | 'state' | 'members'>

/** Returns the voters that are alive both in the replicated state and in gossip. */
export const livingVoters = ({ status, state, members }: Voting): readonly string[] =>
  status.voters.filter(id => {
    const inState = state.nodes.get(id as NodeId)?.state ?? 'alive'
    const inGossip = members.get(id)?.state ?? 'alive'
    return inState === 'alive' && (inGossip === 'alive' || inGossip === 'suspect')
  })

/** Returns how many more voters may fail before the quorum is lost. */
export const failureTolerance = (input: Voting): number => {
  const { status } = input
  if (!status.hasQuorum) return 0
  return Math.max(0, livingVoters(input).length - majorityOf(status.voters.length))
}

/** A region that holds a majority of the voters in a multi-region cluster. If it fails, writes stop. */
export type CriticalRegion = {
  readonly name: string
  /** The other regions, sorted. */
  readonly others: readonly string[]
}

export const criticalRegionOf = ({
  status,
  state,
}: Pick<ViewInput, 'status' | 'state'>): CriticalRegion | null => {
  const nodes = [...state.nodes.values()].filter(node => node.state !== 'left')
  const regions = [...new Set(nodes.flatMap(node => regionOf(node) ?? []))].sort(compareText)
  const majority = majorityOf(status.voters.length)
  const votersIn = (region: string): number =>
    nodes.filter(node => regionOf(node) === region && status.voters.includes(node.id)).length
  const name = regions.length < 2 ? undefined : regions.find(region => votersIn(region) >= majority)
  return name === undefined ? null : { name, others: regions.filter(region => region !== name) }
}

/**
 * Checks that a node may be removed. A running node should leave instead, which drains it first. `isForced` is for a
 * node that is no longer trusted: it may be running, and its volumes may be lost. The remaining voters must always have
 * a quorum. Throws E_CONFLICT or E_NO_QUORUM.
 */
export const checkRemoval = (input: ViewInput, node: Node, { isForced }: { isForced: boolean }): void => {
  const inGossip = input.members.get(node.id)?.state
  const isRunning =
    inGossip === undefined ? node.state === 'alive' : inGossip === 'alive' || inGossip === 'suspect'
  if ((isRunning && !isForced) || node.id === input.self.id)
    throw conflict({
      message: `${node.name} is running`,
      why: 'only a dead node can be removed; a running node must drain and leave',
      try: `on ${node.name}: tutti leave; if it must go at once: elsewhere, tutti node rm ${node.name} --force`,
      facts: { node: node.name },
    })
  const volumes = volumesOfNode(input.state, node.id)
  if (!isForced) checkCopies(input, node, volumes)
  if (volumes.length > 0 && !isForced)
    throw conflict({
      message: `${node.name} has the only copy of ${volumes.length === 1 ? `volume ${volumes[0]}` : `${volumes.length} volumes`}`,
      why: 'the pods that use it could start nowhere else',
      try: `start ${node.name} again; to lose the data: tutti node rm ${node.name} --force`,
      facts: { node: node.name, volume: volumes[0]! },
    })
  if (!isForced) checkHeldBackups(input.state, node)
  const { voters } = input.status
  const others = voters.filter(id => id !== node.id)
  const living = livingVoters(input).filter(id => id !== node.id)
  const majority = majorityOf(others.length)
  if (voters.includes(node.id) && living.length < majority)
    throw new Failure('E_NO_QUORUM', {
      message: `${node.name} cannot be removed now`,
      why: `only ${living.length} of the other ${others.length} voters are alive, which is no majority`,
      try: 'start the missing voters first: tutti members',
      facts: { node: node.name, living: living.length, majority },
    })
}

/** Rejects the removal of a node whose volume could be promoted first, or whose standby copy is the last one. */
const checkCopies = ({ state }: ViewInput, { id, name }: Node, volumes: readonly string[]): void => {
  const [last] = findLastCopies(state, id)
  if (last !== undefined)
    throw conflict({
      message: `${name} has a standby copy of volume ${last}`,
      why: 'no node that is alive has the files',
      try: `start ${name} or the volume's node again; to lose the copy: tutti node rm ${name} --force`,
      facts: { node: name, volume: last },
    })
  const group = findVolumeGroups(state, volumes).find(one => listPromotions(state, one, 0).length > 0)
  if (group === undefined) return
  const volume = group.volumes[0]!.spec.name
  throw conflict({
    message: `${name} is still the node of volume ${volume}`,
    why: 'its standby copy may lack the last writes',
    try: `start ${name} again, or first: tutti volume promote ${volume}`,
    facts: { node: name, volume },
  })
}
