/**
 * A command's stdin, as a named pipe that attached clients write to. The command holds both ends open, so it never sees
 * end-of-file when a client detaches or the daemon exits. With `stdin: once`, the command has only the read end, and
 * the daemon holds the write end for the first client.
 */
import { execFile } from 'node:child_process'
import { closeSync, constants, openSync } from 'node:fs'
import { Socket } from 'node:net'
import { join } from 'node:path'
import type { Writable } from 'node:stream'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { Frame } from '../session.ts'
import { inputBytes, writeInput } from '../sessions/input.ts'
import type { HostAbilities } from './host-features.ts'

const pipeIn = (folder: string): string => join(folder, 'stdin')

export const createStdinPipe = (
  folder: string,
  { find, toolPath }: Pick<HostAbilities, 'find' | 'toolPath'>,
): Promise<void> =>
  new Promise((done, failed) => {
    const args = ['-m', '600', pipeIn(folder)]
    execFile(find('mkfifo') ?? 'mkfifo', args, { env: { PATH: toolPath } }, error => {
      if (error === null) return done()
      const text = { message: 'The command’s stdin cannot be created.', why: messageOf(error) }
      failed(new Failure('E_COMMAND_INVALID', text, { cause: error }))
    })
  })

/** The write ends that are held for a first client, by container directory. */
const held = new Map<string, number>()

/** Opens the descriptor that becomes the command's stdin. */
export const openForCommand = (folder: string, stdin: 'open' | 'once'): number => {
  const both = openSync(pipeIn(folder), constants.O_RDWR)
  if (stdin === 'open') return both
  releaseInput(folder)
  held.set(folder, both)
  return openSync(pipeIn(folder), constants.O_RDONLY)
}

/**
 * Closes the daemon's write end. A command with `stdin: once` then sees end-of-file when its client closes the pipe.
 */
export const releaseInput = (folder: string): void => {
  const fd = held.get(folder)
  held.delete(folder)
  if (fd !== undefined) closeSync(fd)
}

/** Opens the write end for a client that attaches. Returns null if the command has no stdin, or has exited. */
export const openForCaller = (folder: string): Writable | null => {
  try {
    const fd = openSync(pipeIn(folder), constants.O_WRONLY | constants.O_NONBLOCK)
    releaseInput(folder)
    return new Socket({ fd, readable: false, writable: true }).on('error', () => undefined)
  } catch (thrown) {
    const { code } = thrown as NodeJS.ErrnoException
    if (code === 'ENOENT' || code === 'ENXIO') return null
    throw thrown
  }
}

/** Forwards input, with backpressure, until the client ends it or detaches. */
export const passInput = async (
  input: AsyncIterable<Frame>,
  pipe: Writable,
  closed: AbortSignal,
): Promise<void> => {
  const close = (): void => void pipe.destroy()
  closed.addEventListener('abort', close, { once: true })
  for await (const bytes of inputBytes(input)) await writeInput(pipe, bytes)
  closed.removeEventListener('abort', close)
  close()
}
