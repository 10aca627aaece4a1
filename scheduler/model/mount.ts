/** Files and variables that containers get from outside their image. */
import type { ConfigKind } from './config.ts'

/** `pod.name`, `node.address` and the like: POD_INFO names them. */
export type PodInfo = string

export type EnvSource =
  | { readonly name: string; readonly podInfo: PodInfo }
  /** Without `name`: every key of the config, with `prefix` before it. `key`: absent: the name of the variable. */
  | {
      readonly name?: string
      readonly prefix?: string
      readonly config: string
      /** Matches only a config of this kind. Absent: any kind. */
      readonly kind?: ConfigKind
      readonly key?: string
      /** A missing config or key is left out. Absent: the container waits for it. */
      readonly optional?: true
    }

export type MountSource =
  /**
   * Outlives the pods. `perSlot`: each slot has its own, named `volume-workload.slot`. `namespace`: that of the volume. Absent: that of the
   * workload.
   */
  | { readonly volume: string; readonly perSlot?: true; readonly namespace?: string }
  /** Shared by the containers of a pod, and removed with it. `memoryBytes`: in memory, up to this size; absent: on disk. */
  | {
      readonly emptyDir: string
      readonly memoryBytes?: number
      /** Mount options of a directory in memory: `noexec`, `mode=700`. Absent: everyone may write to it, and run its files. */
      readonly options?: readonly string[]
    }
  /** `create`: what is made there when nothing exists; absent: it must exist. */
  | { readonly hostPath: string; readonly create?: 'file' | 'directory' }
  | FileSource
  /** The files of all of them. Of two with one name, the later one counts. */
  | { readonly projected: readonly FileSource[] }

export type FileSource =
  /** Files in memory. `keys`: file names by the key of the config; absent: all keys, as they are called. */
  | {
      readonly config: string
      /** Matches only a config of this kind. Absent: any kind. */
      readonly kind?: ConfigKind
      readonly keys?: Readonly<Record<string, string>>
      /** Absent: 0o444, and 0o400 for a secret. */
      readonly mode?: number
      /** `1000:1000`. Absent: the container's. */
      readonly user?: string
      /** A missing config or key is left out. Absent: the container waits for it. */
      readonly optional?: true
    }
  /** Pod info by file name. */
  | {
      readonly podInfo: Readonly<Record<string, PodInfo>>
      /** Further files with these texts. They may have references, as variables with `expandVariables`. */
      readonly texts?: Readonly<Record<string, string>>
    }

export type Mount = {
  /** In the container. A single file where `subPath` names one. */
  readonly path: string
  readonly source: MountSource
  /** Only this path of the source. */
  readonly subPath?: string
  readonly readOnly?: true
  /** Of mounts that are made later below the path. Absent: none. */
  readonly propagation?: 'host-to-container' | 'bidirectional'
}
