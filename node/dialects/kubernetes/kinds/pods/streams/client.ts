/** The client connection of `kubectl exec` and `attach`, independent of its transport (WebSocket or SPDY). */

import type { Json } from '../../../../../api/manifests/json.ts'
import type { Frame } from '../../../../../runtime/session.ts'

export type StreamClient = {
  /** Stdin data, stdin EOF and terminal resizes. Ends when the connection closes. */
  readonly input: AsyncIterable<Frame>
  /** Backpressure: resolves when the client can accept more data, or has disconnected. */
  send(stream: 'stdout' | 'stderr', bytes: Uint8Array): Promise<void>
  /** Sends the command's outcome and closes the connection. */
  finish(outcome: Outcome): Promise<void>
}

/** The streams that the client requested. */
export type StreamFlags = {
  readonly stdin: boolean
  readonly stdout: boolean
  /** Always false with a TTY. */
  readonly stderr: boolean
  readonly tty: boolean
}

export type Outcome =
  | { readonly type: 'exit'; readonly code: number }
  | { readonly type: 'failure'; readonly message: string }

/** Protocol v4 and later use a JSON Status. Older versions use a plain message, which is empty on success. */
export const formatOutcome = (outcome: Outcome, form: 'status' | 'text'): string => {
  const status = statusOf(outcome)
  return form === 'status' ? JSON.stringify(status) : (status.message ?? '')
}

type Status = { readonly message?: string; readonly [field: string]: Json | undefined }

const statusOf = (outcome: Outcome): Status => {
  if (outcome.type === 'failure')
    return {
      metadata: {},
      status: 'Failure',
      message: `Internal error occurred: ${outcome.message}`,
      reason: 'InternalError',
      details: { causes: [{ message: outcome.message }] },
      code: 500,
    }
  const { code } = outcome
  if (code === 0) return { metadata: {}, status: 'Success' }
  return {
    metadata: {},
    status: 'Failure',
    message: `command terminated with non-zero exit code: exit status ${code}`,
    reason: 'NonZeroExitCode',
    details: { causes: [{ reason: 'ExitCode', message: String(code) }] },
  }
}

const SIZE_MAX = 65_535

/** Parses a resize message, such as `{"Width":80,"Height":24}`. Null if invalid. */
export const parseResize = (text: string): Frame | null => {
  let size: Readonly<Record<string, unknown>> | null
  try {
    size = JSON.parse(text)
  } catch {
    return null
  }
  const [columns, rows] = [size?.Width, size?.Height]
  return isSize(columns) && isSize(rows) ? { type: 'resize', columns, rows } : null
}

const isSize = (value: unknown): value is number =>
  Number.isInteger(value) && (value as number) >= 0 && (value as number) <= SIZE_MAX
