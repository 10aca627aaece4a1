/**
 * Runs an admin's hook program to add or remove a TXT record. The arguments are those of lego's `exec` provider
 * (go-acme.github.io/lego/dns/exec).
 */
import { spawn } from 'node:child_process'
import type { Log } from '../../diagnostics/log.ts'
import { codeOf, transientError } from '../order-error.ts'
import type { Hook, TxtRecord } from './providers.ts'

const OUTPUT_LENGTH_MAX = 2_000

type HookCall = {
  readonly action: 'add' | 'remove'
  readonly record: TxtRecord
  readonly log: Log
  /** Aborting kills the hook's whole process group. */
  readonly signal: AbortSignal
}

/**
 * Runs the hook without a shell. Its output may contain credentials, so it goes only to the node's log. Throws
 * OrderError.
 */
export const runHook = ({ program, env }: Hook, { action, record, log, signal }: HookCall): Promise<void> =>
  new Promise((resolve, reject) => {
    const { PATH = '', HOME = '' } = process.env
    const verb = action === 'add' ? 'present' : 'cleanup'
    const child = spawn(program, [verb, `${record.name}.`, record.value], {
      env: { PATH, HOME, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    })
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', chunk => {
        output = `${output}${chunk}`.slice(-OUTPUT_LENGTH_MAX)
      })
    const kill = (): void => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
      } catch {
        // The process group has already exited.
      }
    }
    signal.addEventListener('abort', kill, { once: true })
    child.on('error', thrown =>
      reject(transientError(`the DNS hook did not start on the leader: ${codeOf(thrown)}`)),
    )
    // Use `exit` rather than `close`, because a background process of the hook may keep the pipes open.
    child.on('exit', (code, killedBy) => {
      signal.removeEventListener('abort', kill)
      if (code === 0) return resolve()
      child.on('close', () => log.warn('DNS hook failed', { program, verb, record: record.name, output }))
      const how = killedBy ?? `exit code ${code}`
      reject(transientError(`the DNS hook failed with ${how}; its output is in the log of the leader`))
    })
  })
