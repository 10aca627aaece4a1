/** A two-way conversation with one container, whichever node runs it: what runtimes offer, nodes pass on and APIs speak. */
import type { PodId } from '../../scheduler/index.ts'

export type StreamName = 'stdin' | 'stdout' | 'stderr'

export type Frame =
  /** At most FRAME_BYTES_MAX. */
  | { readonly type: 'data'; readonly stream: StreamName; readonly bytes: Uint8Array }
  /** Half-close: the other streams continue. */
  | { readonly type: 'end'; readonly stream: StreamName }
  | { readonly type: 'resize'; readonly columns: number; readonly rows: number }
  /** Always the last frame. */
  | { readonly type: 'exit'; readonly code: number | null }

export const FRAME_BYTES_MAX = 64 * 1024

export type Session = {
  /** Read one by one: a slow reader slows the container. Throws Failure when the session breaks; then there is no exit code. */
  readonly frames: AsyncIterable<Frame>
  /** Resolves when the buffer has space. */
  write(frame: Frame): Promise<void>
  /** Ends the session at once; idempotent. */
  close(): void
}

/** As `ps` prints it. A row has as many cells as there are titles. */
export type ProcessList = {
  readonly titles: readonly string[]
  readonly rows: readonly (readonly string[])[]
}

export type SessionRequest = {
  readonly pod: PodId
  /** Null: the first container. */
  readonly container: string | null
} & (
  | {
      readonly type: 'exec'
      readonly command: readonly string[]
      readonly env: Readonly<Record<string, string>>
      readonly user?: string
      readonly workingDir?: string
      readonly tty: boolean
      /** It may do to the node what its administrator may. */
      readonly privileged?: true
    }
  /** In a new container of an image, beside the pod's container: it shares its network and sees its processes. Removed with the session. */
  | {
      readonly type: 'debug'
      readonly image: string
      /** Empty: that of the image. */
      readonly command: readonly string[]
      readonly env: Readonly<Record<string, string>>
      readonly tty: boolean
    }
  /** `fromStart`: with the earlier output. */
  | { readonly type: 'attach'; readonly fromStart: boolean }
  | { readonly type: 'port-forward'; readonly port: number }
  /** What runs in the container, by `ps` with these arguments: a ProcessList as JSON on `stdout`. */
  | { readonly type: 'processes'; readonly psArgs: string }
  /** To the container's main process: a name, such as `HUP` or `SIGHUP`, or a number. The session ends once it is sent. */
  | { readonly type: 'signal'; readonly signal: string }
  /** Freezes all processes of the container, or lets them go on. The session ends once that is done. */
  | { readonly type: 'pause' | 'unpause' }
  /** Copies out, as a tar on `stdout`. */
  | { readonly type: 'archive'; readonly path: string }
  /** Copies in, from a tar on `stdin`. */
  | { readonly type: 'extract'; readonly path: string }
)
