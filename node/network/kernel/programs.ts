/** Runs the system's programs for its network. They take their commands as input, so that many need only one process. */
import { execFile } from 'node:child_process'
import { Failure } from '../../diagnostics/errors.ts'

/** Resolves with what it printed. Throws Failure when it is missing, fails or takes too long. */
export type RunProgram = (program: string, args: readonly string[], input?: string) => Promise<string>

const DEADLINE_MS = 10_000
const OUTPUT_BYTES_MAX = 16 * 1024 * 1024
/** A shell of a user who became root may lack some of them. */
export const PROGRAM_FOLDERS: readonly string[] = [
  ...(process.env.PATH ?? '').split(':').filter(folder => folder.startsWith('/')),
  ...['/usr/local/sbin', '/usr/sbin', '/sbin', '/usr/bin', '/bin'],
]

export const runProgram: RunProgram = (program, args, input = '') =>
  new Promise((resolve, reject) => {
    const options = {
      timeout: DEADLINE_MS,
      maxBuffer: OUTPUT_BYTES_MAX,
      env: { PATH: PROGRAM_FOLDERS.join(':'), LC_ALL: 'C' },
    }
    const child = execFile(program, args, options, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout)
      const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT'
      const why = isMissing
        ? 'it is not installed'
        : stderr.trim().split('\n')[0] || `it did not end well: ${error.message}`
      reject(
        new Failure(
          'E_INTERNAL',
          { message: `${program} failed: ${why}` },
          { facts: { program, isMissing }, cause: error },
        ),
      )
    })
    // A program that ends early closes its input.
    child.stdin?.on('error', () => undefined)
    child.stdin?.end(input)
  })
