/** Runs shell scripts as root on a node's machine, locally or over ssh. */
import { spawn } from 'node:child_process'
import { createReadStream } from 'node:fs'
import { pipeline } from 'node:stream/promises'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { escapeText } from '../../output/escape.ts'
import { quoted } from './package-file.ts'

export type Machine = {
  readonly node: string
  /** The command that opens a shell on the machine. Empty for the local machine. */
  readonly shell: readonly string[]
}

const OUTPUT_CHARACTERS_MAX = 16_384
const LINES_MAX = 8

/** The ssh host is taken from `peerAddress` (`HOST:PORT`). */
export const machineOf = (
  node: { readonly name: string; readonly peerAddress: string },
  { isHere, ssh }: { readonly isHere: boolean; readonly ssh: string },
): Machine => {
  if (isHere) return { node: node.name, shell: [] }
  const host = node.peerAddress.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1')
  // The host comes from the cluster and is untrusted: ssh would parse a leading dash as an option.
  if (!/^[\w.:%][\w.:%-]*$/.test(host)) throw new Error(`${node.name} has an invalid host address: ${host}`)
  return { node: node.name, shell: [...ssh.split(/\s+/).filter(word => word !== ''), host] }
}

/**
 * Runs the script. `input` is the path of a file for its stdin. Throws E_DEPLOY_FAILED with the script's last lines of
 * output.
 */
export const runOn = async (
  machine: Machine,
  script: string,
  { input, signal }: { readonly input: string | null; readonly signal: AbortSignal },
): Promise<void> => {
  const asRoot = `if [ "$(id -u)" = 0 ]; then exec sh -c ${quoted(script)}; else exec sudo sh -c ${quoted(script)}; fi`
  const [program = 'sh', ...args] =
    machine.shell.length === 0 ? ['sh', '-c', asRoot] : [...machine.shell, `sh -c ${quoted(asRoot)}`]
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'pipe'], signal })
  let output = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => {
      output = (output + chunk.toString()).slice(-OUTPUT_CHARACTERS_MAX)
    })
  const exited = new Promise<string | null>(resolve => {
    child.on('error', ({ message }) => resolve(message))
    child.on('close', (code, killedBy) => resolve(code === 0 ? null : `it exited with ${code ?? killedBy}`))
  })
  // Ignores write errors: a script that fails early does not read all of its input, and prints its own error.
  if (input === null) child.stdin.on('error', () => {}).end()
  else await pipeline(createReadStream(input), child.stdin).catch(() => {})
  const problem = await exited
  signal.throwIfAborted()
  if (problem === null) return
  const tail = output.trim().split('\n').slice(-LINES_MAX).join('\n')
  throw new Failure('E_DEPLOY_FAILED', {
    message: `the machine of ${machine.node} cannot be upgraded`,
    why: tail === '' ? `${program}: ${problem}` : escapeText(tail),
  })
}
