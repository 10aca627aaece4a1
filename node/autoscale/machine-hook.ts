/**
 * Calls the cluster autoscaler's hook, which adds or removes machines: a webhook or a local command. Both receive JSON
 * without secrets.
 */
import { spawn } from 'node:child_process'
import { lookup } from 'node:dns/promises'
import type { HookCall, MachineHook } from '../../scheduler/index.ts'
import { messageOf } from '../diagnostics/errors.ts'
import { isLinkLocal } from '../runtime/link-local.ts'

/** Clouds need about a minute to start a machine, and some hooks block until it has started. */
const TIMEOUT_MS = 300_000

/** Rejects with an error that contains neither the URL nor the hook's output, because all users can read the error. */
export const callHook = (hook: MachineHook, call: HookCall): Promise<void> => {
  const body = `${JSON.stringify(call)}\n`
  return hook.type === 'webhook' ? post(hook.url, body) : run(hook.program, body)
}

const post = async (url: string, body: string): Promise<void> => {
  const fail = (thrown: Error): never => {
    // The outer error only says `fetch failed`.
    throw new Error(`the webhook did not respond: ${codeOf(thrown.cause ?? thrown)}`)
  }
  const { hostname } = new URL(url)
  const found = await lookup(hostname.replace(/^\[|\]$/g, ''), { all: true }).catch(fail)
  if (found.some(({ address }) => isLinkLocal(address)))
    throw new Error('the webhook has a link-local address')
  const response = await fetch(url, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body,
    redirect: 'error',
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch(fail)
  await response.body?.cancel()
  if (!response.ok) throw new Error(`the webhook responded with status ${response.status}`)
}

/** Prefers the error code, such as `ECONNREFUSED`, because the message may contain addresses. */
const codeOf = (thrown: unknown): string =>
  thrown instanceof Error && 'code' in thrown && typeof thrown.code === 'string'
    ? thrown.code
    : messageOf(thrown)

/**
 * Runs the command without a shell, and with only PATH and HOME in its environment. Its output goes to the daemon's
 * stdout and stderr.
 */
const run = (program: string, input: string): Promise<void> =>
  new Promise((resolve, reject) => {
    const { PATH = '', HOME = '' } = process.env
    const child = spawn(program, [], { stdio: ['pipe', 'inherit', 'inherit'], env: { PATH, HOME } })
    // The `timeout` option of `spawn` leaks its timer when the program does not start.
    const timer = setTimeout(() => child.kill(), TIMEOUT_MS)
    for (const event of ['error', 'exit']) child.on(event, () => clearTimeout(timer))
    child.on('error', thrown => reject(new Error(`the command failed to start: ${codeOf(thrown)}`)))
    child.on('exit', (code, signal) =>
      code === 0
        ? resolve()
        : reject(
            new Error(
              `the command exited with ${signal ?? `exit code ${code}`}; its output is in the node's log`,
            ),
          ),
    )
    // Ignores EPIPE: the command may exit without reading stdin.
    child.stdin.on('error', () => undefined)
    child.stdin.end(input)
  })
