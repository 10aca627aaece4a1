/** Runs the host programs that read and write the files of volumes, at a chosen priority and never beyond the daemon's life. */
import { spawn } from 'node:child_process'
import type { Duplex, Readable, Writable } from 'node:stream'
import { Failure } from '../../diagnostics/errors.ts'
import { inBackground, lowerSession } from './priority.ts'

const STDERR_CHARACTERS_MAX = 4_096
const SYSTEM_PATH = '/usr/sbin:/usr/bin:/sbin:/bin'

export type Work = {
  /** Set while a pod waits for the work. Other work runs at a low CPU and IO priority. */
  readonly isUrgent: boolean
  readonly signal: AbortSignal
}

export type Exit = { readonly code: number | null; readonly stderr: string }

export type Program = {
  readonly stdin: Writable
  readonly stdout: Readable
  /** The program's file descriptor 3. */
  readonly socket: Duplex
  /** Resolves when the program and its children have exited, and `stdout` and `socket` are read. Never rejects. */
  readonly exit: Promise<Exit>
}

/** Aborting the signal kills the program and its children. */
export const startProgram = (command: readonly string[], { isUrgent, signal }: Work): Program => {
  signal.throwIfAborted()
  // An orphan would keep writing to a directory that the next daemon believes to be its own.
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', ...(isUrgent ? command : inBackground(command))], {
    cwd: '/',
    env: { PATH: `${process.env.PATH ?? SYSTEM_PATH}:${SYSTEM_PATH}`, LC_ALL: 'C' },
    stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
    detached: true,
  })
  if (!isUrgent && child.pid !== undefined) void lowerSession(child.pid)
  const { stdin, stdout } = child
  const socket = child.stdio[3] as Duplex
  // A broken pipe shows in the exit code.
  for (const stream of [stdin, stdout, socket]) stream.on('error', () => undefined)
  let stderr = ''
  const note = (text: unknown): void => {
    stderr = `${stderr}${text}`.slice(0, STDERR_CHARACTERS_MAX)
  }
  child.stderr.on('data', note)
  child.on('error', note)
  const kill = (): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
    } catch {
      // The process group has exited.
    }
    for (const stream of [stdout, socket]) stream.destroy()
  }
  signal.addEventListener('abort', kill, { once: true })
  const exit = new Promise<Exit>(resolve =>
    child.on('close', code => {
      signal.removeEventListener('abort', kill)
      resolve({ code, stderr })
    }),
  )
  return { stdin, stdout, socket, exit }
}

/** Runs a program to its end, and throws unless it exits with one of `codes`. */
export const runProgram = async (
  command: readonly string[],
  work: Work,
  { what, codes = [0] }: { readonly what: string; readonly codes?: readonly number[] },
): Promise<void> => {
  const { stdout, exit } = startProgram(command, work)
  stdout.resume()
  const result = await exit
  work.signal.throwIfAborted()
  assertExit(what, result, codes)
}

/** `what` completes "failed to …". */
export const assertExit = (what: string, { code, stderr }: Exit, codes: readonly number[] = [0]): void => {
  if (code !== null && codes.includes(code)) return
  const why = stderr.trim().split('\n').slice(0, 3).join('; ') || `exit code ${code}`
  throw new Failure('E_DISK_FAILED', { message: `failed to ${what}`, why })
}

/** Makes all writes to the file system of `path` durable. */
export const syncFileSystem = (path: string, work: Work): Promise<void> =>
  runProgram(['sync', '-f', path], work, { what: 'flush files to disk' })
