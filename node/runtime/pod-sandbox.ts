/** What a pod brings to its node beside containers: a network, names, and directories. Configs and pod info are resolved already. */
import type { Dns, PodNetwork, PodTemplate } from '../../scheduler/index.ts'

/** Shared by the containers of a pod. The docker runtime keeps it in a container of its own, so that no restart of another ends it. */
export type PodSandbox = Pick<
  PodTemplate,
  'hostAliases' | 'hostNamespaces' | 'sharedPidNamespace' | 'sysctls'
> & {
  readonly hostname: string
  /** With its domain. `hostname` may be the same. Absent: it has none. */
  readonly fullHostname?: string
  readonly dns?: Dns
  /** By their names in the cluster. `aliases`: with the name of the workload. */
  readonly networks?: readonly PodNetwork[]
}

export type MountedFile = {
  readonly name: string
  readonly bytes: Uint8Array
  readonly mode: number
}

/** As those of the driver `local` of Docker: `type`, `device` and `o`, for the kernel's mount. */
export type VolumeOptions = Readonly<Record<string, string>>

export type RunMount = {
  readonly path: string
  readonly subPath?: string
  readonly readOnly?: true
  readonly propagation?: 'host-to-container' | 'bidirectional'
  readonly source: /** By its name in the cluster. Made when missing, then with the files that the image has at `path`. */
    | { readonly type: 'volume'; readonly name: string; readonly options?: VolumeOptions }
    /** Of this pod only. `memoryBytes`: in memory; absent: on disk. */
    | {
        readonly type: 'empty'
        readonly name: string
        readonly memoryBytes?: number
        readonly options?: readonly string[]
      }
    | { readonly type: 'host'; readonly path: string; readonly create?: 'file' | 'directory' }
    | MountedFiles
}

/** In memory, never on disk. */
export type MountedFiles = {
  readonly type: 'files'
  readonly files: readonly MountedFile[]
  /** `1000:1000`. Absent: the container's. */
  readonly user?: string
  /** They may be updated while the container runs, so they have the layout of atomic-files.ts. Absent: they are plain files. */
  readonly isLive?: true
}

export type VolumeHere = {
  readonly name: string
  readonly bytes: number | null
  /** The directory on its machine. Absent: it has none there. */
  readonly path?: string
}

/** The volumes on this node, by their names in the cluster. */
export type VolumeStore = {
  /** `isQuick`: without the sizes, which take long. */
  list(how?: { readonly isQuick: boolean }): Promise<readonly VolumeHere[]>
  /** Fine when it is there, or gone, already. */
  create(name: string): Promise<void>
  remove(name: string): Promise<void>
  /** The files as a tar. */
  read(name: string): AsyncIterable<Uint8Array>
  /** Replaces the files by those of a tar; on failure the volume is as before. */
  write(name: string, tar: AsyncIterable<Uint8Array>): Promise<void>
}
