/** An agent: one Tutti or Serf process in its own network namespace. */
import { type ChildProcess, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Cable } from '../../harness/bridge.ts'

/** A command line, with extra environment variables. */
export type Launch = {
  readonly argv: readonly string[]
  readonly env?: Readonly<Record<string, string>>
}

const TAIL_LINES = 12

export class Agent implements Cable {
  readonly name: string
  readonly namespace: string
  readonly link: string
  readonly address: string
  /** The agent's data directory, which survives restarts. */
  readonly directory: string
  #child: ChildProcess | null = null
  #lines: string[] = []

  constructor(position: number, location: { readonly network: string; readonly directory: string }) {
    this.name = `a${position + 1}`
    this.namespace = `tutti-${this.name}`
    this.link = `tav${position + 1}`
    this.address = `${location.network}.${position + 1}`
    this.directory = join(location.directory, this.name)
  }

  /** Calls `onLine` for each line of output until the agent is killed. */
  start({ argv, env = {} }: Launch, onLine: (line: string) => void): void {
    // nsenter and setpriv both exec the program, so signals reach it directly. `--pdeathsig` kills it when this process
    // exits.
    const enter = ['nsenter', `--net=/run/netns/${this.namespace}`, '--', 'setpriv', '--pdeathsig', 'KILL']
    const [command = '', ...args] = [...enter, ...argv]
    const child = spawn(command, args, {
      stdio: ['ignore', 'pipe', 'pipe'],
      // Each agent gets its own session, like a service, because the kernel shares CPU time between sessions.
      detached: true,
      env: { ...process.env, ...env, NO_COLOR: '1' },
    })
    this.#child = child
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on('line', line => {
        if (this.#child !== child) return
        this.#lines = [...this.#lines, line].slice(-TAIL_LINES)
        onLine(line)
      })
    }
  }

  get pid(): number | null {
    const child = this.#child
    return child === null || child.exitCode !== null || child.signalCode !== null ? null : (child.pid ?? null)
  }

  /** The last lines of the agent's output. */
  get lastLines(): string {
    return this.#lines.join('\n')
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#child?.kill(signal)
  }

  /** Sends SIGKILL and waits for the exit. Unread output is ignored. */
  async kill(): Promise<void> {
    const child = this.#child
    const isRunning = this.pid !== null
    this.#child = null
    if (child === null || !isRunning) return
    child.kill('SIGKILL')
    await new Promise(resolve => child.once('exit', resolve))
  }

  /** Sends SIGKILL without waiting, for use in an exit handler. */
  killNow(): void {
    this.#child?.kill('SIGKILL')
  }

  /** The bytes that the agent has sent so far, including packet headers. */
  get sentBytes(): number {
    return Number(readFileSync(`/sys/class/net/${this.link}/statistics/rx_bytes`, 'utf8'))
  }
}
