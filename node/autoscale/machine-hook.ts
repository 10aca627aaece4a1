/** Calls the operator's hook for machines: a URL, or a program of this machine. Both get JSON without secrets. */
import { spawn } from 'node:child_process'
import { lookup } from 'node:dns/promises'
import type { HookCall, MachineHook } from '../../scheduler/index.ts'
import { messageOf } from '../diagnostics/errors.ts'
import { isLinkLocal } from '../runtime/link-local.ts'

/** Clouds need about a minute to start a machine, and some programs wait for that. */
const ANSWER_MS_MAX = 300_000

/** Rejects with a reason that holds neither the URL nor what the hook has written, because all users may read it. */
export const callHook = (hook: MachineHook, call: HookCall): Promise<void> => {
  const text = `${JSON.stringify(call)}\n`
  return hook.type === 'webhook' ? post(hook.url, text) : run(hook.program, text)
}

const post = async (url: string, body: string): Promise<void> => {
  const fail = (thrown: Error): never => {
    // The outer error only says `fetch failed`.
    throw new Error(`the webhook gives no answer: ${codeOf(thrown.cause ?? thrown)}`)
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
    signal: AbortSignal.timeout(ANSWER_MS_MAX),
  }).catch(fail)
  await response.body?.cancel()
  if (!response.ok) throw new Error(`the webhook answers with the status ${response.status}`)
}

/** `ECONNREFUSED`. Messages may contain addresses. */
const codeOf = (thrown: unknown): string =>
  thrown instanceof Error && 'code' in thrown && typeof thrown.code === 'string'
    ? thrown.code
    : messageOf(thrown)

/** It has no variables of the node but these, and no shell. What it writes goes to the log of the node's service. */
const run = (program: string, input: string): Promise<void> =>
  new Promise((resolve, reject) => {
    const { PATH = '', HOME = '' } = process.env
    const child = spawn(program, [], { stdio: ['pipe', 'inherit', 'inherit'], env: { PATH, HOME } })
    // The `timeout` option of `spawn` leaks its timer when the program does not start.
    const timer = setTimeout(() => child.kill(), ANSWER_MS_MAX)
    for (const event of ['error', 'exit']) child.on(event, () => clearTimeout(timer))
    child.on('error', thrown => reject(new Error(`the command does not start: ${codeOf(thrown)}`)))
    child.on('exit', (code, signal) =>
      code === 0
        ? resolve()
        : reject(
            new Error(
              `the command has ended with ${signal ?? `exit code ${code}`}; its output is in the log of the node`,
            ),
          ),
    )
    // It may end without reading.
    child.stdin.on('error', () => undefined)
    child.stdin.end(input)
  })
