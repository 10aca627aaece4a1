/**
 * Simulates latency and partitions between regions. A helper program forwards the packets, because some kernels lack
 * netem.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { PYTHON_3 } from '../prerequisites/catalog.ts'
import { need } from '../prerequisites/prerequisite.ts'

export type DistantHost = { readonly namespace: string; readonly address: string; readonly region: string }

export class Distance {
  readonly #program: ChildProcess

  private constructor(program: ChildProcess) {
    this.#program = program
  }

  /** `delayMs` is the one-way delay. Traffic within a region is unaffected. */
  static async between(hosts: readonly DistantHost[], delayMs: number): Promise<Distance> {
    need(PYTHON_3)
    const specs = hosts.map(({ namespace, address, region }) => `${namespace}=${address}=${region}`)
    const program = spawn('python3', [join(import.meta.dirname, 'distance.py'), String(delayMs), ...specs], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    const distance = new Distance(program)
    await distance.#waitForAck()
    return distance
  }

  /** Partitions a region from all others, in both directions. */
  cut(region: string): Promise<void> {
    return this.#send(`cut ${region}`)
  }

  heal(region: string): Promise<void> {
    return this.#send(`heal ${region}`)
  }

  /** The routes are removed together with the hosts. */
  close(): void {
    this.#program.kill('SIGKILL')
  }

  #send(command: string): Promise<void> {
    this.#program.stdin!.write(`${command}\n`)
    return this.#waitForAck()
  }

  async #waitForAck(): Promise<void> {
    const ended = once(this.#program, 'exit').then(([code]) => {
      throw new Error(`distance.py exited with ${code}`)
    })
    await Promise.race([once(this.#program.stdout!, 'data'), ended])
  }
}
