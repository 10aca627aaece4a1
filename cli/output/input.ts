/**
 * Gives one command exclusive use of standard input. The interactive shell's listeners are detached until `release`.
 */
import { PassThrough, type Readable } from 'node:stream'
import type { ReadStream } from 'node:tty'

export type BorrowedInput = { readonly source: Readable; release(): void }

/** With `isRaw`, the terminal is in raw mode: each key arrives immediately, including Ctrl-C. */
export const borrowInput = (
  stream: NodeJS.ReadableStream,
  { isRaw }: { readonly isRaw: boolean },
): BorrowedInput => {
  const input = stream as ReadStream
  const wasRaw = input.isRaw === true
  const wasPaused = input.isPaused()
  const others = input.listeners('data') as ((chunk: Buffer) => void)[]
  input.removeAllListeners('data')
  const source = new PassThrough()
  input.pipe(source)
  if (isRaw) input.setRawMode?.(true)
  return {
    source,
    release() {
      input.unpipe(source)
      source.destroy()
      if (isRaw) input.setRawMode?.(wasRaw)
      for (const other of others) input.on('data', other)
      if (others.length === 0 || wasPaused) input.pause()
      else input.resume()
    },
  }
}
