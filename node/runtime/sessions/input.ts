/** Forwards a session's input to a command's stdin. */
import type { Writable } from 'node:stream'
import type { Frame } from '../session.ts'

/** Ctrl-D. A terminal uses one connection for both directions, so its input cannot be half-closed. */
const END_OF_TRANSMISSION = Uint8Array.of(4)

/** Resolves when the bytes are flushed, or when the command has closed its input. */
export const writeInput = (input: Writable, bytes: Uint8Array): Promise<void> =>
  new Promise(done => input.write(bytes, () => done()))

/** A command that reads lines sees end-of-file. A command in raw mode receives the byte itself. */
export const endTerminalInput = (terminal: Writable): Promise<void> =>
  writeInput(terminal, END_OF_TRANSMISSION)

/** Yields the input bytes until the client ends its input. */
export async function* inputBytes(input: AsyncIterable<Frame>): AsyncGenerator<Uint8Array> {
  for await (const frame of input) {
    if (frame.type === 'data') yield frame.bytes
    if (frame.type === 'end') return
  }
}
