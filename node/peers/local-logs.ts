/** The interface through which the API and other nodes read the logs of this node's pods. */
import type { PodId } from '../../scheduler/index.ts'
import type { LogLine } from '../runtime/runtime.ts'

export type LocalLogLine = LogLine & { readonly container: string }

export type LogOptions = {
  /** Whether to keep streaming new lines until the pod exits. */
  readonly follow: boolean
  /** The number of most recent lines to start with, or null for all lines. */
  readonly tail: number | null
  /** Omits lines older than this time. */
  readonly sinceMs?: number
  /** Whether to return only the output of the last run that has exited, like `kubectl logs --previous`. */
  readonly isPrevious?: boolean
  readonly signal: AbortSignal
}

/**
 * Streams the log lines of a local pod, oldest first. If `container` is null, includes all of the pod's containers.
 * Implementations must respect backpressure and not read ahead without bound. Throws Failure: E_NOT_FOUND if this node
 * no longer knows the pod, or E_RUNTIME_UNAVAILABLE.
 */
export type LocalLogs = (
  podId: PodId,
  container: string | null,
  options: LogOptions,
) => AsyncIterable<LocalLogLine>
