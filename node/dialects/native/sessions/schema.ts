/**
 * The native API's shapes for work in a container. `:target` is a slot (`web.2`), a pod id, or a workload, of which one pod is chosen.
 *
 *   POST /tutti/v1/exec/:target     ExecRequest, with the header `upgrade: tutti-session`; then frames (frames.ts)
 *   POST /tutti/v1/attach/:target   AttachRequest, likewise
 *   POST /tutti/v1/debug/:target    DebugRequest, likewise
 *   POST /tutti/v1/one-off          OneOffRequest, likewise. The command is stopped and removed when the connection ends
 *   POST /tutti/v1/signal/:target   { signal, container? } to the container's main process → WriteResult
 *   GET  /tutti/v1/terminal/:target?container=C&command=sh   a WebSocket with the protocol `tutti-terminal`
 *   GET  /tutti/v1/forward/:target?port=80   where connections to a port go now → ForwardView
 *   POST /tutti/v1/forward/:target  ForwardRequest, likewise frames: one TCP connection to a port
 *   GET  /tutti/v1/files/:target?path=/etc/hosts&container=C   a tar of the file or folder
 *   PUT  /tutti/v1/files/:target?path=/tmp&container=C         unpacks the tar in the body into that folder → CopyResult
 */

export const SESSION_PROTOCOL = 'tutti-session'

export type ExecRequest = {
  readonly command: readonly string[]
  /** Absent or null: the first container. */
  readonly container?: string | null
  readonly env?: Readonly<Record<string, string>>
  readonly user?: string | null
  readonly workingDir?: string | null
  readonly tty?: boolean
}

export const TERMINAL_PROTOCOL = 'tutti-terminal'

/** What a page sends as text. Binary messages are input and output. */
export type TerminalSize = { readonly columns: number; readonly rows: number }

/** The last message. `code` is null when the session broke. */
export type TerminalEnd = { readonly code: number | null; readonly error?: string }

/** Static, and 2 MB to pull: a shell, `ps`, `netstat`, `nslookup`, `wget`, `nc`, `ping`, `vi`. */
export const DEBUG_IMAGE = 'busybox:stable'

/** A new container of the image, beside the container. */
export type DebugRequest = Pick<ExecRequest, 'container' | 'env' | 'tty'> & {
  /** Absent or null: DEBUG_IMAGE. */
  readonly image?: string | null
  /** Absent: that of the image. */
  readonly command?: readonly string[]
}

/** A command that runs once. Input and a terminal take the permission `exec`. */
export type OneOffRequest = { readonly stdin?: boolean; readonly tty?: boolean } & (
  | { /** As in a workload file. */ readonly spec: unknown }
  | (Omit<ExecRequest, 'tty'> & {
      /** The workload whose template it runs with, or the slot whose volumes it mounts. An empty command is the workload's own. */
      readonly like: string
      /** Of the temporary workload, in the same namespace. */
      readonly name: string
      readonly entrypoint?: readonly string[]
    })
)

export type AttachRequest = {
  readonly container?: string | null
  /** With what it printed before. */
  readonly fromStart?: boolean
}

/** A number, or the name of a port that the pod declares. */
export type ForwardRequest = { readonly port: number | string }

export type ForwardView = {
  /** Its id. */
  readonly pod: string
  /** `web.2` */
  readonly name: string
  readonly node: string
  /** The port in the container. */
  readonly port: number
  /** Whether the target names this pod for good. Otherwise later connections may go to another one. */
  readonly isOnePod: boolean
}

export type FilePlace = { readonly path: string; readonly container: string | null }

export type CopyResult = { readonly pod: string }
