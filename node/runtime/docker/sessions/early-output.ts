/**
 * Buffers an interactive container's output from its start, for the first client that attaches. Output without a
 * trailing newline, such as a prompt, is not in the log yet.
 */
import { PassThrough, type Readable } from 'node:stream'
import type { Clock } from '../../../async/clock.ts'
import type { Engine } from '../../engine/client.ts'
import { attachStream } from './attach-stream.ts'

/** A client attaches right after the start. */
const HELD_MS = 5_000
const HELD_BYTES_MAX = 1024 * 1024

export type EarlyOutput = {
  /** Must be called before the container starts. */
  hold(containerId: string): Promise<void>
  /** Returns null if the output was already taken, or was dropped because no client attached in time. */
  take(containerId: string): Readable | null
}

export const createEarlyOutput = (engine: Engine, clock: Clock): EarlyOutput => {
  const pending = new Map<string, () => Readable>()
  return {
    async hold(id) {
      const { output } = await attachStream(engine, id, { isFromStart: false, streams: 'output' })
      const held = new PassThrough({ highWaterMark: HELD_BYTES_MAX })
      const drop = (): void => {
        pending.delete(id)
        held.destroy()
      }
      const keep = (chunk: Buffer): void => {
        // The buffer is full. Dropping it avoids backpressure on the container.
        if (!held.write(chunk)) drop()
      }
      held.on('error', () => undefined)
      held.once('close', () => output.destroy())
      output.on('data', keep)
      output.once('end', () => held.end())
      output.once('error', error => held.destroy(error))
      const cancel = clock.after(HELD_MS, drop)
      pending.set(id, () => {
        cancel()
        pending.delete(id)
        output.off('data', keep)
        return output.pipe(held)
      })
    },
    take: id => pending.get(id)?.() ?? null,
  }
}
