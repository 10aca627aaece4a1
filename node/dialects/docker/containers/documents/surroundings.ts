/** What the body of a new container names, or leaves to the engine. Later it is found in the workload's spec. Pure. */
import { createHash } from 'node:crypto'
import type { Mount, WorkloadSpec } from '../../../../../scheduler/index.ts'
import { keptName } from '../../networks/names.ts'

export type Surroundings = {
  /** The name of a volume for which the client has none. */
  unnamedVolume(path: string): string
  /** Of a container in `VolumesFrom`. */
  mountsOf(container: string): readonly Mount[]
  /** Whether it runs, and has directories of its node: then a container with its mounts must run there, too. */
  sharesDirectories(container: string): boolean
  /** Of a network that is named by its name or id. */
  networkName(text: string): string
  /** The workload of a container in `Links`. */
  workloadName(container: string): string
}

const UNNAMED = /^[0-9a-f]{64}$/

/** An engine gives such names to volumes without one, and removes them with their container if asked to. */
export const isUnnamed = (mount: Mount): mount is Mount & { readonly source: { readonly volume: string } } =>
  'volume' in mount.source && UNNAMED.test(mount.source.volume)

/** `seed`: of the container. */
export const unnamedVolumeOf = (seed: string, path: string): string =>
  createHash('sha256').update(`${seed}\0${path}`).digest('hex')

export const surroundingsIn = (current: WorkloadSpec | null): Surroundings => {
  const mounts = current?.pod.containers[0]?.mounts ?? []
  return {
    unnamedVolume(path) {
      const known = mounts.filter(isUnnamed).find(mount => mount.path === path)
      return known?.source.volume ?? unnamedVolumeOf('', path)
    },
    mountsOf: () => mounts,
    sharesDirectories: () => false,
    networkName: keptName,
    workloadName: text => text.replace(/^\//, ''),
  }
}
