/** The connection to a container's own command. */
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
  /** Absent: all. */
  readonly streams?: keyof typeof PARAMETERS
}

/**
 * Straight through the library's own transport: its `attach` sends nothing before the first input. `isFromStart`: with the earlier
 * output. A container that is created and not started yet takes it, too.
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
      // An empty body: the end of a chunked one could be taken for input.
      file: Buffer.alloc(0),
      abortSignal,
      statusCodes: { 101: true, 200: true, 404: 'no such container', 500: 'server error' },
    }),
  )
