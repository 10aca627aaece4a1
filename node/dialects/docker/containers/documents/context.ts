/**
 * Resolves what a container's body refers to or leaves to the engine. At creation the values come from the cluster
 * state; afterwards they come from the workload's spec. Pure.
 */
import { createHash } from 'node:crypto'
import type { Mount, WorkloadSpec } from '../../../../../scheduler/index.ts'
import { escapeName } from '../../networks/names.ts'

export type CreateContext = {
  /** Returns the name of the anonymous volume at `path`. */
  unnamedVolume(path: string): string
  /** Returns the mounts of a container in `VolumesFrom`. */
  mountsOf(container: string): readonly Mount[]
  /**
   * Whether the container is running and has bind mounts. A container that inherits those mounts must run on the same
   * node.
   */
  sharesDirectories(container: string): boolean
  /** Resolves a network's name or ID to its name. */
  networkName(text: string): string
  /** Returns the workload of a container in `Links`. */
  workloadName(container: string): string
}

const ANONYMOUS = /^[0-9a-f]{64}$/

/**
 * Whether the mount is an anonymous volume. Docker names these with 64 hexadecimal digits, and `docker rm -v` removes
 * them with their container.
 */
export const isAnonymous = (
  mount: Mount,
): mount is Mount & { readonly source: { readonly volume: string } } =>
  'volume' in mount.source && ANONYMOUS.test(mount.source.volume)

/** Derives the name of an anonymous volume. `seed` is unique to the container. */
export const anonymousName = (seed: string, path: string): string =>
  createHash('sha256').update(`${seed}\0${path}`).digest('hex')

export const contextFromSpec = (current: WorkloadSpec | null): CreateContext => {
  const mounts = current?.pod.containers[0]?.mounts ?? []
  return {
    unnamedVolume(path) {
      const known = mounts.filter(isAnonymous).find(mount => mount.path === path)
      return known?.source.volume ?? anonymousName('', path)
    },
    mountsOf: () => mounts,
    sharesDirectories: () => false,
    networkName: escapeName,
    workloadName: text => text.replace(/^\//, ''),
  }
}
