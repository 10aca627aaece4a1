/**
 * The input of a command, for those who attach: a named pipe. The command itself holds it open at both ends, so that its input never
 * ends, whoever detaches and whatever becomes of the node program. With `stdin: once` it has only the reading end, and the node holds
 * the other for the first caller.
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

export const makeInput = (
  folder: string,
  { find, toolPath }: Pick<HostAbilities, 'find' | 'toolPath'>,
): Promise<void> =>
  new Promise((done, failed) => {
    const args = ['-m', '600', pipeIn(folder)]
    execFile(find('mkfifo') ?? 'mkfifo', args, { env: { PATH: toolPath } }, error => {
      if (error === null) return done()
      const text = { message: 'The input of the command cannot be made.', why: messageOf(error) }
      failed(new Failure('E_COMMAND_INVALID', text, { cause: error }))
    })
  })

/** Writing ends that wait for their caller, by folder. */
const held = new Map<string, number>()

/** For the command. */
export const openForCommand = (folder: string, stdin: 'open' | 'once'): number => {
  const both = openSync(pipeIn(folder), constants.O_RDWR)
  if (stdin === 'open') return both
  releaseInput(folder)
  held.set(folder, both)
  return openSync(pipeIn(folder), constants.O_RDONLY)
}

/** From now on, the input of a command with `stdin: once` ends with that of its caller. */
export const releaseInput = (folder: string): void => {
  const fd = held.get(folder)
  held.delete(folder)
  if (fd !== undefined) closeSync(fd)
}

/** For one who attaches. Null: the command takes no input, or has ended. */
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

/** Until the caller ends or detaches. The command may take its time. */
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
