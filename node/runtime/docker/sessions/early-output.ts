/**
 * The output of interactive containers from their very start, for the first one who attaches. What they print without a line feed, such as
 * a prompt, is in no log yet.
 */
import { PassThrough, type Readable } from 'node:stream'
import type { Clock } from '../../../async/clock.ts'
import type { Engine } from '../../engine/client.ts'
import { attachStream } from './attach-stream.ts'

/** A client attaches right after the start. */
const HELD_MS = 5_000
const HELD_BYTES_MAX = 1024 * 1024

export type EarlyOutput = {
  /** Before the start. */
  hold(containerId: string): Promise<void>
  /** Null: it has been taken, or nobody came in time. */
  take(containerId: string): Readable | null
}

export const createEarlyOutput = (engine: Engine, clock: Clock): EarlyOutput => {
  const takers = new Map<string, () => Readable>()
  return {
    async hold(id) {
      const { output } = await attachStream(engine, id, { isFromStart: false, streams: 'output' })
      const held = new PassThrough({ highWaterMark: HELD_BYTES_MAX })
      const drop = (): void => {
        takers.delete(id)
        held.destroy()
      }
      const keep = (chunk: Buffer): void => {
        // The container would have to wait.
        if (!held.write(chunk)) drop()
      }
      held.on('error', () => undefined)
      held.once('close', () => output.destroy())
      output.on('data', keep)
      output.once('end', () => held.end())
      output.once('error', error => held.destroy(error))
      const cancel = clock.after(HELD_MS, drop)
      takers.set(id, () => {
        cancel()
        takers.delete(id)
        output.off('data', keep)
        return output.pipe(held)
      })
    },
    take: id => takers.get(id)?.() ?? null,
  }
}
