/**
 * Derives Docker volumes from the cluster state: those that exist as objects, and those that workloads only reference.
 * Pure.
 */
import {
  type Labels,
  type NodeId,
  redactOptions,
  type State,
  VOLUME_KIND,
  volumeNameOf,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { isOwn } from '../../../api/requests/access.ts'
import type { Caller } from '../../../api/requests/request.ts'
import { notFound } from '../../../diagnostics/errors.ts'
import { allContainers, type Container } from '../model/containers.ts'

export type DockerVolume = {
  /** The namespace-qualified name. */
  readonly name: string
  /** The node that has the data. Null if no pod has used the volume yet, or if each node has its own. */
  readonly node: NodeId | null
  readonly labels: Labels
  /** The volume plugin, if any. */
  readonly driver?: string
  /** Credentials are redacted. */
  readonly options: Readonly<Record<string, string>> | null
  readonly createdAtMs: number
  /** False if the volume is only referenced by a workload that has not run yet. */
  readonly isMade: boolean
}

type Scoped = Pick<Caller, 'namespace'>

/** Lists the volumes that the caller may see, sorted by name. */
export const allVolumes = (state: State, caller: Scoped): readonly DockerVolume[] => {
  const volumes = new Map<string, DockerVolume>()
  for (const { spec, createdAtMs = 0 } of VOLUME_KIND.list(state))
    if (isOwn(spec.name, caller))
      volumes.set(spec.name, {
        name: spec.name,
        node: spec.node,
        labels: spec.labels ?? {},
        ...(spec.driver === undefined ? {} : { driver: spec.driver }),
        options: spec.options === undefined ? null : redactOptions(spec.driver, spec.options),
        createdAtMs,
        isMade: true,
      })
  for (const { spec, createdAtMs = 0 } of state.workloads.values())
    for (const name of isOwn(spec.name, caller) ? volumesOf(spec) : [])
      if (!volumes.has(name))
        volumes.set(name, { name, node: null, labels: {}, options: null, createdAtMs, isMade: false })
  return [...volumes.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Returns the namespace-qualified names of the volumes that the workload's first slot mounts. */
export const volumesOf = ({ name, pod }: WorkloadSpec): readonly string[] =>
  pod.containers.flatMap(({ mounts = [] }) =>
    mounts.flatMap(({ source }) =>
      'volume' in source && source.nfs === undefined ? [volumeNameOf(name, 1, source)] : [],
    ),
  )

/** Splits off the node prefix that classic Swarm used, as in `ash/data`. */
export const withoutNode = (
  state: State,
  text: string,
): { readonly name: string; readonly node: string | null } => {
  const [first = '', ...rest] = text.split('/')
  const isNode = [...state.nodes.values()].some(({ name, state: is }) => name === first && is !== 'left')
  return isNode && rest.length > 0 ? { name: rest.join('/'), node: first } : { name: text, node: null }
}

/** Throws E_NOT_FOUND with Docker's wording. */
export const findVolume = (state: State, text: string, caller: Scoped): DockerVolume => {
  const volumes = allVolumes(state, caller)
  const { name, node } = withoutNode(state, text)
  const found =
    volumes.find(volume => volume.name === text) ??
    volumes.find(volume => volume.name === name && (node === null || isOn(state, volume, node)))
  if (found === undefined) throw notFound(`get ${text}: no such volume`)
  return found
}

const isOn = ({ nodes }: State, volume: DockerVolume, node: string): boolean =>
  volume.node === null || nodes.get(volume.node)?.name === node

/** Returns the containers that mount each volume, including stopped ones. */
export const usersOfVolumes = (state: State): ReadonlyMap<string, readonly Container[]> => {
  const users = new Map<string, Container[]>()
  for (const container of allContainers(state)) {
    const { workload, slot } = container.pod
    for (const { source } of container.spec?.mounts ?? []) {
      if (!('volume' in source)) continue
      const name = volumeNameOf(workload, slot, source)
      users.set(name, [...(users.get(name) ?? []), container])
    }
  }
  return users
}

/** `paths` maps volume names to their directories on their nodes. */
export const viewOf = (
  { name, labels, driver = 'local', options, createdAtMs }: DockerVolume,
  paths: ReadonlyMap<string, string>,
): object => ({
  CreatedAt: new Date(createdAtMs).toISOString().replace(/\.\d+/, ''),
  Driver: driver,
  Labels: Object.keys(labels).length === 0 ? null : labels,
  Mountpoint: paths.get(name) ?? '',
  Name: name,
  Options: options,
  Scope: 'local',
})
