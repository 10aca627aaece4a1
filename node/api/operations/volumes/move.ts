/** Plans the move of a volume to another node: returns the spec to write, or throws if the move cannot start. */
import {
  isEnded,
  isPlainVolume,
  type Node,
  type ObjectSpec,
  type State,
  slotKey,
} from '../../../../scheduler/index.ts'
import { conflict, type Failure, invalid } from '../../../diagnostics/errors.ts'
import { isOnlyMemory } from './drivers.ts'

export type VolumeSpec = Extract<ObjectSpec, { readonly type: 'volume' }>

/** `desired` is the spec to write, or null if there is nothing to change. */
export type PlannedMove = { readonly desired: VolumeSpec | null; readonly message: string }

/**
 * With `isForced`, a volume whose node has left the cluster is moved without its files, and a volume with mount
 * options may move. Throws E_CONFLICT or E_INVALID.
 */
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
      ? { desired: null, message: `${message} already` }
      : { desired: spec, message: `${message}, and stays there` }
  }
  if (movingTo === to.id) return { desired: null, message: `volume ${name} moves to ${to.name} already` }
  if (to.state !== 'alive')
    throw conflict({
      message: `volume ${name} cannot move to ${to.name}`,
      why: `that node is ${to.state}`,
      try: 'tutti nodes',
    })
  const there = { ...spec, node: to.id }
  if (spec.node === null) return { desired: there, message: `volume ${name} is on ${to.name}` }
  if (home === null || home.state === 'left') {
    if (isForced) return { desired: there, message: `volume ${name} is on ${to.name}, without files` }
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
  const isInMemory = spec.driver === undefined && isOnlyMemory(spec.options ?? {})
  if (!isPlainVolume(spec) && !isInMemory && !isForced)
    throw noFiles(name, {
      why: 'the volume has a driver or mount options, so its files are not in a directory that Tutti manages',
      try: `copy them yourself, then: tutti volume move --force ${name} ${to.name}`,
    })
  const users = usersOf(state, name)
  const waiting = users.length === 0 ? '' : `; until then ${users.join(', ')} cannot run`
  return {
    desired: { ...spec, movingTo: to.id },
    message: `volume ${name} moves from ${home.name} to ${to.name}${waiting}`,
  }
}

const noFiles = (name: string, text: { readonly why: string; readonly try: string }): Failure =>
  conflict({ message: `the files of volume ${name} cannot be copied`, ...text })

/** Returns the names of the unfinished pods that use the volume. */
export const usersOf = ({ pods }: State, name: string): readonly string[] =>
  [...pods.values()]
    .filter(pod => !isEnded(pod.state) && pod.volumes?.includes(name))
    .map(pod => slotKey(pod.workload, pod.slot))
    .sort()
