/** What a move of a volume writes to the state, or why it cannot begin. */
import { isEnded, type Node, type ObjectSpec, type State, slotKey } from '../../../../scheduler/index.ts'
import { conflict, type Failure, invalid } from '../../../diagnostics/errors.ts'

export type VolumeSpec = Extract<ObjectSpec, { readonly type: 'volume' }>

/** `wanted`: null: there is nothing to change. */
export type PlannedMove = { readonly wanted: VolumeSpec | null; readonly message: string }

/** Throws E_CONFLICT or E_INVALID. `isForced`: without the files, if their node has left. */
export const planMove = (
  state: State,
  { movingTo, ...spec }: VolumeSpec,
  { to, isForced }: { readonly to: Node; readonly isForced: boolean },
): PlannedMove => {
  const { name } = spec
  const home = spec.node === null ? null : (state.nodes.get(spec.node) ?? null)
  if (spec.shared === true) throw invalid(`volume ${name} is shared: each node has its own`)
  if (home?.id === to.id) {
    const message = `volume ${name} is on ${to.name}`
    return movingTo === undefined
      ? { wanted: null, message: `${message} already` }
      : { wanted: spec, message: `${message}, and stays there` }
  }
  if (movingTo === to.id) return { wanted: null, message: `volume ${name} moves to ${to.name} already` }
  if (to.state !== 'alive')
    throw conflict({
      message: `volume ${name} cannot move to ${to.name}`,
      why: `that node is ${to.state}`,
      try: 'tutti nodes',
    })
  const there = { ...spec, node: to.id }
  if (spec.node === null) return { wanted: there, message: `volume ${name} is on ${to.name}` }
  if (home === null || home.state === 'left') {
    if (isForced) return { wanted: there, message: `volume ${name} is on ${to.name}, without files` }
    throw noFiles(name, {
      why: 'the node that has them has left the cluster',
      try: `begin with an empty volume: tutti volume move --force ${name} ${to.name}`,
    })
  }
  if (home.state !== 'alive')
    throw noFiles(name, {
      why: `they are on node ${home.name}, which is ${home.state}`,
      try: 'wait for that node: tutti nodes',
    })
  const users = usersOf(state, name)
  const waiting = users.length === 0 ? '' : `; until then ${users.join(', ')} cannot run`
  return {
    wanted: { ...spec, movingTo: to.id },
    message: `volume ${name} moves from ${home.name} to ${to.name}${waiting}`,
  }
}

const noFiles = (name: string, text: { readonly why: string; readonly try: string }): Failure =>
  conflict({ message: `the files of volume ${name} cannot be copied`, ...text })

/** Pods that have not ended. */
export const usersOf = ({ pods }: State, name: string): readonly string[] =>
  [...pods.values()]
    .filter(pod => !isEnded(pod.state) && pod.volumes?.includes(name))
    .map(pod => slotKey(pod.workload, pod.slot))
    .sort()
