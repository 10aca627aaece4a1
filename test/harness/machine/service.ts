/** A substitute for systemd on machines where it is not PID 1. It starts and stops the service of a unit file. */
import { type ChildProcess, spawn } from 'node:child_process'
import { readdirSync, readlinkSync } from 'node:fs'

type Enter = (argv: readonly string[]) => readonly string[]

/** Implements the settings of systemd.service(5) and systemd.kill(5) that control the lifetime of processes. */
export class Service {
  readonly #settings = new Map<string, string>()
  readonly #directory: string
  readonly #environment: NodeJS.ProcessEnv
  readonly #enter: Enter
  #main: ChildProcess | null = null

  /** `enter` wraps a command so that it runs where the service is installed. */
  constructor(unit: string, directory: string, environment: NodeJS.ProcessEnv, enter: Enter = argv => argv) {
    for (const [, key = '', value = ''] of unit.matchAll(/^(\w+)=(.*)$/gm)) this.#settings.set(key, value)
    this.#directory = directory
    this.#environment = environment
    this.#enter = enter
  }

  start(): void {
    const argv = (this.#settings.get('ExecStart') ?? '')
      .split(' ')
      .flatMap(word => (word.startsWith('$') ? (this.#environment[word.slice(1)] ?? '').split(' ') : [word]))
    const [program = '', ...args] = this.#enter(argv)
    this.#main = spawn(program, args, { env: this.#environment, stdio: 'ignore', detached: true })
  }

  /** Approximates the service's cgroup: the main process, and all processes that work in its directory. */
  members(): number[] {
    const isOwn = (pid: number): boolean => {
      try {
        return pid === this.#main?.pid || readlinkSync(`/proc/${pid}/cwd`).startsWith(this.#directory)
      } catch {
        return false
      }
    }
    return readdirSync('/proc').map(Number).filter(isOwn)
  }

  /** Sends SIGTERM to the processes that KillMode selects. Resolves with the exit code of the main process. */
  async stop(): Promise<number | null> {
    const main = this.#main
    if (main?.pid === undefined) return null
    const ended = new Promise<number | null>(resolve => main.once('exit', resolve))
    const targets = this.#settings.get('KillMode') === 'process' ? [main.pid] : this.members()
    for (const pid of targets)
      try {
        process.kill(pid, 'SIGTERM')
      } catch (thrown) {
        // The process may have exited in the meantime.
        if ((thrown as NodeJS.ErrnoException).code !== 'ESRCH') throw thrown
      }
    const timeoutMs = Number(this.#settings.get('TimeoutStopSec')) * 1_000
    const timer = setTimeout(() => main.kill('SIGKILL'), timeoutMs)
    const code = await ended
    clearTimeout(timer)
    this.#main = null
    return code
  }
}
