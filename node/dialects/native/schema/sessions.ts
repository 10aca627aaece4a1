/** The native API's types for container sessions. frames.ts has their wire format. */

export const SESSION_PROTOCOL = 'tutti-session'

export type ExecRequest = {
  readonly command: readonly string[]
  /** Defaults to the first container. */
  readonly container?: string | null
  readonly env?: Readonly<Record<string, string>>
  readonly user?: string | null
  readonly workingDir?: string | null
  readonly tty?: boolean
}

export const TERMINAL_PROTOCOL = 'tutti-terminal'

/** The window size, which the browser sends as a text message. Binary messages are terminal input and output. */
export type TerminalSize = { readonly columns: number; readonly rows: number }

/** The last message of a terminal. `code` is null if the session failed. */
export type TerminalEnd = { readonly code: number | null; readonly error?: string }

/**
 * The default debug image. It is statically linked, 2 MB to pull, and has a shell, `ps`, `netstat`, `nslookup`, `wget`,
 * `nc`, `ping` and `vi`.
 */
export const DEBUG_IMAGE = 'busybox:stable'

/** Starts an ephemeral debug container next to the target container. */
export type DebugRequest = Pick<ExecRequest, 'container' | 'env' | 'tty'> & {
  /** Defaults to `busybox:stable`. */
  readonly image?: string | null
  /** Defaults to the image's command. */
  readonly command?: readonly string[]
}

/** A command that runs once. `stdin` and `tty` require the `exec` permission. */
export type OneOffRequest = { readonly stdin?: boolean; readonly tty?: boolean } & (
  | { /** The content of a workload file. */ readonly spec: unknown }
  | (Omit<ExecRequest, 'tty' | 'command'> & {
      /**
       * The workload whose template is used, or the slot whose volumes are mounted. An empty command runs the
       * workload's own command.
       */
      readonly like: string
      /** The name of the temporary workload, in the same namespace. */
      readonly name: string
      readonly command?: readonly string[]
      readonly entrypoint?: readonly string[]
    })
)

export type AttachRequest = {
  readonly container?: string | null
  /** Also replay the container's earlier output. */
  readonly fromStart?: boolean
}

/** `port` is a number, or the name of a port that the pod declares. */
export type ForwardRequest = { readonly port: number | string }

export type ForwardView = {
  /** The pod's id. */
  readonly pod: string
  /** The workload and slot, such as `web.2`. */
  readonly name: string
  readonly node: string
  /** The port in the container. */
  readonly port: number
  /** Whether the target always resolves to this pod. Otherwise later connections may go to another pod. */
  readonly isOnePod: boolean
}

export type FilePlace = { readonly path: string; readonly container: string | null }

export type CopyResult = { readonly pod: string }
