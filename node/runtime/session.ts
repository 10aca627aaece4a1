/**
 * A session is a bidirectional stream with one container, as for exec, attach, port-forward or copy. Runtimes implement
 * sessions, nodes relay them, and the APIs expose them.
 */
import type { PodId } from '../../scheduler/index.ts'

export type StreamName = 'stdin' | 'stdout' | 'stderr'

export type Frame =
  /** `bytes` holds at most FRAME_BYTES_MAX. */
  | { readonly type: 'data'; readonly stream: StreamName; readonly bytes: Uint8Array }
  /** Half-close: the other streams continue. */
  | { readonly type: 'end'; readonly stream: StreamName }
  | { readonly type: 'resize'; readonly columns: number; readonly rows: number }
  /** Always the last frame. */
  | { readonly type: 'exit'; readonly code: number | null }

export const FRAME_BYTES_MAX = 64 * 1024

export type Session = {
  /**
   * A slow reader applies backpressure to the container. If the session breaks, the iterator throws a Failure and there
   * is no exit frame.
   */
  readonly frames: AsyncIterable<Frame>
  /** Resolves when the buffer has space. */
  write(frame: Frame): Promise<void>
  /** Closes the session immediately. Idempotent. */
  close(): void
}

/** The output of `ps` as a table. Each row has one cell per title. */
export type ProcessList = {
  readonly titles: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

export type SessionRequest = {
  readonly pod: PodId
  /** Null selects the pod's first container. */
  readonly container: string | null
} & (
  | {
      readonly type: 'exec'
      readonly command: readonly string[]
      readonly env: Readonly<Record<string, string>>
      readonly user?: string
      readonly workingDir?: string
      readonly tty: boolean
      /** Runs the command with root-equivalent privileges on the node. */
      readonly privileged?: true
    }
  /**
   * Runs an ephemeral debug container that shares the target's network and PID namespaces. It is removed when the
   * session closes.
   */
  | {
      readonly type: 'debug'
      readonly image: string
      /** If empty, the image's command is used. */
      readonly command: readonly string[]
      readonly env: Readonly<Record<string, string>>
      readonly tty: boolean
    }
  /** `fromStart` includes the earlier output. */
  | { readonly type: 'attach'; readonly fromStart: boolean }
  | { readonly type: 'port-forward'; readonly port: number }
  /**
   * Lists the container's processes by running `ps` with these arguments. The result is a ProcessList as JSON on
   * `stdout`.
   */
  | { readonly type: 'processes'; readonly psArgs: string }
  /**
   * Signals the container's main process. `signal` is a name, such as `HUP` or `SIGHUP`, or a number. The session
   * closes once it is sent.
   */
  | { readonly type: 'signal'; readonly signal: string }
  /** Freezes or resumes all processes of the container. The session closes once that is done. */
  | { readonly type: 'pause' | 'unpause' }
  /** Copies files out of the container, as a tar archive on `stdout`. */
  | { readonly type: 'archive'; readonly path: string }
  /** Copies files into the container, from a tar archive on `stdin`. */
  | { readonly type: 'extract'; readonly path: string }
)
