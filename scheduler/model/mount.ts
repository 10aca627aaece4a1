/** Mounts and environment sources: the files and variables that a container gets from outside its image. */
import type { ConfigKind } from './config.ts'

/** The name of a pod metadata field, such as `pod.name` or `node.address`. POD_INFO lists them. */
export type PodInfo = string

export type EnvSource =
  | { readonly name: string; readonly podInfo: PodInfo }
  /**
   * Reads one variable from a config: `name` is the variable, and `key` defaults to `name`. Without `name`, every key
   * of the config becomes a variable, with `prefix` prepended.
   */
  | {
      readonly name?: string
      readonly prefix?: string
      readonly config: string
      /** Restricts the match to configs or to secrets. By default, either matches. */
      readonly kind?: ConfigKind
      readonly key?: string
      /** If set, a missing config or key is skipped. By default, the container waits until it exists. */
      readonly optional?: true
    }

export type MountSource =
  /**
   * A persistent volume, which outlives pods. With `perSlot`, each slot (replica) gets its own volume, named
   * `volume-workload.slot`. `namespace` is the volume's namespace, and defaults to the workload's. With `nfs`, such
   * as `server:/path`, the pod mounts that export instead, and `volume` only names the mount.
   */
  | { readonly volume: string; readonly perSlot?: true; readonly namespace?: string; readonly nfs?: string }
  /**
   * A scratch directory, shared by the pod's containers and deleted with the pod. With `memoryBytes`, it is a tmpfs of
   * that size. By default it is on disk.
   */
  | {
      readonly emptyDir: string
      readonly memoryBytes?: number
      /**
       * The tmpfs mount options, such as `noexec` or `mode=700`. By default, the directory is world-writable and allows
       * execution.
       */
      readonly options?: readonly string[]
    }
  /**
   * A path on the node. `create` says what to create if the path does not exist. Without `create`, the path must exist.
   */
  | { readonly hostPath: string; readonly create?: 'file' | 'directory' }
  | FileSource
  /** Merges the files of several sources into one directory. If two files have the same name, the later source wins. */
  | { readonly projected: readonly FileSource[] }

export type FileSource =
  /**
   * Mounts a config's data as in-memory files. `keys` maps config keys to file names. By default, every key becomes a
   * file of the same name.
   */
  | {
      readonly config: string
      /** Restricts the match to configs or to secrets. By default, either matches. */
      readonly kind?: ConfigKind
      readonly keys?: Readonly<Record<string, string>>
      /** The file mode. Defaults to 0o444 for a config, and 0o400 for a secret. */
      readonly mode?: number
      /** The files' owner, such as `1000:1000`. Defaults to the container's user. */
      readonly user?: string
      /** If set, a missing config or key is skipped. By default, the container waits until it exists. */
      readonly optional?: true
    }
  /** Mounts pod metadata as files. `podInfo` maps file names to metadata fields. */
  | {
      readonly podInfo: Readonly<Record<string, PodInfo>>
      /**
       * Additional files with literal contents, by name. The contents may use `$(NAME)` references, as with
       * `expandVariables`.
       */
      readonly texts?: Readonly<Record<string, string>>
    }

export type Mount = {
  /** The mount point in the container. It is a single file if `subPath` names a file. */
  readonly path: string
  readonly source: MountSource
  /** Mounts only this path within the source. */
  readonly subPath?: string
  readonly readOnly?: true
  /** The mount propagation mode, for mounts created later below this path. By default, nothing propagates. */
  readonly propagation?: 'host-to-container' | 'bidirectional'
}
