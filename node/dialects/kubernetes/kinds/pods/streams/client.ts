/** The client's end of `kubectl exec` and `attach`. WebSockets and SPDY carry the same streams in different frames. */

import type { Json } from '../../../../../api/manifests/json.ts'
import type { Frame } from '../../../../../runtime/session.ts'

export type StreamClient = {
  /** Data and the end of `stdin`, and sizes of the terminal. Ends with the connection. */
  readonly input: AsyncIterable<Frame>
  /** Resolves when the client can take more, or is gone. */
  send(stream: 'stdout' | 'stderr', bytes: Uint8Array): Promise<void>
  /** How the command has ended. Nothing follows. */
  finish(outcome: Outcome): Promise<void>
}

/** Which streams a client has asked for. */
export type Wanted = {
  readonly stdin: boolean
  readonly stdout: boolean
  /** Never with a terminal. */
  readonly stderr: boolean
  readonly tty: boolean
}

export type Outcome =
  | { readonly type: 'exit'; readonly code: number }
  | { readonly type: 'failure'; readonly message: string }

/** `status`: since version 4 of the protocol. Older clients read a text, which is empty after success. */
export const outcomeText = (outcome: Outcome, form: 'status' | 'text'): string => {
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

/** `{"Width":80,"Height":24}`. Null: it is no size. */
export const resizeOf = (text: string): Frame | null => {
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
