/**
 * The interface to the files of volumes: consistent captures, and transfers between nodes. `host-files.ts` implements it
 * with rsync, and the simulator fakes it.
 */
import type { Peer } from '../../peers/peer.ts'
import type { VolumeDirectories } from '../../runtime/pod-sandbox.ts'

/** The transport's service for the streams that serve captures and transfers. */
export const FILES_SERVICE = 'volume-files'

/** A crash-consistent image of a group of volumes. Its files do not change until `release`, and must only be read. */
export type Capture = {
  /** Wall-clock time. The image has every write that completed before it. */
  readonly asOfMs: number
  readonly pausedMs: number
  /** The host path of a volume's image. It may differ between captures. */
  pathOf(name: string): string
  /** Idempotent. */
  release(): Promise<void>
}

export type CaptureOptions = {
  /** If false, pods keep running, and the image is not consistent across files that change meanwhile. */
  readonly pause: boolean
  /** Cancels the capture. It has no effect once the capture is returned. */
  readonly signal: AbortSignal
}

/** A capture that a peer holds for this node, until `release` or until the connection breaks. */
export type RemoteCapture = {
  readonly id: string
  /** By the wall clock of the peer. */
  readonly asOfMs: number
  readonly pausedMs: number
  release(): Promise<void>
}

/** Why a peer reads a volume, such as `{ type: 'copy', epoch: 3 }`. It reaches the peer's `authorize` unchanged. */
export type ReadPurpose = Readonly<Record<string, string | number | boolean>>

export type PullOptions = {
  readonly from: Peer
  /** Live files are consistent only if no pod writes to them during the pull. */
  readonly source: { readonly type: 'live' } | { readonly type: 'capture'; readonly id: string }
  readonly purpose: ReadPurpose
  /** The label of a side. It is updated in place, so it is incomplete from the start of the pull until its success. */
  readonly into: string
  /** The label of a side with a more recent copy, which saves traffic. It is only read, and must not change meanwhile. */
  readonly basis?: string | undefined
  /** Set while a pod waits for the pull, which then runs at normal priority. */
  readonly isUrgent?: boolean
  /** Reports the bytes received so far. */
  progress?(bytes: number): void
  readonly signal: AbortSignal
}

export type PullResult = {
  /** The bytes that crossed the network. */
  readonly receivedBytes: number
  /** The size of all files. */
  readonly totalBytes: number
}

export type ReadRequest = {
  /** The authenticated id of the requesting node. */
  readonly from: string
  readonly names: readonly string[]
  readonly source: 'live' | 'capture'
  /** Unvalidated input from the peer. */
  readonly purpose: ReadPurpose
}

/**
 * Throws a Failure, which reaches the peer, unless the peer may read the volumes. It is called before and after each
 * capture and each transfer.
 */
export type AuthorizeRead = (request: ReadRequest) => Promise<void>

export type VolumeFiles = VolumeDirectories & {
  /** Throws, with the reason, unless this node can capture and transfer files. For example, rsync may be missing. */
  check(): Promise<void>
  /** Captures local volumes at one instant. Waits while other captures of these volumes are in the way. */
  capture(names: readonly string[], options: CaptureOptions): Promise<Capture>
  /** Has a peer capture its volumes, with a pause. */
  captureOn(
    from: Peer,
    names: readonly string[],
    options: { readonly purpose: ReadPurpose; readonly signal: AbortSignal },
  ): Promise<RemoteCapture>
  /**
   * Makes a side equal to a peer's files, and sends only the differences. Preserves owners, modes, times, extended
   * attributes, ACLs, hard links and sparse files. The side is durable when the pull resolves.
   */
  pull(name: string, options: PullOptions): Promise<PullResult>
  /**
   * Deletes the files that make the next capture of a volume incremental, unless a capture is held. Call it when this
   * node no longer needs to capture the volume.
   */
  discardCaptures(name: string): Promise<void>
}
