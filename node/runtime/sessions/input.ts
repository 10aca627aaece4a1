/** Passes what is written to a session on to a command. */
import type { Writable } from 'node:stream'
import type { Frame } from '../session.ts'

/** Ctrl-D. A terminal has one connection for both directions, so its input cannot be closed alone. */
const END_OF_TRANSMISSION = Uint8Array.of(4)

/** Resolves when the command has room for more, or takes nothing any more. */
export const writeInput = (input: Writable, bytes: Uint8Array): Promise<void> =>
  new Promise(done => input.write(bytes, () => done()))

/** A command that reads lines gets the end of its input. Others get the byte. */
export const endTerminalInput = (terminal: Writable): Promise<void> =>
  writeInput(terminal, END_OF_TRANSMISSION)

/** Until the caller ends its input. */
export async function* inputBytes(input: AsyncIterable<Frame>): AsyncGenerator<Uint8Array> {
  for await (const frame of input) {
    if (frame.type === 'data') yield frame.bytes
    if (frame.type === 'end') return
  }
}
