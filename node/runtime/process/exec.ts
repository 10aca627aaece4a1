/** Runs a health check command with the same user, environment and working directory as a running process. */
import { spawn } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { Failure } from '../../diagnostics/errors.ts'
import type { ProcessIdentity } from './identity.ts'
import { atDefaultPriority } from './priority.ts'

const OUTPUT_BYTES_MAX = 4_096
const SIGKILL_CODE = 137

/** Reads the run's environment from its supervisor process, which still has it after a daemon restart. */
export const variablesOf = async ({ pid }: ProcessIdentity): Promise<Record<string, string>> => {
  const text = await readFile(`/proc/${pid}/environ`, 'utf8').catch(() => '')
  const pairs = text.split('\0').filter(pair => pair.includes('='))
  return Object.fromEntries(
    pairs.map(pair => [pair.slice(0, pair.indexOf('=')), pair.slice(pair.indexOf('=') + 1)]),
  )
}

/**
 * Calls `act` after a full event loop iteration, by which time all data already in a pipe has been read. It waits
 * twice, because the current iteration may be past its poll phase.
 */
export const afterReading = (act: () => void): void => void setImmediate(() => setImmediate(act))

/**
 * Runs one command in its own process group. Kills the group and throws E_TIMEOUT on timeout. Also throws
 * E_COMMAND_INVALID.
 */
export const execute = (
  command: readonly string[],
  options: { readonly cwd: string; readonly env: Record<string, string>; readonly timeoutMs: number },
): Promise<{ readonly exitCode: number; readonly output: string }> =>
  new Promise((done, failed) => {
    const [program = '', ...args] = command
    const child = atDefaultPriority(() =>
      spawn(program, args, {
        cwd: options.cwd,
        env: options.env,
        detached: true,
        stdio: ['ignore', 'pipe', 'pipe'],
      }),
    )
    const chunks: Buffer[] = []
    let bytes = 0
    const collect = (chunk: Buffer) => {
      const part = chunk.subarray(0, Math.max(0, OUTPUT_BYTES_MAX - bytes))
      bytes += part.length
      if (part.length > 0) chunks.push(part)
    }
    child.stdout.on('data', collect)
    child.stderr.on('data', collect)
    const killGroup = () => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
      } catch {
        // The group has just exited.
      }
    }
    const deadline = setTimeout(() => {
      killGroup()
      failed(new Failure('E_TIMEOUT', `The command timed out after ${options.timeoutMs} ms.`))
    }, options.timeoutMs)
    child.once('error', error => {
      clearTimeout(deadline)
      failed(new Failure('E_COMMAND_INVALID', `The command ${program} cannot be run: ${error.message}`))
    })
    // Waits for `exit`, not `close`, because background children may hold the pipes open. The pipes are still drained,
    // so that those children can write.
    child.once('exit', (code, signal) => {
      clearTimeout(deadline)
      for (const stream of [child.stdout, child.stderr]) (stream as Socket).unref()
      const exitCode = code ?? (signal === 'SIGKILL' ? SIGKILL_CODE : 1)
      afterReading(() => done({ exitCode, output: Buffer.concat(chunks).toString() }))
    })
  })
