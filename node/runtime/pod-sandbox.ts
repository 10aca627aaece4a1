/**
 * The types for a pod's shared resources on a node: network, DNS settings, mounts and volumes. Configs and pod metadata
 * are already resolved to files.
 */
import type { Dns, PodNetwork, PodTemplate } from '../../scheduler/index.ts'

/**
 * The settings that a pod's containers share. The docker runtime holds them in a pause container, so that they survive
 * container restarts.
 */
export type PodSandbox = Pick<
  PodTemplate,
  'hostAliases' | 'hostNamespaces' | 'sharedPidNamespace' | 'sysctls'
> & {
  readonly hostname: string
  /** The FQDN, which may equal `hostname`. Absent if the pod has no domain. */
  readonly fullHostname?: string
  readonly dns?: Dns
  /** Identified by their names in the cluster. `aliases` includes the workload's name. */
  readonly networks?: readonly PodNetwork[]
}

export type MountedFile = {
  readonly name: string
  readonly bytes: Uint8Array
  readonly mode: number
}

/** Set for a volume on NFS, CIFS or a volume plugin. */
type SharedStorage = {
  /** A volume plugin. Defaults to the `local` driver. */
  readonly driver?: string
  /** As in Kubernetes, the storage gets neither the image's files nor another group. */
  readonly isUntouched?: true
}

/** The options of a volume driver. `local` has `type`, `device` and `o`, which are passed to mount(2). */
export type VolumeOptions = Readonly<Record<string, string>>

export type RunMount = {
  readonly path: string
  readonly subPath?: string
  readonly readOnly?: true
  readonly propagation?: 'host-to-container' | 'bidirectional'
  readonly source: /** A cluster volume. If missing, it is created with the image's files at `path`. */
    | {
        readonly type: 'volume'
        readonly name: string
        readonly options?: VolumeOptions
        readonly shared?: SharedStorage
      }
    /** An empty directory for this pod only. It is in memory if `memoryBytes` is set, and otherwise on disk. */
    | {
        readonly type: 'empty'
        readonly name: string
        readonly memoryBytes?: number
        readonly options?: readonly string[]
      }
    | { readonly type: 'host'; readonly path: string; readonly create?: 'file' | 'directory' }
    | MountedFiles
}

/** Files that are mounted from memory and never written to disk. */
export type MountedFiles = {
  readonly type: 'files'
  readonly files: readonly MountedFile[]
  /** The owner, such as `1000:1000`. Defaults to the container's user. */
  readonly user?: string
  /**
   * Set if the files may be updated while the container runs. They then use the symlink layout of atomic-files.ts
   * instead of plain files.
   */
  readonly isLive?: true
}

export type VolumeHere = {
  readonly name: string
  readonly bytes: number | null
  /** The volume's directory on the host. Absent if it has none. */
  readonly path?: string
}

export type VolumeSide = { readonly name: string; readonly label: string; readonly path: string }

/** A running container that mounts a volume. */
export type VolumeUser = {
  /** Identifies one run of the container. */
  readonly id: string
  /** Null for a container that Tutti did not start. */
  readonly pod: string | null
  /** False if its mounts are read-only, or if a client has paused it. */
  readonly canWrite: boolean
  /** The host PIDs of its processes. */
  listPids(): Promise<readonly number[]>
  /** Whether a client has paused the container with SIGSTOP, so that SIGCONT would undo that. */
  mustStayStopped?(): Promise<boolean>
}

export type VolumeUsers = {
  /** `path` is the result of `live`. */
  list(volumes: readonly { readonly name: string; readonly path: string }[]): Promise<readonly VolumeUser[]>
  /** Records that a capture has paused or resumed the pod. */
  notePaused(pod: string, isPaused: boolean): void
  /** The total time for which captures have paused the pod. Probes do not count that time against the pod. */
  pausedMs(pod: string): number
}

/**
 * Direct access to the files of this node's volumes. A side is a directory on the same file system as the volume. No pod
 * sees it, and neither `VolumeStore.remove` nor `docker volume prune` deletes it. A label consists of letters, digits,
 * dots and dashes. Methods throw E_INVALID if the daemon cannot reach the files, or if the volume has none on this disk.
 */
export type VolumeDirectories = {
  /** Absent if the runtime has no real processes. */
  readonly users?: VolumeUsers
  /** Throws unless the daemon can reach the files of volumes. Absent if it always can. */
  check?(): Promise<void>
  /** Returns the host path of the volume's files. Creates the volume if it is missing. */
  live(name: string): Promise<string>
  /** Returns the host path of a side. Creates the side if it is missing. */
  side(name: string, label: string): Promise<string>
  sides(): Promise<readonly VolumeSide[]>
  /**
   * Makes the side `label` the live files. The previous live files, if there are any, become the side `previous.label`.
   * Durable and crash-safe. Does nothing if the side `label` does not exist, so a retry must not call `side` first.
   * Throws E_CONFLICT if a container runs with the volume, or if the side `previous.label` already has files.
   */
  activate(name: string, label: string, previous: { readonly label: string }): Promise<void>
  /** Makes the files of a side durable. */
  flushSide(name: string, label: string): Promise<void>
  /** Atomic and durable. Throws if the side `to` has files. */
  renameSide(name: string, label: string, to: string): Promise<void>
  /** Idempotent. After a crash, the side is either complete or absent. */
  removeSide(name: string, label: string): Promise<void>
}

/** The volumes on this node, by their names in the cluster. */
export type VolumeStore = {
  /** Absent if the runtime has no real files. */
  readonly directories?: VolumeDirectories
  /** `isQuick` skips the sizes, which are slow to measure. */
  list(how?: { readonly isQuick: boolean }): Promise<readonly VolumeHere[]>
  /** `create` and `remove` are idempotent. */
  create(name: string): Promise<void>
  remove(name: string): Promise<void>
  /** Streams the volume's files as a tar archive. */
  read(name: string): AsyncIterable<Uint8Array>
  /** Replaces the volume's files with those of a tar archive. On failure the volume is unchanged. */
  write(name: string, tar: AsyncIterable<Uint8Array>): Promise<void>
}
