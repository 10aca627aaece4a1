/** Attaches to the stdio of a container's main process. */
import type { Duplex, Readable } from 'node:stream'
import { request } from '../../engine/calls.ts'
import type { Engine } from '../../engine/client.ts'

const PARAMETERS = {
  all: 'stdin=1&stdout=1&stderr=1',
  input: 'stdin=1',
  output: 'stdout=1&stderr=1',
} as const

type AttachStreams = {
  readonly isFromStart: boolean
  /** Defaults to `all`. */
  readonly streams?: keyof typeof PARAMETERS
}

/**
 * Uses a raw request, because dockerode's `attach` sends nothing before the first input. `isFromStart` includes the
 * earlier output. Also works on a container that is created but not yet started.
 */
export const attachStream = (
  engine: Engine,
  containerId: string,
  { isFromStart, streams = 'all' }: AttachStreams,
): Promise<{ readonly input: Duplex; readonly output: Readable }> =>
  engine.duplex('attach to a container', abortSignal =>
    request(engine, {
      path: `/containers/${containerId}/attach?stream=1&${PARAMETERS[streams]}&logs=${isFromStart ? 1 : 0}`,
      method: 'POST',
      isStream: true,
      hijack: true,
      // Sends an empty body, because the terminator of a chunked body could be mistaken for input.
      file: Buffer.alloc(0),
      abortSignal,
      statusCodes: { 101: true, 200: true, 404: 'no such container', 500: 'server error' },
    }),
  )
